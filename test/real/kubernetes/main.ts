/**
 * `npm run test:real:kubernetes -- --kubeconfig <file>` deploys add-ons with the real Kubernetes provider, Helm, charts and
 * Kubernetes API, to find what the lab accepts and they refuse. Proxmox VE, Talos and the kubelets are simulated, so no
 * container starts. The files in ./support write the status that the controllers of add-ons would report.
 *
 * Needs kubectl, access to the Internet, and a control plane of Kubernetes 1.33 or newer with IPv4 and IPv6, without
 * nodes, and with client certificates in its kubeconfig. `test/real/kubernetes/kind.sh <file>` creates one with Docker and kind
 * 0.29 or newer, and `kind delete cluster --name orrery` deletes it.
 *
 * The test stops at the first failure, and leaves the cluster and the site for inspection. `commands.log` in the site has
 * the output of all commands. Continue with `--site` and `--grep`, or create a new cluster before the next run.
 * Without the Internet, put the charts' archives and the Gateway API's `standard-install.yaml` into the folder
 * `ORRERY_TEST_SOURCES`.
 *
 * With `--gitops`, the test needs no cluster, but the programs that gitops.test.ts lists.
 */
import { mkdirSync } from "node:fs";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import Mocha from "mocha";
import { findHelm } from "../../../machines/tools/helm.ts";
import { requireTestsIn } from "../../support/named-files.ts";

const usage = `usage: npm run test:real:kubernetes -- --kubeconfig <file> [options]
       npm run test:real:kubernetes -- --gitops [--previous <tarball of 1.3>] [--grep <pattern>]
  --previous <tarball>  starts with this release, and tests the update from it
  --site <folder>       keeps the site there, or continues with it
  --grep <pattern>      only runs the tests with such a title
  --catalogue           deploys all add-ons and the examples instead
  --own-flux            deploys examples/own-flux instead
  --gitops              tests commits with Argo CD and Flux instead, and starts its own control planes`;

const text = { type: "string" } as const;
const flag = { type: "boolean" } as const;
const {
  kubeconfig,
  previous,
  site,
  grep,
  catalogue,
  gitops,
  "own-flux": ownFlux,
} = parseArgs({
  options: {
    kubeconfig: text,
    previous: text,
    site: text,
    grep: text,
    catalogue: flag,
    gitops: flag,
    "own-flux": flag,
  },
}).values;
const { program, reason } =
  kubeconfig === undefined && !gitops ? { program: undefined, reason: usage } : await findHelm();
if (program === undefined) {
  console.error(reason);
  process.exit(2);
}
process.env.ORRERY_HELM = program;
for (const [name, path] of Object.entries({ KUBECONFIG: kubeconfig, PREVIOUS: previous, SITE: site })) {
  if (path) process.env[`ORRERY_TEST_${name}`] = resolve(process.env.INIT_CWD ?? "", path);
}
if (process.env.ORRERY_TEST_SITE) mkdirSync(process.env.ORRERY_TEST_SITE, { recursive: true });

// Each test continues with the cluster of the previous one.
const mocha = new Mocha({ timeout: 0, bail: true, failZero: true, ...(grep === undefined ? {} : { grep }) });
const withCluster = catalogue ? "catalogue.test.ts" : ownFlux ? "own-flux.test.ts" : "charts.test.ts";
mocha.addFile(join(import.meta.dirname, gitops ? "gitops.test.ts" : withCluster));
mocha.rootHooks(requireTestsIn(mocha.files));
await mocha.loadFilesAsync();
mocha.run((failures) => process.exit(failures > 0 ? 1 : 0));

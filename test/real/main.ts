/**
 * `npm run test:real -- --kubeconfig <file>` deploys add-ons with the real Kubernetes provider, Helm, charts and
 * Kubernetes API, to find what the lab accepts and they refuse. Proxmox VE, Talos and the kubelets are simulated, so no
 * container starts. The files in ./support write the status that the controllers of add-ons would report.
 *
 * Needs kubectl, access to the Internet, and a control plane of Kubernetes 1.33 or newer with IPv4 and IPv6, without
 * nodes, and with client certificates in its kubeconfig. `test/real/kind.sh <file>` creates one with Docker and kind
 * 0.29 or newer, and `kind delete cluster --name orrery` deletes it.
 *
 * The test stops at the first failure and leaves everything in the cluster for inspection. Create a new cluster before
 * the next run.
 */
import { join } from "node:path";
import { parseArgs } from "node:util";
import Mocha from "mocha";

const usage = "usage: npm run test:real -- --kubeconfig <file> [--grep <part of a title>]";

const { kubeconfig, grep } = parseArgs({
  options: { kubeconfig: { type: "string" }, grep: { type: "string" } },
}).values;
if (kubeconfig === undefined) {
  console.error(usage);
  process.exit(2);
}
process.env.ORRERY_TEST_KUBECONFIG = kubeconfig;

// Each test continues with the cluster of the previous one.
const mocha = new Mocha({ timeout: 0, bail: true, ...(grep === undefined ? {} : { grep }) });
mocha.addFile(join(import.meta.dirname, "kubernetes.test.ts"));
await mocha.loadFilesAsync();
mocha.run((failures) => process.exit(failures > 0 ? 1 : 0));

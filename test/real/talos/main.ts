/**
 * `npm run test:real:talos [-- <files>] [--grep <part of a title>]` runs the Orrery CLI without `--lab` against real
 * Talos nodes. Each file creates its own cluster, in 10.102.0.0/24 and fd00:102::/64. All files together take an hour or
 * more; `worst-day`, `downstream` and the files that use support/platform.ts or support/helm-releases.ts only run if they
 * are named.
 * Needs Linux, kubectl, micromamba, and access to the Internet.
 *
 * Proxmox VE is simulated, and a driver (support/driver.ts) starts a node for each of its VMs:
 * - By default, the nodes are containers, which need Docker and 8 GiB of memory. Reboots, resets and upgrades are skipped.
 *   The Image Factory is simulated. The nodes get Orrery's machine configurations, except for the selector of the link and
 *   DNS forwarding.
 * - With `ORRERY_TALOS_DRIVER=test/real/talos/qemu.sh`, the nodes are VMs, which need 16 GiB of memory and what that file lists.
 *   They boot and install the images of the Image Factory in `ORRERY_TALOS_FACTORY`, by default the public one, and get
 *   Orrery's configurations unchanged. Without KVM, start with the file `single-node`.
 *
 * cilium.test.ts and support/platform.ts install Cilium and other add-ons. Elsewhere, a local CNI replaces Cilium, and only
 * worst-day.test.ts and the files that use support/helm-releases.ts install add-ons.
 *
 * The lab's Talos provider sends its requests with talosctl. The test uses the real providers instead if they are
 * installed, and prints their paths:
 * - `pulumi plugin install resource talos 0.8.1 --server github://api.github.com/pulumiverse`
 * - `pulumi plugin install resource command 1.2.1`
 *
 * After a failure, or with `ORRERY_TALOS_KEEP=1`, the nodes keep running. The test then prints the value of
 * `ORRERY_TALOS_SITE` with which the next run continues. The driver's command `remove <node>` deletes a node.
 *
 * A file that you name fails if it skips all its tests.
 */
import { globSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import Mocha from "mocha";
import { requireTestsIn } from "../../support/named-files.ts";

const { values, positionals } = parseArgs({ options: { grep: { type: "string" } }, allowPositionals: true });
const { grep } = values;

// Plugins also run the driver, in other folders.
if (process.env.ORRERY_TALOS_DRIVER?.includes("/")) {
  process.env.ORRERY_TALOS_DRIVER = resolve(process.env.ORRERY_TALOS_DRIVER);
}

const all = globSync("*.test.ts", { cwd: import.meta.dirname })
  .map((file) => file.slice(0, -".test.ts".length))
  .sort();
const unknown = positionals.find((name) => !all.includes(name));
if (unknown) {
  console.error(`a test file must be one of ${all.join(", ")}, got "${unknown}"`);
  process.exit(2);
}

/** The other files need the real Kubernetes provider or `helm`. */
function runsByDefault(name: string): boolean {
  const text = readFileSync(join(import.meta.dirname, `${name}.test.ts`), "utf8");
  return !["worst-day", "downstream"].includes(name) && !/support\/(platform|helm-releases)\.ts/.test(text);
}

// Each test continues with the cluster of the previous one, and the nodes of a failed file keep their addresses.
const mocha = new Mocha({ timeout: 0, bail: true, failZero: true, ...(grep === undefined ? {} : { grep }) });
for (const name of positionals.length > 0 ? positionals : all.filter(runsByDefault)) {
  mocha.addFile(join(import.meta.dirname, `${name}.test.ts`));
}
if (positionals.length > 0) mocha.rootHooks(requireTestsIn(mocha.files));
await mocha.loadFilesAsync();
mocha.run((failures) => process.exit(failures > 0 ? 1 : 0));

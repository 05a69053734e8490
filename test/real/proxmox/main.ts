/**
 * `npm run test:real:proxmox [-- <files>] [--grep <part of a title>]` runs the Orrery CLI without `--lab`, with the real
 * provider, on up to three hosts. Talos and Kubernetes are simulated: each VM gets a node of the lab, which follows its
 * power state. Only cluster.test.ts boots real Talos. It needs a network for the nodes, and only runs if you name it.
 * Needs spare hosts with the token of `orrery tokens`, 12 GiB of free memory, and access to the Internet.
 *
 * The test only changes its own boot image and the VM IDs 250000 to 250999, and does not start if one of them is used.
 * Its VMs are in VLAN 250, in a VNet, or directly on the bridge with addresses in 10.250.0.0/24. It uses storages that
 * the token can write to. After each suite, it destroys everything and checks that the hosts have their previous
 * configuration. If you interrupt the test, delete its VMs yourself.
 *
 * - `PROXMOX_VE_ENDPOINT` and `PROXMOX_VE_API_TOKEN` are required.
 * - `PROXMOX_VE_INSECURE=true` skips the check of the host's certificate.
 * - `ORRERY_PROXMOX_ID` is the cluster ID, from which VM IDs, VLAN and addresses follow. The default is 250.
 * - `ORRERY_PROXMOX_POOL` and `ORRERY_PROXMOX_BRIDGE` default to `orrery` and `vmbr0`.
 * - `ORRERY_PROXMOX_FACTORY` names another Image Factory than the public one.
 * - `ORRERY_PROXMOX_ADMIN_TOKEN` is the token of an administrator. It enables the tests that CHANGE THE WHOLE DATA
 *   CENTER: firewall, SDN, high availability and users. Create the other token for stack files that have `sdn`, `ha`
 *   and the firewall.
 * - `ORRERY_PROXMOX_PREVIOUS` is the path of an installed checkout of an earlier release, which then runs the first `up` of
 *   each site in the files `ownership` and `housekeeping`. Both need a backup storage. The first also needs a token for a
 *   stack file with `downstream`, and the second a token for two disk storages.
 * - `ORRERY_PROXMOX_REBOOT` is a command for `update-hosts --run`. It enables the tests that REBOOT THE HOSTS.
 * - `ORRERY_PROXMOX_OTHER_ENDPOINT`, `ORRERY_PROXMOX_OTHER_TOKEN` and `ORRERY_PROXMOX_OTHER_BRIDGE` describe a host outside
 *   of this Proxmox cluster. They enable the file `standalone`.
 * - `ORRERY_PROXMOX_SPARE=true` enables the file `spare-host`, which USES ADDRESSES IN THE NETWORK OF THE HOSTS.
 * - `ORRERY_TEST_LOGS=orrery` shows the progress of the Orrery CLI.
 *
 * A file that you name fails if it skips all its tests.
 */
import { globSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import Mocha from "mocha";
import { messageOf } from "../../../model/message.ts";
import { requireTestsIn } from "../../support/named-files.ts";
import { target } from "./support/target.ts";

const all = globSync("*.test.ts", { cwd: import.meta.dirname })
  .map((file) => file.slice(0, -".test.ts".length))
  .sort();

async function prepare(): Promise<Mocha> {
  const { values, positionals } = parseArgs({ options: { grep: { type: "string" } }, allowPositionals: true });
  const unknown = positionals.find((name) => !all.includes(name));
  if (unknown) throw new Error(`a test file must be one of ${all.join(", ")}, got "${unknown}"`);
  if (process.env.ORRERY_PROXMOX_SITE && positionals.join() !== "cluster") {
    throw new Error("ORRERY_PROXMOX_SITE only continues the file cluster; name it, or unset the variable");
  }
  const { hosts, pool, firstVmId, lastVmId } = await target();
  console.log(`Testing on ${hosts.join(", ")}, in the pool ${pool}, with the VM IDs ${firstVmId} to ${lastVmId}.`);
  const mocha = new Mocha({ timeout: 0, failZero: true, ...values });
  for (const name of positionals.length > 0 ? positionals : all.filter((each) => each !== "cluster")) {
    mocha.addFile(join(import.meta.dirname, `${name}.test.ts`));
  }
  if (positionals.length > 0) mocha.rootHooks(requireTestsIn(mocha.files));
  return mocha;
}

const mocha = await prepare().catch((error: unknown) => {
  console.error(`error: ${messageOf(error)}`);
  process.exit(2);
});
await mocha.loadFilesAsync();
mocha.run((failures) => process.exit(failures > 0 ? 1 : 0));

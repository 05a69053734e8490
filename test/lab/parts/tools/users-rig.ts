/** A cluster and a VM, with the lab's tools as a user calls them. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { talosconfigOf } from "../../../../src/lab/talos/generate.ts";
import { gather, placeFiles } from "../../../../src/lab/tools/gather.ts";
import { openLabTools } from "../../../../src/lab/tools/register.ts";

import { newDataCenter, talosIso, tokens, vmArgs } from "../proxmox/data-center.ts";
import { testSecrets } from "../talos/helpers.ts";
import { openRig } from "../talos/operations-rig.ts";

export const vmId = 102_021;

export async function openUsersRig() {
  const rig = await openRig("v1.11.5", [11, 21, 22]);
  const { lab } = rig;
  const dataCenter = newDataCenter();
  await dataCenter.create(tokens.download, talosIso);
  await dataCenter.create(tokens.vm, vmArgs(vmId));
  const tools = openLabTools(lab.world, lab.talos, dataCenter.vms);
  const env = { KUBECONFIG: join(lab.folder, "kubeconfig"), TALOSCONFIG: join(lab.folder, "talosconfig") };
  writeFileSync(env.KUBECONFIG, lab.talos.api.kubeconfig(rig.machineOf("node11")));
  writeFileSync(env.TALOSCONFIG, talosconfigOf("luna", (await testSecrets(lab)).clientConfiguration, ["fd00:102::11"]));
  return {
    ...rig,
    dataCenter,
    /** Runs a command in the lab's folder. */
    async run(line: string | string[]) {
      const [tool, ...args] = typeof line === "string" ? line.split(" ") : line;
      const result = await tools.call(tool, gather({ args, env, cwd: lab.folder }));
      placeFiles(result, lab.folder);
      return result;
    },
  };
}

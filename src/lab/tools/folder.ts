import { messageOf } from "../../model/message.ts";
import { openClusters } from "../open-clusters.ts";
import { openVirtualMachines } from "../proxmox/vm.ts";
import { openStore } from "../world/store.ts";
import { World } from "../world/world.ts";
import { openLabTools } from "./register.ts";
import type { ToolCall, ToolResult } from "./tool.ts";

/**
 * Runs a tool in a lab that is not running, such as the one that `npm start` has created.
 * @param folder the lab's folder
 */
export async function callInFolder(folder: string, tool: string, call: ToolCall): Promise<ToolResult> {
  let store: ReturnType<typeof openStore>;
  try {
    store = openStore(folder);
  } catch (error) {
    return { stdout: "", stderr: `${messageOf(error)}\n`, code: 125 };
  }
  try {
    const world = new World(store.state, store.changed);
    const { talos, dataCenter } = openClusters(world, folder);
    return await openLabTools(world, talos, openVirtualMachines(dataCenter, talos.power)).call(tool, call);
  } finally {
    store.close();
  }
}

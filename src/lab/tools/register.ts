import { craneTool, dockerTool } from "../command/image-tools.ts";
import type { VirtualMachines } from "../proxmox/vm.ts";
import type { TalosLab } from "../talos/open.ts";
import { vyosTool } from "../vyos/tool.ts";
import type { World } from "../world/world.ts";
import { kubectlTool } from "./kubectl/index.ts";
import { qmTool } from "./qm.ts";
import { openTools, type ToolServer } from "./server.ts";
import { talosctlTool } from "./talosctl/index.ts";

/** Opens the tools in `src/lab/bin` and those of the routers' shells. */
export function openLabTools(world: World, talos: TalosLab, vms?: VirtualMachines): ToolServer {
  return openTools(world, {
    talosctl: talosctlTool(world, talos),
    kubectl: kubectlTool(world, talos),
    ...(vms && { qm: qmTool(vms) }),
    vyos: vyosTool(world),
    docker: dockerTool(world),
    crane: craneTool(world),
  });
}

/** Shows the machines of downstream clusters to the commands that act on hosts. */
import type { ManagedMachines } from "../../hosts/operations/managed-machines.ts";
import { DownstreamMoves, downstreamMachines } from "./downstream-machines.ts";
import { DownstreamStart } from "./downstream-start.ts";
import { downstreamRoleOf } from "./vm-roles.ts";

export default {
  recognizes: (vm) => downstreamRoleOf(vm) !== undefined,
  find: downstreamMachines,
  moves: (hosted, host) => new DownstreamMoves(hosted, host),
  start: (hosted, startVm) => new DownstreamStart(hosted, startVm),
} satisfies ManagedMachines;

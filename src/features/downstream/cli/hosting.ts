/** Shows downstream clusters and their machines to the commands that act on hosts. */

import { report } from "../../../cli/progress/result.ts";
import { findAnyDownstream, findDownstream } from "../../../cli/project/downstream-names.ts";
import type { Hosting } from "../../hosts/cli/hosting.ts";
import { DownstreamMoves, downstreamMachines } from "../operations/downstream-machines.ts";
import { DownstreamStart } from "../operations/downstream-start.ts";
import { downstreamRoleOf } from "../operations/vm-roles.ts";

export default {
  recognizes: (vm) => downstreamRoleOf(vm) !== undefined,
  find: downstreamMachines,
  moves: (hosted, host) => new DownstreamMoves(hosted, host),
  start: (hosted, startVm) => new DownstreamStart(hosted, startVm),
  toReboot(project, name) {
    const found = findDownstream(project, name);
    if (!found) return undefined;
    return {
      ...found,
      reboot: async (...args) => (await import("./reboot-downstream.ts")).rebootDownstream(found, ...args),
    };
  },
  toResume(project, name) {
    const found = findAnyDownstream(project, name);
    if (!found) return undefined;
    return async (request, terminal) => {
      const { resumeDownstream, resumedText } = await import("./resume-downstream.ts");
      return report(request.json, resumeDownstream(found, request, terminal), resumedText);
    };
  },
} satisfies Hosting;

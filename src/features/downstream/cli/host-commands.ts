/** Lets `reboot` and `resume` take the name of a downstream cluster. */
import { report } from "../../../cli/progress/result.ts";
import { findAnyDownstream, findDownstream } from "../../../cli/project/downstream-names.ts";
import type { ManagedNames } from "../../hosts/cli/managed-names.ts";

export default {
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
} satisfies ManagedNames;

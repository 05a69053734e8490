import type { ProjectRequest } from "../../../../cli/command-line/arguments.ts";
import { withSite } from "../../../../cli/context/with-site.ts";
import { type CheckResult, resultOf, warning } from "../../../../cli/doctor/findings.ts";
import { deployedOf } from "../../../../cli/state/deployed.ts";
import { observe } from "../../../../model/observation.ts";
import { readStates } from "../recovery-file/backend-states.ts";
import { recoveryStatus } from "../recovery-file/status.ts";

/** Returns no result before the first cluster, or without a backend, which another check reports. */
export function checkRecoveryFile(request: ProjectRequest): Promise<CheckResult[]> {
  return withSite(request, async (engine) => {
    const states = await observe(() => readStates(engine));
    if (!states.isKnown || !Object.values(states.value).some((state) => deployedOf(state).hasSecrets)) return [];
    const { problem, exposures = [] } = await recoveryStatus(engine);
    const findings = [...(problem ? [problem] : []), ...exposures].map(({ message, fix }) => warning(message, fix));
    return [resultOf("recovery file", findings)];
  });
}

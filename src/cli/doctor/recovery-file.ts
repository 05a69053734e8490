import { readStates } from "../../features/backups/cli/recovery-file/backend-states.ts";
import { recoveryStatus } from "../../features/backups/cli/recovery-file/status.ts";
import { withSite } from "../../features/backups/cli/recovery-file.ts";
import type { ProjectRequest } from "../command-line/arguments.ts";
import { deployedOf } from "../state/deployed.ts";
import { type CheckResult, resultOf, warning } from "./findings.ts";

/** Returns no result before the first cluster, or without a backend, which another check reports. */
export function checkRecoveryFile(request: ProjectRequest): Promise<CheckResult[]> {
  return withSite(request, async (engine) => {
    const states = await readStates(engine).then(Object.values, () => []);
    if (!states.some((state) => deployedOf(state).hasSecrets)) return [];
    const { problem, exposures = [] } = await recoveryStatus(engine);
    const findings = [...(problem ? [problem] : []), ...exposures].map(({ message, fix }) => warning(message, fix));
    return [resultOf("recovery file", findings)];
  });
}

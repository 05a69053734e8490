/** Checks that the backend is that of the site, and that its states can be read. */
import { existsSync } from "node:fs";
import { clusterStacksIn } from "../../config/load.ts";
import { messageOf } from "../../model/message.ts";
import { sharedStack } from "../../program/names.ts";
import { DamagedState, unreadableState } from "../backend/damaged-states.ts";
import { askedBackend, backendPage, backendSource, describeBackend } from "../backend/missing-stack.ts";
import { clusterFiles } from "../cluster-state/cluster-files.ts";
import type { ProjectRequest } from "../command-line/arguments.ts";
import { withSite } from "../context/with-site.ts";
import type { Engine } from "../engine/engine.ts";
import { mapStacks } from "../engine/map-stacks.ts";
import { storedIn } from "../state/format.ts";
import type { DeployedReader } from "./doctor.ts";
import { type CheckResult, type Diagnosis, error, resultOf, warning } from "./findings.ts";

/** Returns no result without a finding. @param names of stacks; empty for all */
export function checkStates(request: ProjectRequest, names: string[]): Promise<CheckResult[]> {
  return withSite(request, async (engine) => {
    const { project } = engine.folders;
    const stacks = [sharedStack, ...(names.length > 0 ? names : clusterStacksIn(project))];
    const findings = Object.values(await mapStacks(stacks, (stack) => checkState(engine, stack))).flat();
    if (!request.lab && backendSource(project) === "pulumi login") {
      const { url } = await askedBackend(project);
      findings.push(
        warning(
          `Pulumi.yaml names no backend, so the site follows each \`pulumi login\` on this machine, now to ${url}`,
          `set backend.url in Pulumi.yaml to the backend that has the state: ${backendPage}`,
        ),
      );
    }
    return findings.length > 0 ? [resultOf("state", findings)] : [];
  });
}

export function deployedReader(request: ProjectRequest): DeployedReader {
  return (stack) => withSite(request, async (engine) => (await engine.open(stack))?.deployed);
}

async function checkState(engine: Engine, stack: string): Promise<Diagnosis[]> {
  const { folders, settings } = engine;
  try {
    const state = await engine.readState(stack);
    const { kubeconfig } = clusterFiles(folders, stack);
    if (!storedIn(state ?? {}).isEmpty || settings.lab || !existsSync(kubeconfig)) return [];
    const searched = describeBackend(await askedBackend(folders.project));
    return [
      warning(
        `this machine has a kubeconfig of cluster ${stack}, but the cluster is not in the state (${searched})`,
        `select the backend that has the state, or delete ${kubeconfig} if the cluster was destroyed`,
      ),
    ];
  } catch (reason) {
    if (reason instanceof DamagedState) return [error(reason.message, reason.hint)];
    const message = `the state of stack ${stack} cannot be read: ${messageOf(reason)}`;
    const { pattern, hint } = unreadableState;
    return [error(message, pattern.test(message) ? hint : "check your access to the backend")];
  }
}

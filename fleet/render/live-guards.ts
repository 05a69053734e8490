/** Applies the guards of `up` to a commit. They need the state and the running cluster. */
import { catalogue } from "../../catalogue/addons/index.ts";
import { lossReader, lossVerdict } from "../../catalogue/delivery/deletion-hook.ts";
import { deployedNamespaces, withDeployedNamespaces } from "../../catalogue/plan/addon-namespaces.ts";
import { deletionRiskOf } from "../../catalogue/plan/lost-volumes.ts";
import { type Deployed, groupOf } from "../../facts/facts.ts";
import { decided, type GuardName } from "../../facts/guards.ts";
import { type ReportedVerdict, stopsRun, type Verdict } from "../../facts/verdict.ts";
import { readClustersWith } from "../../operations/downstream/pause.ts";
import { observe } from "../../operations/picture/observation.ts";
import { addonOfFile, leavingObjects } from "./push-order.ts";
import { objectsIn } from "./removed-files.ts";
import type { RenderPlan } from "./render-stack.ts";
import type { FileChanges } from "./repository.ts";

/** They refuse a step of `up` until an engine has applied the commit. `up` asks them again. */
const waitingForGit: readonly string[] = [
  "left-in-git",
  "taken-back",
  "downstream-deletion",
  "downstream-namespace",
] satisfies GuardName[];

export function waitsForGit(verdict: ReportedVerdict): boolean {
  return stopsRun(verdict) && waitingForGit.includes(verdict.guard ?? "");
}

const dataGuards: readonly string[] = [
  "addon-deletion",
  "claim-changes",
  "addon-quorum",
  "used-pools",
] satisfies GuardName[];

/** `up` asks such a guard again before its step, but an engine applies a commit without asking. */
export function isUncheckedData(verdict: ReportedVerdict): boolean {
  return verdict.kind === "unknown" && !verdict.losesData && dataGuards.includes(verdict.guard ?? "");
}

/** Returns the refusals of a preview that no commit ends. */
export function lastingRefusals(verdicts: readonly ReportedVerdict[]): ReportedVerdict[] {
  return verdicts.filter((each) => stopsRun(each) && !waitsForGit(each));
}

/** No hook runs when an engine deletes an object. Returns the verdicts on the data that it would lose. */
export async function prunedDataVerdicts(
  plan: RenderPlan,
  changes: FileChanges,
  deployed: Deployed,
): Promise<Verdict[]> {
  const kubeconfig = deployed.kubeconfig?.();
  if (kubeconfig === undefined) return [];
  const { facts, addons, config, earlier } = plan;
  // The preview checks the namespaces that `up` deletes.
  const isKept = (): boolean => true;
  const lossOf = lossReader(true, isKept);
  const verdicts: Verdict[] = [];
  for (const { path, object, isPruned } of leavingObjects(earlier, changes)) {
    if (!isPruned || path.includes("/downstream/")) continue;
    const namespaces = deployedNamespaces(objectsIn(earlier[path] ?? "") as never);
    const known = withDeployedNamespaces(catalogue(), (name) => namespaces.get(name));
    const risk = deletionRiskOf(
      {
        ...object.metadata,
        kind: object.kind,
        group: groupOf(object.apiVersion),
        resource: "",
        addon: addonOfFile(plan, path),
      },
      { cluster: facts.name, addons, catalogue: known, allowDataLoss: config.allowDataLoss, isKept },
    );
    if (risk && !risk.isAllowed)
      verdicts.push(decided("addon-deletion", lossVerdict(risk, await observe(() => lossOf(risk, kubeconfig)))));
  }
  return verdicts;
}

/** Returns the earlier files that describe something that never existed, so that no change of them can do harm. */
export async function unappliedFiles({ earlier, downstream }: RenderPlan, deployed: Deployed): Promise<string[]> {
  const paths = Object.keys(earlier);
  if (!deployed.hasSecrets) return paths;
  const { clusters: recorded = [] } = (deployed.outputs?.().downstream ?? {}) as { clusters?: string[] };
  const nameOf = (path: string): string => /\/downstream\/([^/]+)\.yaml$/.exec(path)?.[1] ?? "";
  const unrecorded = paths.filter((path) =>
    downstream?.clusters.some(({ name }) => name === nameOf(path) && !recorded.includes(name)),
  );
  const kubeconfig = deployed.kubeconfig?.();
  if (unrecorded.length === 0 || kubeconfig === undefined) return [];
  const running = await observe(() => readClustersWith(kubeconfig));
  return unrecorded.filter((path) => running.isKnown && !running.value.has(nameOf(path)));
}

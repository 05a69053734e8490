import { orrery } from "../../config/command-name.ts";
import { describeCanaries, nodesToCome } from "../../facts/canaries.ts";
import { storedCheckout } from "../../facts/checkout.ts";
import type { Deployed } from "../../facts/facts.ts";
import { stopsRun } from "../../facts/verdict.ts";
import { coverageAt } from "../../operations/backup/data/coverage.ts";
import { describeCondition, plannedAbsence } from "../../operations/conditions/conditions.ts";
import { adviceText } from "../../operations/etcd/advice.ts";
import { readEtcdSummary } from "../../operations/etcd/summary.ts";
import { factsOfState } from "../../operations/health/node-states.ts";
import { readNodeVersions } from "../../operations/picture/node-versions.ts";
import { readTalosCauses, withTalosCauses } from "../../operations/picture/platform/talos-causes.ts";
import { otherImages } from "../../operations/picture/running-release.ts";
import { expiringCertificates } from "../../operations/rotation/expiring-certificates.ts";
import { sharedStack } from "../../stacks/names.ts";
import { backupStatus } from "../backup/backup-status.ts";
import { dataStatus, dataTimeMs, listedItems } from "../backup/data-status.ts";
import { checkoutVerdicts } from "../conditions/checkout.ts";
import { clusterFiles, storeOf } from "../picture/cluster-files.ts";
import { ClusterPicture } from "../picture/cluster-picture.ts";
import { expiryNotices } from "../picture/expiry.ts";
import { knownFaults } from "../picture/known-faults.ts";
import { resourcesOf } from "../state/format.ts";
import { readDifferences } from "../summary/differences.ts";
import { healthOf } from "../summary/health.ts";
import { summaryOf } from "../summary/stack-summary.ts";
import { reportDownstreamAddons } from "./downstream-addons.ts";
import { addDownstreamNodes } from "./downstream-nodes.ts";
import { reportGit } from "./git-status.ts";
import { addOverrides } from "./overrides.ts";
import { reportPausedApplications } from "./paused-applications.ts";
import { addDownstreamPlatforms, addPlatform, readyAmong } from "./platform.ts";
import { addRemaining } from "./remaining.ts";
import type { StackRun } from "./stack-run.ts";
import { reportTenantIds } from "./tenant-ids.ts";
import { undeployedWarnings } from "./undeployed.ts";
import { unusedImageNotices } from "./unused-images.ts";

/** Shows the deployed stack and its differences from the stack file, without running the program. */
export async function status(run: StackRun): Promise<void> {
  const { engine, request } = run.fleet;
  const { folders } = engine;
  run.begin("reading");
  const stack = await engine.open(run.stack);
  if (stack) await run.planWithState(stack);
  addOverrides(run, stack?.opened);
  const picture = stack && (await ClusterPicture.read(stack));
  const outputs = picture?.outputs ?? {};
  run.outcome.warnings.push(...expiryNotices(run.stack, outputs));
  await picture?.saveCredentials();
  run.outcome.summary = await summaryOf(folders, run.stack, outputs);
  const { upgradingTo, canaries } = stack?.deployed ?? {};
  if (run.outcome.summary?.kind === "cluster" && upgradingTo) run.outcome.summary.upgradingTo = upgradingTo;
  const { summary, warnings } = run.outcome;
  if (summary?.kind === "cluster" && canaries && !canaries.isUnfinished) {
    const all = summary.nodes.map(({ name }) => name);
    summary.canaries = { talos: canaries.release.talos, nodes: canaries.nodes, remaining: nodesToCome(canaries, all) };
    warnings.push(describeCanaries(canaries, all));
  }
  const isReady =
    summary?.kind !== "cluster" || summary.nodes.every(({ state, offline }) => offline || state === "ready");
  const isAvailable =
    summary?.kind === "cluster" && summary.nodes.some(({ state, offline }) => !offline && state !== "unknown");
  const conditions = await run.readConditions(stack, (text) => void (isReady || warnings.push(text)));
  warnings.push(...conditions.map(describeCondition));
  const marks = stack && (await run.fleet.conditions.oldMarksWarning(stack));
  if (marks) warnings.push(marks);
  const stored = stack && storedCheckout(resourcesOf(stack.opened));
  // The hashes of the files stay in the state.
  run.outcome.deployedFrom = stored && { version: stored.version, ...(stored.commit && { commit: stored.commit }) };
  // An older checkout lacks the changes of colleagues. Warn about that instead of advising an `up` that would undo
  // them.
  const behind = stack ? (await checkoutVerdicts(stack)).filter(stopsRun) : [];
  warnings.push(...behind.map(({ text }) => text));
  // A condition names its own way out, and can forbid an `up`.
  if (picture && conditions.length === 0 && behind.length === 0)
    warnings.push(...(await undeployedWarnings(run, picture)));
  if (picture && summary?.kind === "cluster" && !conditions.some(({ kind }) => kind === "shutdown")) {
    const cluster = await picture.running();
    const expected = cluster.nodes.filter(({ name }) => !plannedAbsence(conditions, name));
    const [etcd, versions, ofTalos] = await Promise.all([
      readEtcdSummary(cluster),
      readNodeVersions(cluster, isAvailable ? summary.kubeconfig : undefined),
      readTalosCauses({ ...cluster, nodes: expected }, readyAmong(summary.nodes)),
      addPlatform(run, picture.stack, picture.deployed, (run.plan?.config ?? picture.settings)?.rollout.healthChecks),
      addRemaining(run, { ...cluster, nodes: expected }),
    ]);
    summary.etcd = etcd;
    summary.platform &&= withTalosCauses(summary.platform, ofTalos);
    for (const node of summary.nodes) node.versions = versions.get(node.name) ?? {};
    if (summary.etcd?.advice) warnings.push(adviceText(summary.etcd.advice));
  }
  const store = storeOf(folders, run.stack);
  if (store && run.outcome.summary?.kind === "cluster") {
    run.outcome.summary.backup = await backupStatus(store);
    if (run.outcome.summary.backup.problem) run.outcome.warnings.push(run.outcome.summary.backup.problem);
  }
  if (summary?.kind === "cluster") {
    for (const { name } of summary.nodes.filter(({ state }) => state === "offline, but running")) {
      warnings.push(`${name} runs, but is offline; to use it again, remove its \`offline\` and run \`up\``);
    }
    const listed = store && picture && listedItems(run.stack, picture, store);
    summary.data = await dataStatus(isAvailable ? coverageAt(summary.kubeconfig) : undefined, listed, dataTimeMs());
    warnings.push(...summary.data.items.flatMap(({ problem }) => problem ?? []));
    if (isAvailable) warnings.push(...(await expiringCertificates(summary.kubeconfig, run.plan?.addons ?? [])));
  }
  if (run.plan && run.outcome.summary && behind.length === 0) {
    const pending = summary?.kind === "cluster" ? summary.remaining?.filter(({ kind }) => kind === "vm") : undefined;
    const nodes = picture?.stored?.nodes.filter(({ name }) => !pending?.some(({ nodes }) => nodes.includes(name)));
    warnings.push(...(await readDifferences(run.plan.facts, clusterFiles(folders, run.stack), nodes ?? [])));
  }
  if (picture && summary?.kind === "cluster" && conditions.length === 0) {
    const cluster = await picture.running();
    const ready = summary.nodes.flatMap(({ name, state }) => (factsOfState(state).isReady ? name : []));
    const nodes = cluster.nodes.filter(({ name }) => ready.includes(name));
    warnings.push(...(await otherImages(picture.deployed, { ...cluster, nodes }, run.plan?.config)));
  }
  if (summary && conditions.length === 0 && behind.length === 0) await reportGit(run);
  if (stack) addKnownFaults(run, stack.deployed);
  await reportPausedApplications(run);
  if (stack) await reportDownstreamAddons(run, stack);
  await reportTenantIds(run);
  if (summary?.kind === "cluster") await addDownstreamNodes(run, summary, picture, store);
  if (stack && summary?.kind === "cluster") await addDownstreamPlatforms(run, stack, summary);
  if (run.stack === sharedStack) {
    const prune = orrery("images --prune");
    run.outcome.warnings.push(...(await unusedImageNotices(run, outputs, prune)));
  }
  // Imported on demand, because it loads the Pulumi SDK.
  if (request.json) await (await import("./read-details.ts")).addDetails(run, picture);
  if (summary?.kind === "cluster") run.outcome.health = healthOf(summary, conditions);
  run.outcome.result = run.outcome.summary ? "shown" : "absent";
}

function addKnownFaults({ stack, plan, fleet, outcome, objectsInGit }: StackRun, deployed: Deployed): void {
  if (!plan || outcome.summary?.kind !== "cluster") return;
  const seen = { addons: outcome.summary.platform?.addons, inGit: objectsInGit };
  const faults = knownFaults(stack, plan, fleet.selection.files, deployed, seen);
  outcome.warnings.push(...faults);
  if (faults.length > 0) outcome.knownFaults = faults;
}

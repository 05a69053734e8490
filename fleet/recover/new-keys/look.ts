/** Decides whether a cluster can get new keys. Nothing changes. */
import { orrery } from "../../../config/command-name.ts";
import type { StackFiles } from "../../../config/load.ts";
import { ConfigError } from "../../../config/problems.ts";
import { messageOf } from "../../../facts/message.ts";
import { offlineNames } from "../../../facts/offline.ts";
import { withClusterAccess } from "../../../operations/backup/data/context.ts";
import { readDataPlaces } from "../../../operations/backup/data/places.ts";
import { backupsIn, itemId } from "../../../operations/backup/data/record.ts";
import { earlierKeysIn } from "../../../operations/backup/earlier-keys.ts";
import { isRehearsal } from "../../../operations/backup/rehearsal.ts";
import type { StoreAccess } from "../../../operations/backup/store.ts";
import { readClusters } from "../../../operations/downstream/pause.ts";
import { returnProblem } from "../../../operations/nodes/metal-replacement.ts";
import { gateNodesOf } from "../../../operations/nodes/node-operations.ts";
import { keptProblem } from "../../../operations/picture/unfit-machine.ts";
import { bucketOf } from "../../../stacks/plan/backups/settings.ts";
import { type ClusterPlan, checkCluster } from "../../../stacks/plan/plan.ts";
import { noSnapshot } from "../../backup/commands.ts";
import type { ClusterPicture } from "../../picture/cluster-picture.ts";
import type { DataList } from "../../recovery-file/records.ts";
import { hasBootAddress } from "../../run/empty-metal.ts";
import { resourcesOf } from "../../state/format.ts";
import { isSamePlace } from "../bucket.ts";
import { blocked } from "../decide.ts";
import { requireFit } from "../fit.ts";
import type { Look } from "../look.ts";
import { isPlaceOf } from "../losses.ts";
import type { Session } from "../session.ts";
import { discardHint, nameOfItem } from "./verify.ts";

/** The first step that remains: test the backups, delete the machines, drop the old keys, or build with the new ones. */
export type KeysStep = "verify" | "delete" | "drop" | "build";

export interface KeysLook extends Look {
  /** @default the cluster keeps its keys */
  newKeys?: KeysStep;
  /** Of a cluster whose machines are deleted. */
  running?: { plan: ClusterPlan; data?: DataList };
}

/** @param look what a recovery with the same keys would do */
export async function withNewKeys(look: Look, picture: ClusterPicture, { request, files }: Session): Promise<KeysLook> {
  const { name } = picture.stack;
  const { step, time } = earlierKeysIn(resourcesOf(picture.state)) ?? {};
  const refused = (reason: string): Look => ({ step: blocked(reason), warnings: [] });
  if (step === "building") {
    const note = `this finishes the run of ${time}, and keeps its new keys`;
    return { ...look, newKeys: "build", warnings: [...look.warnings, note] };
  }
  const nodes = picture.stored?.nodes.map((node) => node.name) ?? [];
  const { loss } = look.findings ?? {};
  const startsEmpty = look.step.action === "rebuild" && look.step.etcd === noSnapshot;
  const isLost = startsEmpty && nodes.every((node) => loss?.nodes.includes(node));
  // A rehearsal has production's addresses. With its keys too, a command in the wrong network would act on production.
  if (isLost && (request.newKeys || isRehearsal())) return { ...look, newKeys: "drop" };
  if (!request.newKeys)
    return step ? refused(`it is getting new keys; run ${orrery(`recover ${name} --new-keys --key <file>`)}`) : look;

  const isRunning = look.step.action === "none";
  if (look.step.action === "blocked" && !step) return look;
  if (!isRunning && !step)
    return refused(`new keys need all of its nodes, or none; first run ${orrery(`recover ${name} --key <file>`)}`);
  if (isRehearsal()) return refused("a rehearsal deletes no machine");
  if (isRunning && look.warnings.length > 0) return refused(look.warnings.join("; "));
  const deletion = { action: "rebuild" as const, lostNodes: nodes, etcd: noSnapshot };
  try {
    const site = withSettings(picture, files);
    const { plan, problems } = checkCluster(name, site);
    if (!plan) throw new ConfigError(problems);
    const doubts = look.step.action === "blocked" ? [look.step.reason] : [];
    const left = [...doubts, `changes since its backups of ${time} are lost`];
    if (!isRunning) return { step: deletion, newKeys: "delete", warnings: left, running: { plan } };
    const problem = request.at
      ? "it runs, so remove --at, and use restore --at afterwards"
      : await deletionProblem(picture, plan);
    if (problem) return refused(problem);
    const all = plan.facts.nodes.map(({ name, role }) => ({ name, role, state: "lost" as const }));
    requireFit(picture, site, plan, { loss: { vms: nodes, nodes, isEmpty: true }, nodes: all });
    const { data, discarded } = await checkedData(picture, plan, request.discard ?? []);
    const warnings = [
      ...discarded.map((item) => `${item} is deleted without a backup`),
      "changes after the backups are lost, and so are objects that are in neither Git nor the stack file",
      "the bucket, Git and Pulumi's backend must work without this cluster, which Orrery cannot check",
    ];
    return { step: deletion, newKeys: "verify", warnings, running: { plan, data } };
  } catch (error) {
    return refused(messageOf(error));
  }
}

function withSettings({ settings, stack: { name } }: ClusterPicture, files: StackFiles): StackFiles {
  return settings && !files.clusters[name] ? { ...files, clusters: { ...files.clusters, [name]: settings } } : files;
}

/** Returns why the cluster would not come back after its machines are deleted. */
async function deletionProblem(picture: ClusterPicture, plan: ClusterPlan): Promise<string | undefined> {
  const { name, engine } = picture.stack;
  const { facts, config, addons } = plan;
  if (config.protect && !engine.settings.lab) return "it is protected; set `protect: false` for this command";
  const offline = offlineNames(await picture.running());
  if (offline.length > 0) return `${offline.join(", ")} would keep the old keys; repair or remove offline nodes first`;
  if (!isSamePlace(picture.outputs.backupStore as StoreAccess | undefined, bucketOf(config)))
    return `its stack file names another bucket than the deployed one; first run ${orrery(`up ${name}`)}`;
  const { clusters = [] } = (picture.outputs.downstream ?? {}) as { clusters?: string[] };
  const seen = picture.stored?.hasDownstream ? await downstreamNames(picture) : [];
  const downstream = [...new Set([...clusters, ...seen])];
  if (downstream.length > 0)
    return `it would lose its downstream clusters ${downstream.join(", ")}; back them up and remove them first: docs/replace-credentials.md#new-keys`;
  const metal = facts.nodes.filter((node) => node.metal);
  const stored = picture.stored?.nodes.filter(({ vmId, formerVm }) => vmId === undefined && !formerVm) ?? [];
  const unplanned = stored.find((node) => !metal.some((each) => each.name === node.name));
  if (unplanned) return `its stack file no longer has ${unplanned.name}; first run ${orrery(`up ${name}`)}`;
  if (metal.length > 0 && addons.some((addon) => addon.name.startsWith("rook-ceph")))
    return "a new Ceph cluster ignores disks with old data, so erase the machines yourself: docs/replace-credentials.md#new-keys";
  for (const node of gateNodesOf(facts)) {
    const planned = metal.find((each) => each.name === node.name);
    if (!planned) continue;
    if (node.isKept) return keptProblem(node.name);
    if (planned.metal?.netboot === name)
      return `${node.name} boots from this cluster; replace its \`netboot\` with \`maintenanceAddress\``;
    const problem = returnProblem(node, hasBootAddress(config, planned));
    if (problem) return `${node.name} cannot be reset: ${problem}`;
  }
  return undefined;
}

/** Tenants can create clusters that the stack file does not have. */
async function downstreamNames(picture: ClusterPicture): Promise<string[]> {
  const kubeconfig = (await picture.kubeconfig()) ?? "";
  return [...(await withClusterAccess(kubeconfig, {}, ({ kubectl }) => readClusters(kubectl))).keys()];
}

/** @throws Error if a PVC or a database would not be restored, and the user has not named it */
async function checkedData(picture: ClusterPicture, plan: ClusterPlan, named: readonly string[]) {
  const found = await readDataPlaces((await picture.kubeconfig()) ?? "");
  if (!found.isKnown) throw new Error(`cannot list its PVCs and databases: ${found.reason}`);
  const deployed = backupsIn(picture.outputs)?.items.map(itemId) ?? [];
  const saved = (plan.backups?.items ?? []).filter((item) => !item.startEmpty && deployed.includes(itemId(item)));
  const unsaved = found.value.filter((place) => !saved.some((item) => isPlaceOf(place, item)));
  const unnamed = unsaved.filter((item) => !named.includes(nameOfItem(item)));
  if (unnamed.length > 0) {
    throw new Error(
      `it would lose ${unnamed.map(itemId).join(", ")}; list that in the setting backup and run ` +
        `${orrery(`up ${picture.stack.name}`)}, or add ${discardHint(unnamed)}`,
    );
  }
  return { data: { time: new Date().toISOString(), items: found.value }, discarded: unsaved.map(itemId) };
}

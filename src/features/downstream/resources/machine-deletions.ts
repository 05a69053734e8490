/**
 * Finds the machines that a plan deletes. It is compared with the running objects of Cluster API, which are the same for
 * both forms of a cluster, and also exist if the state does not have them.
 * Source: github.com/kubernetes-sigs/cluster-api, v1.12.10: internal/controllers/machineset (order of deletion),
 * internal/controllers/machinedeployment/mdutil/util.go (a MachineSet with the wanted template is used again),
 * internal/webhooks/machinedeployment.go (removed `replicas` are limited to the autoscaler's maximum).
 */
import { isDeepStrictEqual } from "node:util";
import { parseAllDocuments } from "yaml";
import { leavesOf } from "../../../config/leaf-values.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import type { KubernetesObject } from "../../../model/facts.ts";
import { joinTruncated } from "../../../model/truncate-list.ts";
import { resourceTypes } from "../../../operations/clients/custom-objects.ts";
import type { Machine } from "../../../operations/managed/machines.ts";
import { typeOfKind } from "../operations/control-planes.ts";
import type { MachineDeletion } from "../operations/machine-loss.ts";
import type { ManagementView } from "../operations/management-view.ts";
import { type Inputs, replacedBy, withoutDefaults } from "./new-machines.ts";

const maximum = "cluster.x-k8s.io/cluster-api-autoscaler-node-group-max-size";
const groups = [
  { kind: "TalosControlPlane", type: resourceTypes.controlPlane, setting: "controlPlanes" },
  { kind: "MachineDeployment", type: resourceTypes.deployment, setting: "workers" },
] as const;

/**
 * Returns the running machines that the planned objects would delete.
 * @param planned objects that the cluster will have. Machines whose owner is not among them stay.
 */
export async function plannedDeletions(
  view: ManagementView,
  name: string,
  planned: readonly KubernetesObject[],
): Promise<MachineDeletion[]> {
  const read = async (type: string, wanted: unknown): Promise<Inputs | undefined> =>
    (await view.list<Inputs>(type)).find(({ metadata }) => metadata?.namespace === name && metadata.name === wanted);
  const found: MachineDeletion[] = [];
  for (const next of planned as readonly Inputs[]) {
    const { type, setting } = groups.find(({ kind }) => kind === next.kind) ?? {};
    if (!type || !setting) continue;
    const live = await read(type, next.metadata?.name);
    if (!live) continue;
    const replaced = replacedBy({ ...live, spec: withoutDefaults(live.spec, next.spec) }, next);
    const count = Number(live.spec?.replicas);
    const limit = live.metadata?.annotations?.[maximum] ? undefined : next.metadata?.annotations?.[maximum];
    const wanted = Number(next.spec?.replicas ?? limit ?? count);
    const [isReplaced, shrinks] = [setting in replaced && wanted !== 0, wanted < count];
    if (!isReplaced && !shrinks) continue;
    const all = await view.stayingMachines(name);
    const machines = all.filter(({ group }) => group === next.metadata?.name);
    if (isReplaced) {
      const cause = replaced.upgrade ?? (await causeOf(live, next, planned, read));
      const isRestarted = valueAt(live.spec, ["rollout", "after"]) !== undefined;
      found.push({ machines: isRestarted ? machines : await outdated(view, machines, next), cause });
    }
    if (shrinks && machines.length > wanted) {
      const surplus = machines.length - wanted;
      // During a rollout, the annotation only orders the machines of one revision.
      const marked = machines.filter(({ goesFirst, controlPlane }) => goesFirst && !controlPlane);
      const isChosen = marked.length >= surplus && machines.length <= count;
      found.push({ machines: isChosen ? marked : machines, surplus, cause: `${setting} ${count} -> ${wanted}` });
    }
  }
  return found;
}

/** If a change takes back an unfinished rollout, the workers that it has not reached stay. */
async function outdated(view: ManagementView, machines: Machine[], next: Inputs): Promise<Machine[]> {
  if (!machines.some(({ set }) => set)) return machines;
  const [match, ...others] = (await view.list<Inputs>(resourceTypes.set)).filter(
    ({ metadata, spec }) =>
      metadata?.namespace === next.metadata?.namespace &&
      !("workers" in replacedBy({ kind: next.kind, spec: withoutDefaults(spec, next.spec) }, next)),
  );
  // Of several such sets, Cluster API only keeps one.
  return match && others.length === 0 ? machines.filter(({ set }) => set !== match.metadata?.name) : machines;
}

/** Names the settings that differ, without their values, which can be secret. */
async function causeOf(
  live: Inputs,
  next: Inputs,
  planned: readonly KubernetesObject[],
  read: (type: string, name: unknown) => Promise<Inputs | undefined>,
): Promise<string> {
  const own = ["controlPlaneConfig", "controlplane"];
  const paths = changedPaths(valueAt(live.spec, own), valueAt(next.spec, own));
  for (const reference of [
    "infrastructureTemplate",
    "template.spec.infrastructureRef",
    "template.spec.bootstrap.configRef",
  ]) {
    const [was, is] = [live, next].map(({ spec }) => valueAt(spec, [...reference.split("."), "name"]));
    const template = planned.find(({ metadata }) => metadata.name === is);
    if (!template || was === is) continue;
    const old = await read(typeOfKind(template.apiVersion, template.kind), was);
    const content = ["spec", "template", "spec"];
    if (old) paths.push(...changedPaths(valueAt(old, content), valueAt(template, content)));
  }
  return `change of ${joinTruncated(paths, 5) || "their template"}`;
}

function changedPaths(live: unknown, next: unknown): string[] {
  const [old, wanted] = [settingsOf(withoutDefaults(live, next)), settingsOf(next)];
  return [...new Set([...old.keys(), ...wanted.keys()])].filter(
    (path) => !isDeepStrictEqual(old.get(path), wanted.get(path)),
  );
}

/** Returns the values of a template and of its patches, by their paths without indexes. */
function settingsOf(spec: unknown = {}): Map<string, unknown[]> {
  const { strategicPatches = [], ...others } = spec as { strategicPatches?: string[] };
  const patches = strategicPatches.flatMap((text) => parseAllDocuments(text).map((document) => document.toJS()));
  const byPath = Map.groupBy(leavesOf([others, patches]), ({ path }) =>
    path.filter((key) => typeof key === "string").join("."),
  );
  return new Map([...byPath].map(([path, leaves]) => [path, leaves.map(({ leaf }) => leaf)]));
}

/** Keeps the defaults with which an earlier release has created downstream clusters. The current ones replace machines. */
import { isDeepStrictEqual } from "node:util";
import { withoutDigest } from "../../../../components/talos-image/image-names.ts";
import { cliWithoutStack, stackFileCommand } from "../../../config/command-name.ts";
import type { Deployed, KubernetesObject } from "../../../model/facts.ts";
import { type Finding, finding, refusals, warnings } from "../../../model/findings.ts";
import { errorBehind, type Observation, observe } from "../../../model/observation.ts";
import { types } from "../../../model/resource-types.ts";
import { type LiveFacts, liveFacts } from "../../../operations/guards/live-facts.ts";
import type { ClusterPlan } from "../../../program/plan/plan.ts";
import { deployedAccess } from "../infrastructure/cluster-api-access.compat.ts";
import { withAccess } from "../infrastructure/cluster-api-access.ts";
import { formsIn, requestsIn } from "../plan/talos-form.compat.ts";
import { installerIn, unpinnedInstallers } from "../plan/unpinned-installers.compat.ts";
import { repositoryObjects } from "../resources/cluster-plan.ts";
import { hasPlainValue, pushOf } from "../resources/services/secrets.ts";

type Read = () => Promise<KubernetesObject[]>;

const unreadMark = { apiVersion: "v1", kind: "List", metadata: { name: "unread-downstream-settings" } };

/**
 * Returns the records of former defaults for an imported state.
 * @param read undefined if Kubernetes does not answer; a mark then stands in for the records
 */
export async function formerRecords(
  plan: ClusterPlan,
  read: { secrets: Read; pushes: Read; controlPlanes: Read } | undefined,
): Promise<KubernetesObject[]> {
  if (!read) return Object.keys(plan.config.downstream?.clusters ?? {}).length > 0 ? [unreadMark] : [];
  return [
    ...(await formerCredentials(read.secrets, plan)),
    ...(await formerPushes(read.pushes, plan)),
    ...(await formerMachines(read.controlPlanes, plan)),
  ];
}

export function isUnread(deployed: Deployed): boolean {
  return deployed.resources.outputsOf(types.importedLabels, unreadMark.metadata.name) !== undefined;
}

/**
 * Returns a check for the steps of downstream clusters, which come after the repair of the nodes. It throws what
 * {@link checkUnreadDownstream} has only warned of.
 */
export function unreadDownstreamCheck(
  stack: string,
  plan: ClusterPlan,
  deployed: Deployed,
  live?: LiveFacts,
): () => Promise<void> {
  let found: Promise<Finding[]> | undefined;
  return async () => {
    found ??= checkUnreadDownstream(stack, plan, deployed, { isPreview: false }, live);
    const [first] = await found;
    if (first) throw new Error(`the downstream clusters were not changed: ${first.text}`);
  };
}

/** Reads what the import could not, and refuses a plan that lacks former defaults. A repair does not wait. */
export async function checkUnreadDownstream(
  stack: string,
  plan: ClusterPlan,
  deployed: Deployed,
  { isPreview, isRepair }: { isPreview: boolean; isRepair?: boolean },
  given?: LiveFacts,
): Promise<Finding[]> {
  if (!isUnread(deployed)) return [];
  const live = given ?? liveFacts(plan.facts.name, deployed, isPreview ? 15 : 60);
  const read = {
    secrets: required(live.downstreamSecrets),
    pushes: required(live.pushSecrets),
    controlPlanes: required(live.talosControlPlanes),
  };
  const found = await observe(() => formerRecords(plan, read));
  if (!found.isKnown) {
    const text = `cannot check whether downstream clusters have legacy settings: ${found.reason}`;
    // Before etcd can be restored, `up` must recreate the lost control planes.
    const canWait = !isRepair && (await live.podRanges()).isKnown;
    return canWait ? [finding.unknown(`${text}; run the command again`)] : warnings(text);
  }
  if (found.value.every((record) => isPlanned(record, plan))) return [];
  const pulumi = cliWithoutStack("pulumi");
  const problem = [
    `${stack} was imported while Kubernetes did not answer, so its state lacks the legacy settings of its downstream clusters, and this run could replace their machines or change their keys; import it again:`,
    `${pulumi} stack export -s ${stack} > ${stack}-state.json`,
    `${pulumi} stack rm ${stack} --force --preserve-config`,
    `${stackFileCommand(`import ${stack}`)}    # add --talosconfig <file> if .orrery has none`,
  ].join("\n  ");
  return isRepair ? warnings(problem) : refusals(problem);
}

/** Returns whether the plan already keeps the form and the installer in a record of {@link formerMachines}. */
function isPlanned(record: KubernetesObject, { config, downstream }: ClusterPlan): boolean {
  if (requestsIn([record]).length === 0) return false;
  if (formsIn([record])?.length && !config.downstream?.talosForm) return false;
  const planned = requestsIn(downstream ? repositoryObjects(downstream) : []).flatMap(
    ({ installer }) => installerIn(installer) ?? [],
  );
  return unpinnedInstallers([record]).every((live) =>
    planned.every((each) => each === live || withoutDigest(each) !== live),
  );
}

/**
 * Returns the form and the installer of the clusters that request the newer form, or whose installer has no digest.
 * @throws Error if Kubernetes does not answer
 */
async function formerMachines(read: Read, { config }: ClusterPlan): Promise<KubernetesObject[]> {
  const live = config.downstream ? await read() : [];
  return live
    .filter((object) => formsIn([object])?.length || unpinnedInstallers([object]).length > 0)
    .flatMap((object) =>
      requestsIn([object]).map(({ talos, installer }) => ({
        // Other readers of the state would take a TalosControlPlane for a complete one.
        ...unreadMark,
        metadata: { name: `${object.metadata.namespace}.${object.metadata.name}` },
        spec: {
          controlPlaneConfig: {
            controlplane: { talosVersion: talos, strategicPatches: [installerIn(installer) ?? ""] },
          },
        },
      })),
    );
}

function required(read: () => Promise<Observation<KubernetesObject[]>>): Read {
  return async () => {
    const seen = await read();
    if (!seen.isKnown) throw errorBehind(seen);
    return seen.value;
  };
}

/**
 * Returns the names and labels of the credentials that record such defaults; empty if the current ones apply.
 * @throws Error if Kubernetes does not answer
 */
async function formerCredentials(read: Read, plan: ClusterPlan): Promise<KubernetesObject[]> {
  const { downstream } = plan.config;
  if (!downstream?.proxmox) return [];
  const secrets = await read();
  const found = secrets.flatMap(({ metadata: { name, namespace = "", labels } }) =>
    namespace in downstream.clusters && name === `${namespace}-proxmox`
      ? { apiVersion: "v1", kind: "Secret", metadata: { name, labels } }
      : [],
  );
  const access = deployedAccess(found);
  const isSame = isDeepStrictEqual(withAccess(downstream, plan.shared, access), withAccess(downstream, plan.shared));
  // The check before a renaming also reads the record.
  const isRenamed = access?.hasMachineNames && downstream.proxmox.controlPlaneNames === "vm";
  return isSame && !isRenamed ? [] : found;
}

/**
 * Returns the PushSecrets with which add-ons have got a secret of the stack unchanged. Without them, a recreated cluster
 * would get a derived key, which does not open its backups.
 * @throws Error if Kubernetes does not answer
 */
export async function formerPushes(read: Read, { downstream }: ClusterPlan): Promise<KubernetesObject[]> {
  const derived = downstream?.stackSecrets.filter(({ isDerived }) => isDerived) ?? [];
  const live = derived.length > 0 ? await read() : [];
  const pushes = new Set(derived.flatMap(({ cluster, secret }) => pushOf(live, cluster, secret) ?? []));
  return [...pushes]
    .filter((push) => hasPlainValue(push))
    .map(({ apiVersion, kind, metadata: { name }, spec }) => ({ apiVersion, kind, metadata: { name }, spec }));
}

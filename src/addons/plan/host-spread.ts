/**
 * Spreads the replicas of Ceph and of the catalogue's databases over zones, where each Proxmox VE host is a zone.
 * Deployed pools and databases keep their placement, because a change moves data and restarts databases.
 * Source: github.com/rook/rook, v1.19.10: pkg/daemon/ceph/client/pool.go (`updatePoolCrushRule`),
 * Documentation/CRDs/Cluster/ceph-cluster-crd.md (OSD topology); github.com/cloudnative-pg/cloudnative-pg:
 * pkg/specs/pods.go (`CreateAffinitySection`).
 */

import { catalogue } from "../../catalogue/index.ts";
import type { ClusterConfig } from "../../config/index.ts";
import { valueAt } from "../../config/schema-tree.ts";
import type { Decision } from "../../model/decisions.ts";
import type { Deployed } from "../../model/facts.ts";
import { acceptsPods } from "../../model/scheduling.ts";
import type { AddonPlan, ClusterFacts, KubernetesObject, NodePlan, Values } from "../addon.ts";
import { osdNodes } from "../ceph-requests.ts";
import { isByPulumi } from "../delivery/delivery.ts";
import { mergeValues } from "../merge.ts";

const zoneLabel = "topology.kubernetes.io/zone";
const ceph = "rook-ceph-cluster";

type Content = Pick<AddonPlan, "values" | "objects" | "objectsBefore">;

interface Context {
  facts: ClusterFacts;
  config: ClusterConfig;
  deployed: Deployed | undefined;
  addon: AddonPlan;
  warnings: Set<string>;
  decisions: Decision[];
}

interface Pool {
  failureDomain?: string;
  enableCrushUpdates?: boolean;
  replicated?: { size?: number };
}

interface CephValues {
  cephClusterSpec?: { placement?: { mon?: unknown } };
  cephBlockPools?: { name: string; spec: Pool }[];
  cephFileSystems?: { name: string; spec: { metadataPool: Pool; dataPools: Pool[] } }[];
}

export function withHostSpread(
  addons: readonly AddonPlan[],
  config: ClusterConfig,
  facts: ClusterFacts,
  deployed?: Deployed,
): AddonPlan[] {
  return addons.map((addon) => {
    const hasData = addon.name === ceph || [...addon.objectsBefore, ...addon.objects].some(isDatabase);
    if (!hasData || !catalogue().some(({ name }) => name === addon.name)) return addon;
    const context: Context = { facts, config, deployed, addon, warnings: new Set(addon.warnings), decisions: [] };
    const spread = <T extends Content>(content: T): T => ({
      ...content,
      values: addon.name === ceph ? spreadCeph(content.values, context) : content.values,
      objectsBefore: content.objectsBefore.map((object) => spreadDatabase(object, context)),
      objects: content.objects.map((object) => spreadDatabase(object, context)),
    });
    const result = { ...spread(addon), ...(addon.template && { template: spread(addon.template) }) };
    if (context.decisions.length > 0) result.decisions = [...(addon.decisions ?? []), ...context.decisions.slice(0, 1)];
    return context.warnings.size > 0 ? { ...result, warnings: [...context.warnings] } : result;
  });
}

/**
 * Returns whether to spread a pool or database over zones. For add-ons that `render` can write, only the stack file
 * decides, because that command reads no state.
 * @param stored whether the state has it spread over zones; undefined if the state does not have it
 */
function usesZones(stored: boolean | undefined, { config, deployed, addon }: Context): boolean {
  if (config.spreadDataOver) return config.spreadDataOver === "hosts";
  if (!deployed || addon.fromGit) return false;
  return stored ?? isByPulumi(addon.delivery);
}

function spreadCeph(planned: Values, context: Context): Values {
  const { facts, config, deployed, warnings } = context;
  const values: Values & CephValues = structuredClone(planned);
  const chart = deployed?.chartOf?.(ceph);
  // If the deployed chart's values are unknown, use the planned ones, so that no pool counts as new.
  const stored: CephValues | undefined = chart && (chart.values ?? planned);
  const own = (valueAt(config.addons, [ceph, "values"]) ?? {}) as CephValues;
  const nodes = [...new Set(osdNodes(facts, values))];
  // A new pool is only spread if all OSD nodes have a zone, because it would not use the OSDs of a node without one.
  const hasZones = nodes.every(zoneOf);
  const zones = new Set(nodes.flatMap((node) => zoneOf(node) ?? [])).size;
  const [storedPools, ownPools] = [poolsIn(stored), poolsIn(own)];
  for (const [name, pools] of poolsIn(values)) {
    if (ownPools.has(name)) continue;
    const copies = pools[0]?.replicated?.size ?? 1;
    const [before] = storedPools.get(name) ?? [];
    const had = before && before.failureDomain === "zone";
    const fits = hasZones && zones >= copies;
    const isSpread = usesZones(had, context) && (had || (fits && copies > 1));
    for (const pool of pools) {
      if (isSpread) pool.failureDomain = "zone";
      // Without `enableCrushUpdates`, Rook ignores another failure domain of an existing pool.
      if (config.spreadDataOver)
        Object.assign(pool, { failureDomain: isSpread ? "zone" : "host", enableCrushUpdates: true });
    }
    const need = `${copies} hosts with disks${hasZones ? "" : `, and the label ${zoneLabel} on bare-metal nodes`}`;
    if (isSpread && !fits) warnings.add(`the pool ${name} needs ${need}; add them, or set \`spreadDataOver: nodes\``);
    const hint = fits ? "set `spreadDataOver: hosts`, which moves its data" : `\`spreadDataOver: hosts\` needs ${need}`;
    if (!isSpread && copies > 1) warnOfSharedHosts(`the pool ${name}`, nodes, hint, context);
    if (!isSpread && copies > 1 && fits) context.decisions.push(...oneHostDecisions(name, copies, nodes, context));
  }
  const placement = { mon: { podAntiAffinity: apartByZone({ app: "rook-ceph-mon" }) } };
  const had = stored && stored.cephClusterSpec?.placement?.mon !== undefined;
  const isSpread = usesZones(had, context) && (had || zones > 1) && !own.cephClusterSpec?.placement;
  return isSpread ? mergeValues(values, { cephClusterSpec: { placement } }) : values;
}

/**
 * Reports a pool that can have all its replicas on one host, as a risk that the user must fix or accept in the stack
 * file. If each host has fewer nodes than the pool has replicas, losing a host can stop the pool, but loses no data, so
 * nothing is reported.
 */
function oneHostDecisions(pool: string, copies: number, nodes: NodePlan[], { config, deployed }: Context): Decision[] {
  const name = "replicas-on-one-host";
  if (!deployed || config.spreadDataOver || config.acceptRisks?.[name]) return [];
  const [host] =
    [...Map.groupBy(nodes, ({ vm }) => vm?.host)].find(([each, all]) => each && all.length >= copies) ?? [];
  if (!host) return [];
  return [
    {
      risk: `the Ceph pool ${pool} can have all its replicas on the host ${host}, whose loss would then lose data`,
      fix: { set: { spreadDataOver: "hosts" }, note: "Ceph then moves data, and the add-ons' databases restart" },
      accept: { set: { [`acceptRisks.${name}`]: true } },
    },
  ];
}

/** Returns the pools by the name of their block pool or file system. */
function poolsIn({ cephBlockPools, cephFileSystems }: CephValues = {}): Map<string, Pool[]> {
  return new Map([
    ...(cephBlockPools ?? []).map(({ name, spec }): [string, Pool[]] => [name, [spec]]),
    ...(cephFileSystems ?? []).map(({ name, spec }): [string, Pool[]] => [
      name,
      [spec?.metadataPool, ...(spec?.dataPools ?? [])],
    ]),
  ]);
}

function spreadDatabase(object: KubernetesObject, context: Context): KubernetesObject {
  if (!isDatabase(object)) return object;
  const { facts, deployed } = context;
  const { name, namespace } = object.metadata;
  const objects: Partial<KubernetesObject>[] = deployed?.resources.objects() ?? [];
  const stored = objects.find(
    (each) => isDatabase(each) && each.metadata?.name === name && each.metadata.namespace === namespace,
  );
  const had = stored && valueAt(stored, ["spec", "affinity", "additionalPodAntiAffinity"]) !== undefined;
  if (usesZones(had, context)) {
    const additionalPodAntiAffinity = apartByZone({ "cnpg.io/cluster": name, "cnpg.io/podRole": "instance" });
    return { ...object, spec: mergeValues(object.spec as Values, { affinity: { additionalPodAntiAffinity } }) };
  }
  if (Number(valueAt(object, ["spec", "instances"])) > 1) {
    const nodes = facts.nodes.filter((node) => acceptsPods(facts, node));
    warnOfSharedHosts(`the database ${name}`, nodes, "set `spreadDataOver: hosts`, which restarts it", context);
  }
  return object;
}

function isDatabase({ apiVersion, kind }: Partial<KubernetesObject>): boolean {
  return apiVersion === "postgresql.cnpg.io/v1" && kind === "Cluster";
}

/** Returns a preferred anti-affinity between zones, so pods still start if there are too few zones. */
function apartByZone(matchLabels: Record<string, string>): Values {
  const podAffinityTerm = { labelSelector: { matchLabels }, topologyKey: zoneLabel };
  return { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, podAffinityTerm }] };
}

function warnOfSharedHosts(subject: string, nodes: NodePlan[], hint: string, context: Context): void {
  const { config, deployed, facts, warnings } = context;
  if (!deployed || config.spreadDataOver === "nodes" || facts.hosts.length < 2) return;
  const shared = [...Map.groupBy(nodes, ({ vm }) => vm?.host)].flatMap(([host, guests]) =>
    host && guests.length > 1 ? `${host} (${guests.map(({ name }) => name).join(", ")})` : [],
  );
  if (shared.length === 0) return;
  warnings.add(
    `${subject} can have several copies on the host ${shared.join(" or ")}; ${hint}; \`spreadDataOver: nodes\` accepts the risk`,
  );
}

function zoneOf({ settings, vm }: NodePlan): string | undefined {
  return settings.labels?.[zoneLabel] ?? vm?.host;
}

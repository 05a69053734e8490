/**
 * Reduces the resource requests of a new Rook installation on small VMs. It also disables the CephFS driver if nothing
 * uses it. A running installation keeps the charts' defaults, because new requests would restart its daemons, and
 * because it might have file systems that the stack file does not list.
 */
import type { ClusterConfig } from "../../config/index.ts";
import { leavesOf } from "../../config/leaf-values.ts";
import { valueAt } from "../../config/schema-tree.ts";
import type { Deployed } from "../../model/facts.ts";
import { listAt } from "../../talos/config/patches/stack-patches.ts";
import type { AddonPlan, ClusterFacts, Values } from "../addon.ts";
import { osdNodes } from "../ceph-requests.ts";
import { mergeValues } from "../merge.ts";

/**
 * Memory below which a VM counts as small: with the charts' requests, an OSD and a monitor would leave almost nothing
 * for applications.
 */
const roomyMiB = 12_288;

/**
 * The request of an OSD is also its `osd_memory_target`, and 2 GiB is the least that Rook recommends.
 * Source: github.com/ceph/ceph: src/common/config.cc (`POD_MEMORY_REQUEST`); github.com/rook/rook, v1.19.10:
 * pkg/operator/ceph/cluster/osd/osd.go.
 */
const smallDaemons: Values = {
  osd: { requests: { cpu: "500m", memory: "2Gi" } },
  mon: { requests: { cpu: "250m" } },
  mgr: { requests: { cpu: "250m" } },
};

const withoutCephfs =
  "the CephFS driver is disabled to save memory; if Git, a chart or your program creates a CephFilesystem, " +
  "set addons.rook-ceph.values.csi.enableCephfsDriver to true";

export function withCephSizes(
  addons: readonly AddonPlan[],
  config: ClusterConfig,
  facts: ClusterFacts,
  deployed?: Deployed,
): readonly AddonPlan[] {
  const ceph = addons.find(({ name }) => name === "rook-ceph-cluster");
  if (!ceph || valueAt(ceph.values, ["cephClusterSpec", "external", "enable"])) return addons;
  const withDefault = (addon: AddonPlan, section: string, key: string, value: unknown): AddonPlan => {
    const stored = deployed?.chartOf?.(addon.name);
    const applies = stored
      ? isPartOf(value, valueAt(stored.values, [section, key]))
      : !config.adopt?.includes(addon.name);
    // An add-on that only Git manages is never reduced, because `render` reads no state and cannot tell whether it is
    // new.
    if (!applies || addon.fromGit) return addon;
    const add = <T extends { values: Values }>(content: T): T => ({
      ...content,
      values: mergeValues({ [section]: { [key]: value } }, content.values),
    });
    return { ...add(addon), ...(addon.template && { template: add(addon.template) }) };
  };
  const isSmall = osdNodes(facts, ceph.values).some(({ vm }) => vm && vm.memoryMiB < roomyMiB);
  // Reduced requests stay reduced. Otherwise, adding memory to the VMs would also double the CPU requests, which may
  // not fit.
  const running = valueAt(deployed?.chartOf?.(ceph.name)?.values, ["cephClusterSpec", "resources"]);
  const wasSmall = leavesOf(smallDaemons).some(({ path, leaf }) => valueAt(running, path) === leaf);
  return addons.map((addon) => {
    if (addon === ceph && (isSmall || wasSmall))
      return withDefault(addon, "cephClusterSpec", "resources", smallDaemons);
    if (addon.name !== "rook-ceph" || usesCephfs(addons, config)) return addon;
    const reduced = withDefault(addon, "csi", "enableCephfsDriver", false);
    if (reduced === addon || deployed?.chartOf?.(addon.name)) return reduced;
    if (!isSmall || valueAt(addon.values, ["csi", "enableCephfsDriver"]) !== undefined) return addon;
    return { ...reduced, warnings: [...(addon.warnings ?? []), withoutCephfs] };
  });
}

/**
 * Returns whether anything in the cluster uses CephFS. It searches text, because values, templates and inline manifests
 * contain objects in any form.
 */
function usesCephfs(addons: readonly AddonPlan[], { machine }: ClusterConfig): boolean {
  const texts = addons.flatMap(({ values, objectsBefore, objects, chart }) => [
    JSON.stringify([values, objectsBefore, objects]),
    ...Object.values(chart?.local?.files ?? {}).map((file) => Buffer.from(file, "base64").toString()),
  ]);
  return (
    addons.some(({ values }) => listAt(values, "cephFileSystems").length > 0) ||
    [...texts, JSON.stringify(machine)].some((text) => /\bCephFilesystem|\.cephfs\.csi\.ceph\.com/.test(text))
  );
}

/**
 * Returns whether the deployed values already have a reduced setting. For a map, only the keys are compared, because
 * the stack file can have overridden their values.
 */
function isPartOf(value: unknown, stored: unknown): boolean {
  if (typeof value !== "object") return value === stored;
  return leavesOf(value).every(({ path }) => valueAt(stored, path) !== undefined);
}

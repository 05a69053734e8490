/** Checks the node affinity of volumes against the machines that Cluster API deletes. Pure functions. */
import { type Finding, warnings } from "../../../model/findings.ts";
import { type ServingNode, strandedVolumes } from "../../../operations/guards/stranded-volumes.ts";
import type { Machine } from "../../../operations/managed/machines.ts";
import { canUse, describePlace, type RestrictedVolume } from "../../../operations/observed/storage/volume-affinity.ts";
import type { NodeVolumes } from "../../../operations/observed/storage/volume-copies.ts";

/** Without a surplus, all machines are replaced. */
type MachineDeletion = { machines: readonly Machine[]; surplus?: number };

/** A replacement only gets a warning, because the provider chooses the host of the new machine, and it can be the same. */
export function strandedByDeletions(
  { restricted, nodes }: Pick<NodeVolumes, "restricted" | "nodes">,
  deletions: readonly MachineDeletion[],
  trustedVolumeDrivers: readonly string[] | undefined,
): Finding[] {
  const nodesIn = ({ machines }: MachineDeletion): ServingNode[] =>
    nodes.filter(({ name }) => machines.some(({ node }) => node === name));
  const after = ({ affinity }: RestrictedVolume): ServingNode[] => {
    const matches = (node: ServingNode): number => Number(node.isReady && canUse(node, affinity));
    const deleted = deletions.flatMap((each) =>
      nodesIn(each)
        .sort((a, b) => matches(b) - matches(a))
        .slice(0, each.surplus ?? 0),
    );
    return nodes.filter((node) => !deleted.includes(node));
  };
  const fit = strandedVolumes(restricted, { before: nodes, after, trustedVolumeDrivers });
  const replaced = deletions.filter(({ surplus }) => surplus === undefined).flatMap(nodesIn);
  const atRisk = restricted.filter(({ affinity }) => {
    const open = nodes.filter((node) => node.taints.length === 0 || replaced.includes(node));
    const usable = open.filter((node) => canUse(node, affinity));
    return usable.length > 0 && usable.length < open.length && usable.every((node) => replaced.includes(node));
  });
  const risks = [...Map.groupBy(atRisk, ({ affinity }) => describePlace(affinity))].map(
    ([place, same]) =>
      `the pods of ${same.map(({ label }) => label).join(", ")} only start again if a new machine is ${place}, where their volumes are`,
  );
  return [...fit, ...warnings(...risks)];
}

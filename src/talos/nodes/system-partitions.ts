/**
 * From Talos 1.14 on, the folders of etcd, containerd, the kubelet and the logs can be partitions of their own. They then
 * keep their data when EPHEMERAL is wiped.
 * Source: github.com/siderolabs/talos, v1.14.1: internal/app/machined/pkg/controllers/block/internal/volumes/volumeconfig
 * (`GetPromotableSystemVolumesTransformer`).
 */
import { valueAt } from "../../config/schema-tree.ts";

type Documents = readonly Record<string, unknown>[];

export const movableVolumes: readonly string[] = ["ETCD", "CRI", "KUBELET", "LOG"];

/** Returns the labels of the volumes that a configuration moves out of EPHEMERAL. */
export function ownPartitions(documents: Documents): string[] {
  const isProvisioned = (document: Documents[number]) =>
    ["diskSelector", "grow", "minSize", "maxSize"].some((key) => valueAt(document, ["provisioning", key]) != null);
  return movableVolumes.filter((label) =>
    documents.some((each) => each.kind === "VolumeConfig" && each.name === label && isProvisioned(each)),
  );
}

/** Returns the label of the partition with the data of etcd. */
export function etcdPartition(documents: Documents): "ETCD" | "EPHEMERAL" {
  return ownPartitions(documents).includes("ETCD") ? "ETCD" : "EPHEMERAL";
}

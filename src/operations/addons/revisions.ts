/** Reads the newest revision of each Helm release in a cluster. */

import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { explained } from "../../model/message.ts";
import { decodeRecord, type HelmRecord, type RecordContent, readRecords } from "../clients/helm-storage.ts";
import { LiveCluster } from "../clients/live-cluster.ts";

/** One revision of a Helm release. Its values and its manifest can contain secrets. */
export interface Revision {
  number: number;
  status: string;
  created: string;
  /** False if `helm` or a controller has made the revision. */
  isByPulumi: boolean;
  /** Whether a HelmRelease of Flux has made the revision. */
  isByFlux: boolean;
  content: () => Pick<RecordContent, "config" | "manifest">;
}

/** Looks up the latest revision of a Helm release; undefined if it has no record. */
export type RevisionOf = (name: string, namespace: string) => Revision | undefined;

/** @throws Error with the output of kubectl */
export async function readRevisions(kubeconfig: KubeconfigText): Promise<RevisionOf> {
  const records = await explained(
    "cannot read the Helm releases",
    readRecords(LiveCluster.at(kubeconfig).kubectl, { except: ["superseded"], hasManagers: true }),
  );
  return (name, namespace) => {
    const record = records.find(({ metadata }) => metadata.labels.name === name && metadata.namespace === namespace);
    return record && revisionOf(record);
  };
}

function revisionOf(record: HelmRecord): Revision {
  const { labels, creationTimestamp, managedFields = [] } = record.metadata;
  return {
    number: Number(labels.version),
    status: labels.status,
    created: creationTimestamp,
    isByPulumi: managedFields.some(({ manager }) => manager.startsWith("pulumi")),
    isByFlux: managedFields.some(({ manager }) => manager === "helm-controller"),
    content: () => decodeRecord(record),
  };
}

/** Reads the newest revision of each Helm release in a cluster. */
import { gunzipSync } from "node:zlib";
import { listObjects, withKubectl } from "../clients/kubectl.ts";

/** Its values and its manifest can contain secrets. */
export interface Revision {
  number: number;
  status: string;
  created: string;
  /** False if `helm` or a controller has made the revision. */
  isByPulumi: boolean;
  /** Whether a HelmRelease of Flux has made the revision. */
  isByFlux: boolean;
  content: () => { config?: Record<string, unknown>; manifest?: string };
}

/** Returns undefined for a release without a record. */
export type RevisionOf = (name: string, namespace: string) => Revision | undefined;

interface HelmRecord {
  metadata: {
    namespace: string;
    creationTimestamp: string;
    labels: { name: string; status: string; version: string };
    managedFields?: { manager: string }[];
  };
  data: { release: string };
}

/** @throws Error with the output of kubectl */
export async function readRevisions(kubeconfig: string): Promise<RevisionOf> {
  const which = ["--all-namespaces", "--selector", "owner=helm,status!=superseded", "--show-managed-fields"];
  const records = await withKubectl(kubeconfig, "cannot read the Helm releases", (kubectl) =>
    listObjects<HelmRecord>(kubectl, "secrets", ...which),
  );
  records.sort((a, b) => Number(b.metadata.labels.version) - Number(a.metadata.labels.version));
  return (name, namespace) => {
    const record = records.find(({ metadata }) => metadata.labels.name === name && metadata.namespace === namespace);
    return record && revisionOf(record);
  };
}

function revisionOf({ metadata: { labels, creationTimestamp, managedFields = [] }, data }: HelmRecord): Revision {
  return {
    number: Number(labels.version),
    status: labels.status,
    created: creationTimestamp,
    isByPulumi: managedFields.some(({ manager }) => manager.startsWith("pulumi")),
    isByFlux: managedFields.some(({ manager }) => manager === "helm-controller"),
    content() {
      const zipped = Buffer.from(Buffer.from(data.release, "base64").toString("utf8"), "base64");
      return JSON.parse(gunzipSync(zipped).toString("utf8"));
    },
  };
}

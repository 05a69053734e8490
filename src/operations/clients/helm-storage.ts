/**
 * Reads Helm's release records: Secrets in the release's namespace, one per revision, with up to 1 MB each.
 * Source: github.com/helm/helm, version 3: pkg/storage/driver/secrets.go (the labels) and util.go (the encoding).
 */
import { gunzipSync, gzipSync } from "node:zlib";
import { type Kubectl, listObjects } from "./kubectl.ts";

export const recordPrefix = "sh.helm.release.v1.";

export interface HelmRecord {
  metadata: {
    name: string;
    namespace: string;
    resourceVersion: string;
    creationTimestamp: string;
    labels: Record<string, string> & { name: string; status: string; version: string };
    managedFields?: { manager: string }[];
  };
  data: { release: string };
}

/** A decoded record of a Helm release. Its values and its manifest can contain secrets. */
export interface RecordContent {
  info: Record<string, unknown>;
  chart: { metadata: { name?: string; version?: string }; files?: { name: string }[] | null };
  config?: Record<string, unknown>;
  manifest?: string;
}

interface RecordQuery {
  /** @default all releases of the cluster */
  release?: { name: string; namespace: string };
  /** Value of the label `owner`, or `any`. @default helm */
  owner?: string;
  /** Records with these statuses are not downloaded. @default none */
  except?: readonly ("deployed" | "superseded" | "uninstalled")[];
  /** Whether to read `managedFields`. @default false */
  hasManagers?: boolean;
}

export function selectorOf({ release, owner = "helm", except = [] }: RecordQuery): string {
  const labels = [owner === "any" ? "owner" : `owner=${owner}`, ...(release ? [`name=${release.name}`] : [])];
  return [...labels, ...except.map((status) => `status!=${status}`)].join(",");
}

/**
 * Returns records with one request, the newest revision first.
 * @throws Error with the output of kubectl
 */
export async function readRecords(kubectl: Kubectl, query: RecordQuery = {}): Promise<HelmRecord[]> {
  const where = query.release ? ["--namespace", query.release.namespace] : ["--all-namespaces"];
  const how = query.hasManagers ? ["--show-managed-fields"] : [];
  const found = await listObjects<HelmRecord>(kubectl, "secrets", ...where, "--selector", selectorOf(query), ...how);
  // Without a specific `owner`, the selector can also match Secrets that are not Helm's, so filter by name.
  const records = found.filter(({ metadata }) => query.owner !== "any" || metadata.name.startsWith(recordPrefix));
  return records.sort((a, b) => Number(b.metadata.labels.version) - Number(a.metadata.labels.version));
}

export async function deployedReleaseNames(kubectl: Kubectl): Promise<string[]> {
  return (await deployedRevisions(kubectl)).map(({ name }) => name);
}

/** Returns the status of each release whose last revision has failed or is in progress, by `<namespace>/<name>`. */
export async function unfinishedReleases(kubectl: Kubectl): Promise<Map<string, string>> {
  const records = await readRecords(kubectl, { except: ["deployed", "superseded", "uninstalled"] });
  // Drop revisions that a deployed one has followed, because a failed revision keeps its status.
  const deployed = records.length > 0 ? await deployedRevisions(kubectl) : [];
  const last = records.filter(
    ({ metadata: { namespace, labels } }) =>
      !deployed.some(
        (each) => each.namespace === namespace && each.name === labels.name && each.revision > Number(labels.version),
      ),
  );
  return new Map(
    last.reverse().map(({ metadata: { namespace, labels } }) => [`${namespace}/${labels.name}`, labels.status]),
  );
}

/** Lists the deployed revisions. It parses kubectl's table output, because JSON would download each whole record. */
async function deployedRevisions(kubectl: Kubectl): Promise<{ namespace: string; name: string; revision: number }[]> {
  const table = await kubectl("get", "secrets", "--all-namespaces", "--selector", "owner=helm,status=deployed");
  return [...table.matchAll(/(\S+) +sh\.helm\.release\.v1\.(\S+)\.v(\d+) /g)].map(
    ([, namespace = "", name = "", revision]) => ({ namespace, name, revision: Number(revision) }),
  );
}

/** @throws Error if the record is damaged */
export function decodeRecord({ metadata, data }: HelmRecord): RecordContent {
  try {
    const bytes = Buffer.from(Buffer.from(data.release, "base64").toString(), "base64");
    // Helm also accepts a record without compression.
    const isCompressed = bytes.toString("hex", 0, 3) === "1f8b08";
    return JSON.parse((isCompressed ? gunzipSync(bytes) : bytes).toString());
  } catch {
    // Don't pass on the parser's error, which would quote content that can be secret.
    throw new Error(`cannot decode Helm's record in the Secret ${metadata.namespace}/${metadata.name}`);
  }
}

export function encodeRecord(content: RecordContent): HelmRecord["data"] {
  return { release: btoa(gzipSync(JSON.stringify(content)).toString("base64")) };
}

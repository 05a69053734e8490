import { gunzipSync } from "node:zlib";
import type { KubernetesObject } from "../../facts/facts.ts";
import { listObjects, withKubectl } from "../clients/kubectl.ts";
import { objectsIn, type ParsedDocuments } from "./manifest.ts";

interface HelmRecord {
  metadata: { name: string; labels: { status: string; version: string } };
  data: { release: string };
}

/**
 * Returns the objects that Helm compares an upgrade with: those of the last deployed revision, or else of the newest one.
 * Source: github.com/helm/helm, v3.20.2: pkg/action/upgrade.go (`prepareUpgrade`).
 * @returns undefined if the release has no record
 * @throws Error with the output of kubectl
 */
export async function deployedManifest(
  kubeconfig: string,
  { name, namespace }: { name: string; namespace: string },
  parsed?: ParsedDocuments,
): Promise<KubernetesObject[] | undefined> {
  // Accept any value of the label `owner`. After an interrupted move to another delivery, it is not `helm` until the
  // upgrade begins.
  const selector = `owner,name=${name},status!=superseded,status!=uninstalled`;
  const found = await withKubectl(kubeconfig, `cannot read the Helm release ${namespace}/${name}`, (kubectl) =>
    listObjects<HelmRecord>(kubectl, "secrets", "--namespace", namespace, "--selector", selector),
  );
  const records = found.filter(({ metadata }) => metadata.name.startsWith("sh.helm.release.v1."));
  records.sort((a, b) => Number(b.metadata.labels.version) - Number(a.metadata.labels.version));
  const record = records.find(({ metadata }) => metadata.labels.status === "deployed") ?? records[0];
  if (!record) return undefined;
  const zipped = Buffer.from(Buffer.from(record.data.release, "base64").toString("utf8"), "base64");
  const { manifest = "" } = JSON.parse(gunzipSync(zipped).toString("utf8")) as { manifest?: string };
  return objectsIn(manifest, parsed);
}

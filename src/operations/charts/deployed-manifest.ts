import type { KubernetesObject } from "../../model/facts.ts";
import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { explained } from "../../model/message.ts";
import { decodeRecord, readRecords } from "../clients/helm-storage.ts";
import { LiveCluster } from "../clients/live-cluster.ts";
import { objectsIn, type ParsedDocuments } from "./manifest.ts";

/**
 * Returns the objects that Helm compares an upgrade with: those of the last deployed revision, or else of the newest one.
 * Source: github.com/helm/helm, v3.20.2: pkg/action/upgrade.go (`prepareUpgrade`).
 * @returns undefined if the release has no record
 * @throws Error with the output of kubectl
 */
export async function deployedManifest(
  kubeconfig: KubeconfigText,
  { name, namespace }: { name: string; namespace: string },
  parsed?: ParsedDocuments,
): Promise<KubernetesObject[] | undefined> {
  // Accept any value of the label `owner`. After an interrupted move of the add-on to another installer, such as Flux,
  // it is not `helm` until the upgrade begins.
  const { kubectl } = LiveCluster.at(kubeconfig);
  const records = await explained(
    `cannot read the Helm release ${namespace}/${name}`,
    readRecords(kubectl, { release: { name, namespace }, owner: "any", except: ["superseded", "uninstalled"] }),
  );
  const record = records.find(({ metadata }) => metadata.labels.status === "deployed") ?? records[0];
  return record && objectsIn(decodeRecord(record).manifest ?? "", parsed);
}

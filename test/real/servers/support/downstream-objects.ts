/** Does with the objects of a downstream cluster what Pulumi and Sveltos do. */
import assert from "node:assert/strict";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { parseAllDocuments } from "yaml";
import type { DownstreamPlan } from "../../../../components/downstream-clusters/cluster-plan.ts";
import { awaited } from "../../../../components/downstream-clusters/readiness.ts";
import type { KubernetesObject } from "../../../../model/facts.ts";
import { type Kubectl, watch } from "../../../../operations/clients/kubectl.ts";
import type { Servers } from "../servers.ts";

/** Returns the Secrets of a cluster, with placeholders for their secret values. */
export function credentialsOf({ secrets }: Pick<DownstreamPlan, "secrets">): KubernetesObject[] {
  return secrets.map(({ name, namespace, labels = {}, keys }) => ({
    ...{ apiVersion: "v1", kind: "Secret" },
    ...{ metadata: { name, namespace, labels }, stringData: keys },
  }));
}

/** Checks the conditions that Pulumi waits for. */
export async function assertReady(kubectl: Kubectl, object: KubernetesObject): Promise<void> {
  const { kind, metadata } = awaited(object);
  const conditions: string[] = JSON.parse(metadata.annotations?.["pulumi.com/waitFor"] ?? "[]");
  if (conditions.length === 0) return;
  const place = [kind, metadata.name, "--namespace", `${metadata.namespace}`];
  const generation = await kubectl("get", ...place, "--output", "jsonpath={.metadata.generation}");
  for (const condition of [`jsonpath={.status.observedGeneration}=${generation}`, ...conditions]) {
    if (await watch(kubectl, place, condition)) continue;
    assert.fail(`${condition}: ${await kubectl("get", ...place, "--output", "jsonpath={.status}")}`);
  }
}

/** Fills a template of Sveltos for a cluster. Helm has the same template language and functions. */
export function filledTemplate<T>(servers: Servers, configMap: KubernetesObject, cluster: KubernetesObject): T[] {
  const [text] = Object.values(configMap.data as object);
  mkdirSync(join(servers.folder, "filler/templates"), { recursive: true });
  servers.file("filler/Chart.yaml", "{ apiVersion: v2, name: filler, version: 1.0.0 }");
  servers.file("filler/templates/text.yaml", "{{ tpl .Values.text .Values }}");
  const values = JSON.stringify({ text, Cluster: cluster });
  const output = servers.run(["helm", "template", join(servers.folder, "filler"), "--values", "-"], {}, values);
  return parseAllDocuments(output).map((document) => document.toJS());
}

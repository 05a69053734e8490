/**
 * Spegel's login for the clusters of tenants that are not in the stack file. Their label selects the shared profile, but
 * the stack pushes no Secret into them. Their password is the UID of their `Cluster`, which is random, does not change, and
 * can only be read in the management cluster.
 * Source: github.com/projectsveltos/addon-controller: controllers/template_instantiation.go (`.Cluster` is the whole object).
 */
import { stringify } from "yaml";
import { type KubernetesObject, secretPlaceholder } from "../../../addons/addon.ts";
import type { ClusterSelector } from "../../../addons/sveltos-cluster.ts";
import { loginSecret } from "../../../catalogue/spegel.ts";
import { referenceTo, templateMap } from "../../gitops/delivery/sveltos.ts";
import { onlyDownstream } from "../plan/object-names.ts";
import type { DownstreamPlatform } from "./sveltos-downstream.ts";

const name = `downstream-${loginSecret}`;

/** @param objects of the shared profiles. @returns nothing unless their Spegel reads the login that Orrery generates */
export function tenantLogin(
  objects: readonly KubernetesObject[],
  clusters: readonly DownstreamPlatform[],
): KubernetesObject[] {
  const find = (wanted: string) => objects.find(({ metadata }) => metadata.name === wanted);
  const shared = find("downstream-spegel");
  const secret = clusters
    .flatMap(({ addons }) => addons.flatMap(({ secrets }) => secrets))
    .find((each) => each.name === loginSecret);
  if (!shared || !secret || !JSON.stringify(find("downstream-spegel-values")?.data ?? {}).includes(loginSecret))
    return [];

  const metadata = { name: secret.name, namespace: secret.namespace };
  const text = stringify({ apiVersion: "v1", kind: "Secret", metadata, stringData: secret.keys });
  const configMap = templateMap(name, "objects.yaml", text.replace(secretPlaceholder, "{{ .Cluster.metadata.uid }}"));
  // The chart does not depend on this profile, because Sveltos would then deploy it to the listed clusters too.
  const { helmCharts: _, ...spec } = shared.spec as { helmCharts: unknown; clusterSelector: ClusterSelector };
  const unlisted = { key: onlyDownstream.key, operator: "NotIn", values: clusters.map((each) => each.name).sort() };
  const clusterSelector = { ...spec.clusterSelector, matchExpressions: [onlyDownstream, unlisted] };
  return [
    configMap,
    {
      ...shared,
      metadata: { ...shared.metadata, name },
      spec: { ...spec, clusterSelector, policyRefs: [referenceTo(configMap)] },
    },
  ];
}

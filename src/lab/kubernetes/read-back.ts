/**
 * A refresh replaces the inputs of an object with the live values of the same fields.
 * Source: github.com/pulumi/pulumi-kubernetes, v4.32.0: provider/pkg/provider/provider.go (`Read`, `pruneLiveState`).
 */
import { isDeepStrictEqual } from "node:util";
import { isRecord, type Properties } from "../protocol/properties.ts";
import type { KubernetesObject } from "../talos/interface.ts";
import { type ClusterApi, encodedData, withoutSecrets } from "./api.ts";
import { dataOf, withKeys } from "./encryption-keys.ts";

export function liveInputs(api: ClusterApi, live: KubernetesObject, inputs: Properties): Properties {
  const found = live.kind === "Secret" ? { ...live, ...secretContent(api, live, inputs) } : live;
  // The provider ignores the namespace of a cluster-wide object when it compares them.
  const { namespace } = (inputs.metadata ?? {}) as { namespace?: string };
  return pruned(
    { ...found, apiVersion: inputs.apiVersion, metadata: { namespace, ...live.metadata } },
    inputs,
  ) as Properties;
}

function pruned(live: unknown, inputs: unknown): unknown {
  if (Array.isArray(live) && Array.isArray(inputs))
    return live.slice(0, inputs.length).map((each, index) => pruned(each, inputs[index]));
  if (!isRecord(live) || !isRecord(inputs)) return live;
  return Object.fromEntries(
    Object.keys(inputs).flatMap((key) => (key in live ? [[key, pruned(live[key], inputs[key])]] : [])),
  );
}

/** The lab only has digests of most values. Where one differs from that of the input, it stands in for the value. */
function secretContent(api: ClusterApi, live: KubernetesObject, inputs: Properties): Properties {
  const [applied, digests] = [encodedData(inputs), dataOf(withoutSecrets({ ...live, data: {}, ...inputs }))];
  const data = Object.entries(dataOf(withKeys(api.state, live))).map(([key, value]): [string, string] => {
    if (dataOf(live)[key] === digests[key]) return [key, String(applied[key])];
    return [key, value.startsWith("sha256:") ? btoa(value) : value];
  });
  const texts = data.map(([key, value]) => [key, Buffer.from(value, "base64").toString()]);
  return { data: Object.fromEntries(data), stringData: Object.fromEntries(texts) };
}

/**
 * Returns the entries of `metadata.managedFields` for the fields that another tool has changed. The lab does not track
 * who writes a field, so these are the differences that a refresh has found since the provider's last write.
 * @param earlier outputs before this refresh
 */
export function otherManagers(inputs: Properties, found: Properties, earlier: Properties): object[] {
  const encoded = (object: Properties): Properties =>
    object.kind === "Secret" ? { ...object, data: encodedData(object), stringData: undefined } : object;
  const { managedFields = [] } = (earlier.metadata ?? {}) as { managedFields?: object[] };
  const fieldsV1 = changedFields(encoded(inputs), encoded(found));
  return fieldsV1 ? [...managedFields, { manager: "kubectl-edit", operation: "Update", fieldsV1 }] : managedFields;
}

function changedFields(before: unknown, after: unknown): object | undefined {
  if (isDeepStrictEqual(before, after)) return undefined;
  if (!isRecord(before) || !isRecord(after)) return {};
  const entries = Object.keys(after).flatMap((key) => {
    const inner = changedFields(before[key], after[key]);
    return inner ? [[`f:${key}`, inner]] : [];
  });
  return entries.length > 0 ? Object.fromEntries(entries) : undefined;
}

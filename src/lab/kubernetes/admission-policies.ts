/** Admission policies. The lab has no CEL, so it only enforces the holds of restores, by their list of names. */
import type { KubernetesObject, Yaml } from "../talos/interface.ts";

/** Returns why the API server refuses to create an object; undefined if no policy does. */
export function policyRefusal(
  api: { all(resource: string): KubernetesObject[] },
  { apiVersion, kind, metadata, spec }: KubernetesObject,
): string | undefined {
  if (!["Pod", "Cluster", "PersistentVolumeClaim"].includes(kind)) return undefined;
  const names: string[] =
    kind === "Pod" ? (spec?.volumes ?? []).map((each: Yaml) => each.persistentVolumeClaim?.claimName) : [metadata.name];
  for (const binding of api.all("validatingadmissionpolicybindings")) {
    const { policyName } = binding.spec;
    const policy = api.all("validatingadmissionpolicies").find((each) => each.metadata.name === policyName)?.spec;
    const held = policy?.variables?.find(({ name }: Yaml) => name === "held");
    if (!held) continue;
    const { namespaceSelector, objectSelector, resourceRules } = policy.matchConstraints;
    const isRefused =
      resourceRules[0].apiGroups.includes(apiVersion.split("/").at(-2) ?? "") &&
      resourceRules[0].resources.includes(`${kind.toLowerCase()}s`) &&
      namespaceSelector.matchLabels["kubernetes.io/metadata.name"] === metadata.namespace &&
      metadata.labels?.[objectSelector.matchExpressions[0].key] === undefined &&
      names.some((name) => JSON.parse(held.expression).includes(name));
    if (!isRefused) continue;
    return (
      `${kind.toLowerCase()}s "${metadata.name}" is forbidden: ValidatingAdmissionPolicy '${policyName}' ` +
      `with binding '${binding.metadata.name}' denied request: ${policy.validations[0].message}`
    );
  }
  return undefined;
}

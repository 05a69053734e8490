/**
 * Checks the fixed addresses of the gateways of envoy-gateway: the one in its settings, and those in its manifests.
 * Source: github.com/envoyproxy/gateway, v1.9.1: internal/infrastructure/kubernetes/proxy/resource_provider.go (`Service`).
 */
import { describe, type Problem, problemIf } from "../config/problems.ts";
import { valueAt } from "../config/schema-tree.ts";
import { ipAddress } from "../config/values.ts";
import { canonicalAddress, familyOf } from "../model/ranges.ts";
import { addressAnnotation, addressesIn } from "../operations/references/addresses.ts";
import type { ClusterFacts, KubernetesObject } from "./addon.ts";
import { familyNames, rangesOfFamily, unassignableProblems } from "./fixed-addresses.ts";

/** Settings of the enabled add-ons, by name. */
type Others = Readonly<Record<string, unknown>>;

const path = "gateway.address";

/** Settings of add-ons that request an address. */
const addressSettings = [
  ["envoy-gateway", "gateway", "address"],
  ["powerdns", "address"],
  ["tinkerbell", "address"],
  ["tinkerbell", "artifactsAddress"],
];

/** Checks `gateway.address`. */
export function addressProblems(facts: ClusterFacts, addresses: readonly string[], others: Others = {}): Problem[] {
  return addresses.flatMap((value) => problemsOf(facts, path, value, { ...others, "envoy-gateway": undefined }));
}

function problemsOf(facts: ClusterFacts, at: string, value: string, others: Others): Problem[] {
  const family = familyOf(value);
  if (!facts.addresses.podSubnets.some((cidr) => familyOf(cidr) === family)) {
    return [{ path: at, value, message: `is an ${familyNames[family]} address, which the cluster's pods do not have` }];
  }
  const [owner] =
    addressSettings.find((keys) =>
      [valueAt(others, keys) ?? []].flat().some((each) => canonicalAddress(String(each)) === canonicalAddress(value)),
    ) ?? [];
  return [
    ...unassignableProblems(facts, at, value),
    ...problemIf(owner, { path: at, value, message: `is already the address of the add-on ${owner}` }),
  ];
}

/** Warns about settings of the add-on's own gateway with which it does not get the addresses that the user expects. */
export function addressWarnings(
  facts: ClusterFacts,
  { address = [], annotations }: { address?: string | string[] | undefined; annotations: Record<string, string> },
  others: Others = {},
): string[] {
  const addresses = [address].flat();
  const warnings = missingFamilyWarnings(facts, path, addresses);
  if (addressesIn(annotations).length > 0)
    warnings.push(`${addressAnnotation} has no effect in gateway.annotations; move the address to ${path}`);
  if (addresses.length > 0 && !others.cilium)
    warnings.push(`${path} only has an effect if Cilium assigns the cluster's load-balancer addresses`);
  return warnings;
}

function missingFamilyWarnings(facts: ClusterFacts, subject: string, addresses: readonly string[]): string[] {
  if (addresses.length === 0) return [];
  return facts.addresses.podSubnets.map(familyOf).flatMap((family) => {
    const ranges = rangesOfFamily(facts, family);
    if (ranges.length === 0 || addresses.some((each) => familyOf(each) === family)) return [];
    return `${subject} has no ${familyNames[family]} address, so the gateway gets none; to serve both families, add one from ${ranges.join(" or ")}`;
  });
}

/**
 * Warns about Gateways in the add-on's manifests. These are never errors, because the user can have further address
 * pools in Cilium.
 */
export function furtherGatewayWarnings(
  facts: ClusterFacts,
  gateways: readonly KubernetesObject[],
  others: Others = {},
): string[] {
  if (!others.cilium) return [];
  const key = `${addressAnnotation} in spec.infrastructure.annotations`;
  return gateways.flatMap(({ metadata, spec }) => {
    const subject = `the Gateway ${metadata.name}`;
    const annotations = valueAt(spec, ["infrastructure", "annotations"]) as Record<string, string> | undefined;
    const addresses = addressesIn(annotations);
    if (addresses.length === 0) {
      const isMisplaced = valueAt(spec, ["addresses"]) || addressesIn(metadata.annotations).length > 0;
      return isMisplaced ? [`${subject} only gets a fixed load-balancer address from ${key}`] : [];
    }
    const problems = addresses.flatMap((value): Problem[] =>
      ipAddress.safeParse(value).success
        ? problemsOf(facts, subject, value, others)
        : [{ path: subject, value, message: "is not an IP address" }],
    );
    return problems.length > 0 ? problems.map(describe) : missingFamilyWarnings(facts, subject, addresses);
  });
}

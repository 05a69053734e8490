/**
 * Detects the Services that lose their address when an IP pool of Cilium changes. Cilium takes an address away as soon
 * as no pool has it. The Service then gets another one, or none if it has requested that address. Pure functions.
 * Source: github.com/cilium/cilium, v1.20.5: operator/pkg/lbipam/lbipam.go (`handlePoolModified`, `findRangeOfIP`,
 * `stripOrImportIngresses`, `isResponsibleForSVC`).
 */
import { isIP } from "node:net";
import { isDeepStrictEqual } from "node:util";
import { valueAt } from "../../config/schema-tree.ts";
import type { KubernetesObject } from "../../model/facts.ts";
import { contains, parseRange, type Range } from "../../model/ranges.ts";
import { selects } from "../clients/label-selector.ts";
import type { Selector, ServiceObject } from "../clients/objects.ts";
import type { Rule } from "./rule.ts";

interface PoolSpec {
  blocks?: { cidr?: string; start?: string; stop?: string }[];
  allowFirstLastIPs?: string;
  serviceSelector?: Selector;
  disabled?: boolean;
}

/** Annotation with which a Service requests addresses, separated by commas. It then gets no others. */
export const addressAnnotation = "lbipam.cilium.io/ips";

export const poolRule: Rule = {
  group: "cilium.io",
  loses: "address",
  remedy: `give each Service an address that stays, with the annotation ${addressAnnotation} or with gateway.address; loadBalancerRanges can list the old and the new range while you move them`,
  typesFor: () => ["services"],
  narrows: (before, after) =>
    !isDeepStrictEqual(
      specOf(before).serviceSelector,
      specOf(after).serviceSelector ?? specOf(before).serviceSelector,
    ) || rangesOf(before).some((old) => !rangesOf(after).some((range) => contains(range, old))),
  lossOf(service, pool, { providers }) {
    // A disabled pool keeps the addresses that it has assigned, but can't take over addresses from another pool.
    const open = providers.filter((each) => !specOf(each).disabled || each.metadata.name === pool.metadata.name);
    const lost = addressesOf(service).filter(
      (address) => offers(pool, service, address) && !open.some((each) => offers(each, service, address)),
    );
    return lost.length > 0 ? { detail: lost.join(", ") } : undefined;
  },
};

export function isLoadBalancer({ kind, spec }: KubernetesObject): boolean {
  return kind === "Service" && valueAt(spec, ["type"]) === "LoadBalancer";
}

/** Returns the entries of {@link addressAnnotation}, or of its older name. They can be invalid. */
export function addressesIn(annotations: Readonly<Record<string, unknown>> = {}): string[] {
  return String(annotations[addressAnnotation] || annotations["io.cilium/lb-ipam-ips"] || "").match(/[^,\s]+/g) ?? [];
}

/** Returns the addresses that a Service asks Cilium for; none if any will do. */
export function requestedAddresses({ metadata, spec }: KubernetesObject): string[] {
  const all = [String(valueAt(spec, ["loadBalancerIP"])).trim(), ...addressesIn(metadata.annotations)];
  return [...new Set(all.filter((each) => isIP(each)))];
}

function addressesOf(service: KubernetesObject): string[] {
  const className = String(valueAt(service.spec, ["loadBalancerClass"]) ?? "io.cilium/");
  if (!isLoadBalancer(service) || !className.startsWith("io.cilium/")) return [];
  const requested = requestedAddresses(service);
  const { ingress = [] } = (service as ServiceObject).status?.loadBalancer ?? {};
  return requested.length > 0 ? requested : ingress.flatMap(({ ip = "" }) => (isIP(ip) ? ip : []));
}

/** Returns whether a Cilium selector matches a Service. Cilium also treats its name and namespace as labels. */
export function selectsService(selector: Selector, { metadata }: KubernetesObject): boolean {
  return selects(selector, {
    ...metadata.labels,
    "io.kubernetes.service.name": metadata.name,
    "io.kubernetes.service.namespace": metadata.namespace ?? "",
  });
}

function offers(pool: KubernetesObject, service: KubernetesObject, address: string): boolean {
  const isSelected = selectsService(specOf(pool).serviceSelector ?? {}, service);
  return isSelected && rangesOf(pool).some((range) => contains(range, parseRange(address)));
}

function rangesOf(pool: KubernetesObject): Range[] {
  const { blocks = [], allowFirstLastIPs } = specOf(pool);
  return blocks.flatMap(({ cidr, start = "", stop = start }) => {
    const range = parsed(cidr ?? (start === stop ? start : `${start}-${stop}`));
    if (!range) return [];
    const hasReservedEnds = cidr !== undefined && allowFirstLastIPs === "No" && range.last - range.first > 1n;
    return hasReservedEnds ? { ...range, first: range.first + 1n, last: range.last - 1n } : range;
  });
}

/** Returns undefined for an invalid block, which the API server accepts, but from which Cilium assigns no address. */
function parsed(text: string): Range | undefined {
  try {
    return parseRange(text);
  } catch {
    return undefined;
  }
}

function specOf({ spec }: KubernetesObject): PoolSpec {
  return spec ?? {};
}

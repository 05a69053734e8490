/**
 * Reads the conditions of the Gateway API, which has none called `Ready`. Pure functions.
 * Source: github.com/envoyproxy/gateway, v1.9.0: internal/gatewayapi (status/gateway.go, route.go, validate.go).
 */
import { valueAt } from "../../../config/schema-tree.ts";
import type { ObjectCondition } from "../../clients/objects.ts";
import { conditionOf, failed, pending, type Unready, unread, wordsOf } from "./conditions.ts";
import type { SeenObject } from "./types.ts";

/** A part of a status that has conditions: the object itself, a listener, or the entry for one parent. */
interface Part {
  name?: string;
  conditions?: (ObjectCondition & { observedGeneration?: number })[];
}

/**
 * Conditions that must be true, the most specific one first. `BackendsAvailable` is left out, because an application
 * can be stopped on purpose.
 */
const required = ["ResolvedRefs", "Accepted", "Programmed"];

/** Reasons that count as pending: they are normal while proxies start, or cert-manager issues a certificate. */
const waiting = /^(Pending|\w*InProgress|NoResources|NoReadyListeners|InvalidCertificateRef: .*does not exist)/;

/** Returns why a Gateway or a GatewayClass is not ready. */
export function ofGateway(object: SeenObject): Unready | undefined {
  const own: Part = object.status ?? {};
  const isRead = conditionOf(object, object.kind === "Gateway" ? "Programmed" : "Accepted") && isCurrent(own, object);
  return worstOf([own, ...partsOf(object, "listeners")], object) ?? (isRead ? undefined : unread(object));
}

export function ofRoute(route: SeenObject): Unready | undefined {
  const parents = partsOf(route, "parents");
  if (parents.some((part) => isCurrent(part, route))) return worstOf(parents, route);
  // Only expect a status if a parent is a Gateway. A mesh need not report on a route whose parent is a Service.
  const references = (valueAt(route, ["spec", "parentRefs"]) ?? []) as { kind?: string }[];
  return references.some(({ kind = "Gateway" }) => kind === "Gateway")
    ? pending("no Gateway has accepted it", route.status ? undefined : route.metadata.creationTimestamp)
    : undefined;
}

/** Returns why a Gateway API policy is not ready. It has no status while it applies to nothing. */
export function ofPolicy(policy: SeenObject): Unready | undefined {
  return worstOf(partsOf(policy, "ancestors"), policy);
}

function partsOf({ status }: SeenObject, field: string): Part[] {
  return (valueAt(status, [field]) ?? []) as Part[];
}

/** Returns whether a part is about the current generation. A former parent's entry can stay, with an old generation. */
function isCurrent({ conditions = [] }: Part, { metadata }: SeenObject): boolean {
  return conditions.some(({ observedGeneration }) => !(Number(observedGeneration) < Number(metadata.generation)));
}

function worstOf(parts: readonly Part[], object: SeenObject): Unready | undefined {
  const problems = parts.flatMap(({ name, conditions = [] }) => {
    const current = conditions.filter((each) => isCurrent({ conditions: [each] }, object));
    const [unmet] = required.flatMap((type) => current.filter((each) => each.type === type && each.status !== "True"));
    if (!unmet) return [];
    const words = wordsOf(unmet);
    const reason = name ? `listener ${name}: ${words}` : words;
    if (unmet.status === "False" && !waiting.test(words)) return failed(reason);
    // The CRDs' default status has the time 1970-01-01, so use the object's creation time in that case.
    const since = unmet.lastTransitionTime;
    return pending(reason, since?.startsWith("1970-") ? object.metadata.creationTimestamp : since);
  });
  return problems.find(({ state }) => state === "failed") ?? problems[0];
}

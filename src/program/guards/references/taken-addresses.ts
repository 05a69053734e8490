/**
 * Finds fixed addresses that another Service already has. Cilium leaves the address with that Service, and takes the
 * previous one away from the Service that asks for it. Pure functions.
 * Source: github.com/cilium/cilium, v1.20.5: operator/pkg/lbipam/lbipam.go (`stripInvalidAllocations`,
 * `satisfySpecificIPRequests`).
 */

import { isIP } from "node:net";
import type { KubernetesObject } from "../../../model/facts.ts";
import type { Finding } from "../../../model/findings.ts";
import type { Observation } from "../../../model/observation.ts";
import { canonicalAddress } from "../../../model/ranges.ts";
import type { ServiceObject } from "../../../operations/clients/objects.ts";
import { idOfObject, placeOf } from "../../../operations/observed/gitops-objects.ts";
import { isLoadBalancer, requestedAddresses } from "../../../operations/references/addresses.ts";
import { gatewayOf, serviceAnnotationsOf } from "../../../operations/references/gateway-services.ts";
import type { Live } from "../../../operations/references/read.ts";
import { gatewayGroup } from "../../../operations/references/routes.ts";
import type { Delivered, PlatformChange } from "./deliveries.ts";
import { fates, type User } from "./users.ts";

/** An address that a Gateway or a Service of an add-on asks for. */
interface AddressRequest {
  addon: string;
  object: KubernetesObject;
  address: string;
  isShared: boolean;
}

/** Returns the requests that a change adds. */
export function newRequests({ before, after }: PlatformChange): AddressRequest[] {
  if (before.length === 0 || !after.some(({ name }) => name === "cilium")) return [];
  const keyOf = ({ object, address }: AddressRequest): string => `${idOfObject(object)} ${address}`;
  const known = new Set(before.flatMap(requestsOf).map(keyOf));
  // Skip add-ons that only Git manages, because the state does not show which addresses they requested before.
  const isUnknown = (addon: string): boolean =>
    before.some(({ name, values, objects }) => name === addon && values === undefined && objects.length === 0);
  return after.flatMap(requestsOf).filter((each) => !known.has(keyOf(each)) && !isUnknown(each.addon));
}

function requestsOf({ name, objects }: Delivered): AddressRequest[] {
  const byId = new Map(objects.map((object) => [idOfObject(object), object]));
  return objects.flatMap((object) => {
    const isGateway = object.kind === "Gateway" && object.apiVersion.startsWith(gatewayGroup);
    if (!isGateway && !isLoadBalancer(object)) return [];
    const annotations = isGateway ? serviceAnnotationsOf(object, byId) : object.metadata.annotations;
    const service = { ...object, metadata: { ...object.metadata, annotations } };
    const isShared = Object.keys(annotations ?? {}).some((key) => key.endsWith("sharing-key"));
    return requestedAddresses(service).map((each) => ({
      addon: name,
      object,
      address: canonicalAddress(each),
      isShared,
    }));
  });
}

/** Returns the other Services that have the address, and keep it after the change. */
export function holdersOf({ object, address, isShared }: AddressRequest, change: PlatformChange, live: Live): User[] {
  if (isShared) return [];
  const isAddress = (other = ""): boolean => isIP(other) !== 0 && canonicalAddress(other) === address;
  const fateOf = fates(change, live);
  return (live.get("services") ?? []).flatMap((service) => {
    const { ingress = [] } = (service as ServiceObject).status?.loadBalancer ?? {};
    const isOwn = [idOfObject(service), gatewayOf(service)].includes(idOfObject(object));
    const fate = !isOwn && ingress.some(({ ip }) => isAddress(ip)) && fateOf(service);
    if (!fate || !isLoadBalancer(fate.object)) return [];
    const requested = requestedAddresses(fate.object);
    return requested.length === 0 || requested.some(isAddress) ? fate : [];
  });
}

/**
 * Refuses an address that another Service has. If the cluster doesn't answer, it only warns, because this run may be
 * the repair.
 */
export function judgeRequest(
  { addon, object, address }: AddressRequest,
  holders: Observation<User[]>,
  cluster: string | undefined,
): Finding[] {
  const subject = `the ${object.kind} ${placeOf(object)} of add-on ${addon}${cluster ? ` in downstream cluster ${cluster}` : ""}`;
  if (!holders.isKnown)
    return [{ kind: "warning", text: `cannot check whether ${address} is free for ${subject}: ${holders.reason}` }];
  return holders.value.map((holder) => {
    const problem = `${subject} would have no address, because the Service ${placeOf(holder.object)} has ${address}`;
    return holder.mayChange
      ? { kind: "warning", text: `${problem}, unless your other edits free it` }
      : { kind: "refusal", text: `${problem}; choose a free address, or first give that Service another one` };
  });
}

/** Finds Services without an address and routes without a parent, for `status`. */
import type { KubernetesObject } from "../../model/facts.ts";
import { joinTruncated } from "../../model/truncate-list.ts";
import type { Kubectl } from "../clients/kubectl.ts";
import type { ServiceObject } from "../clients/objects.ts";
import { idOfObject, placeOf } from "../observed/gitops-objects.ts";
import { isLoadBalancer, requestedAddresses } from "./addresses.ts";
import { readTypes } from "./read.ts";
import { attachmentsOf, gatewayGroup, isGatewayReference, parentsOf, referencesTo, routeTypes } from "./routes.ts";

const shown = 10;

/**
 * Returns the warnings about a cluster's Services and routes.
 * @param ofAddons objects to skip, because `status` already shows their problems under their add-on
 * @throws Error if the cluster does not answer
 */
export async function readStranded(kubectl: Kubectl, ofAddons: readonly KubernetesObject[]): Promise<string[]> {
  const found = await readTypes(kubectl, ["services", `gateways.${gatewayGroup}`, ...routeTypes]);
  return strandedWarnings([...found.values()].flat(), ofAddons);
}

export function strandedWarnings(live: readonly KubernetesObject[], ofAddons: readonly KubernetesObject[]): string[] {
  const ofKind = (wanted: string): KubernetesObject[] => live.filter(({ kind }) => kind === wanted);
  const [gateways, namespaces] = [ofKind("Gateway"), ofKind("Namespace")];
  const ignored = new Set(ofAddons.map(idOfObject));
  const objects = live.filter((object) => !ignored.has(idOfObject(object)));

  const services = objects
    .filter((each) => isLoadBalancer(each) && !(each as ServiceObject).status?.loadBalancer?.ingress?.length)
    .map((service) => {
      const requested = requestedAddresses(service).join(", ");
      return `Service ${placeOf(service)}${requested && ` (requests ${requested})`}`;
    });
  const routes = objects
    .filter((each) => each.kind.endsWith("Route") && isOrphan(each, gateways, namespaces))
    .map((route) => `${route.kind} ${placeOf(route)} (${orphanReason(route, gateways)})`);

  const warning = (problem: string, names: string[], next: string): string[] =>
    names.length > 0 ? [`${problem}: ${joinTruncated(names.sort(), shown)}; ${next}`] : [];
  return [
    ...warning(
      "no load balancer address",
      services,
      "check that the load balancer ranges have a free address that fits",
    ),
    ...warning("no parent", routes, "check parentRefs and hostnames against the Gateway's listeners"),
  ];
}

/**
 * Returns whether no Gateway accepts a route. Routes with other parents, such as a mesh's Service or a ListenerSet, are
 * skipped.
 */
function isOrphan(route: KubernetesObject, gateways: KubernetesObject[], namespaces: KubernetesObject[]): boolean {
  const parents = parentsOf(route);
  const isAttached = gateways.some((gateway) => attachmentsOf(route, gateway, namespaces).length > 0);
  return parents.length > 0 && parents.every(isGatewayReference) && !isAttached;
}

function orphanReason(route: KubernetesObject, gateways: KubernetesObject[]): string {
  const existing = gateways.find((gateway) => referencesTo(route, gateway).length > 0);
  if (existing) return `no listener of the Gateway ${placeOf(existing)} accepts it`;
  const { name, namespace = route.metadata.namespace } = parentsOf(route)[0] ?? {};
  return `the Gateway ${namespace}/${name} does not exist`;
}

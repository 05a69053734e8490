/** Runs the guard of used objects on the state that a plan leaves, with given live objects. */

import assert from "node:assert/strict";
import { archivePath } from "../../../../../src/addons/charts/archive.ts";
import { objectResourceName } from "../../../../../src/addons/delivery/object-names.ts";
import { clusterObjects, sharedObjects } from "../../../../../src/features/downstream/resources/cluster-plan.ts";
import { groupOf } from "../../../../../src/model/facts.ts";
import { conclude, textsOf } from "../../../../../src/model/findings.ts";
import { types } from "../../../../../src/model/resource-types.ts";
import { StoredResources } from "../../../../../src/model/stored-resources.ts";
import { urnOf } from "../../../../../src/model/urn.ts";
import { checkUsedObjects } from "../../../../../src/program/guards/references/used-objects.ts";
import type { ClusterPlan } from "../../../../../src/program/plan/plan.ts";
import { deployedAddons } from "../../../../../src/program/read/deployed-addons.ts";
import { externalNetwork } from "../../../../support/site.ts";
import { check } from "../../plan/images/site.ts";

export function planOf(
  addons: object = {},
  range = "192.168.7.200-192.168.7.220",
  others: object = {},
  release?: Record<string, unknown>,
): ClusterPlan {
  const network = { ...externalNetwork, loadBalancerRanges: [range] };
  const { plan, problems } = check({ domain: "x.example.net", addons, network, ...others }, release);
  assert.deepEqual(problems, []);
  return plan;
}

export function object(
  type: string,
  place: string,
  spec: object = {},
  { status, ...metadata } = { status: undefined },
) {
  const [name, namespace] = place.split("/").reverse();
  const at = type.lastIndexOf("/");
  return {
    apiVersion: type.slice(0, at),
    kind: type.slice(at + 1),
    metadata: { name, namespace, ...metadata },
    spec,
    status,
  };
}

export function service(place: string, ip: string, metadata: object = {}, spec: object = {}) {
  const status = { loadBalancer: { ingress: [{ ip }] } };
  return object("v1/Service", place, { type: "LoadBalancer", ...spec }, { ...metadata, status });
}

export function route(parent: object = {}, hostnames = ["shop.x.example.net"], metadata: object = {}) {
  const parentRefs = [parent].flat().map((each) => ({ name: "public", namespace: "envoy-gateway-system", ...each }));
  return object("gateway.networking.k8s.io/v1/HTTPRoute", "shop/web", { parentRefs, hostnames }, metadata);
}

export function stateOf({ facts, addons, downstream }: ClusterPlan, others: object[] = []) {
  const resource = (component: string, type: string, name: string, outputs: object) => ({
    ...{ type, name, outputs },
    urn: urnOf({ project: "orrery", stack: facts.name }, [component, type], name),
  });
  const custom = "kubernetes:example.net/v1:Object";
  const ofDownstream = downstream ? [...downstream.clusters.flatMap(clusterObjects), ...sharedObjects(downstream)] : [];
  const resources = StoredResources.of([
    ...addons.flatMap((addon) => {
      const { name, version, values, chart, namespace, objects } = addon;
      const release = { name, version, chart: chart && archivePath(chart), namespace: namespace.name, values };
      return [
        ...(chart ? [resource(types.platformAddons, types.helmRelease, `${facts.name}-${name}`, release)] : []),
        ...objects.map((each) =>
          resource(types.platformAddons, custom, objectResourceName(facts.name, addon, each), each),
        ),
      ];
    }),
    ...ofDownstream.map((each, index) => resource(types.downstreamClusters, custom, `object-${index}`, each)),
    ...others.map((each, index) => resource("my:index:Shop", custom, `own-${index}`, each)),
  ]);
  return { ...deployedAddons(resources, {}), isBootstrapped: true, resources };
}

/** Like kubectl, accepts the singular and the plural of a kind. */
export function listing(objects: readonly object[], wanted: readonly string[]) {
  const namesOf = ({ apiVersion, kind }) => {
    const singular = kind.toLowerCase();
    const plural = singular.replace(/y$/, (y) => (singular === "gateway" ? y : "ie")).replace(/s$/, "se");
    return [singular, `${plural}s`].map((name) => [name, groupOf(apiVersion)].filter(Boolean).join("."));
  };
  return new Map(wanted.map((type) => [type, objects.filter((each) => namesOf(each).includes(type))]));
}

/** @param users an error for a cluster that does not answer */
export async function judge(before: ClusterPlan, after: ClusterPlan, users: object[] | Error, options: object = {}) {
  const { state = stateOf(before), provided = before.addons.flatMap(({ objects }) => objects), ...rest } = options;
  const asked = [];
  const read = async (wanted: string[], cluster?: string) => {
    asked.push(cluster ?? "own");
    if (users instanceof Error) throw users;
    return listing([...provided, ...users], wanted);
  };
  const findings = await checkUsedObjects(after, state, { read, readChart: async () => [], ...rest });
  const [{ verdict } = { verdict: { kind: "allowed" } }] = conclude("used-objects", findings, rest.isPreview ?? false);
  const warnings = textsOf(findings, "warning");
  return { verdict, refusal: verdict.kind === "refused" ? verdict.text : "", warnings, asked };
}

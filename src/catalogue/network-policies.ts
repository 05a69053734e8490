import { z } from "zod";
import { type ClusterFacts, defineAddon, type KubernetesObject, type Platform } from "../addons/addon.ts";
import { valueAt } from "../config/schema-tree.ts";
import { listAt } from "../talos/config/patches/stack-patches.ts";

const settings = z.strictObject({
  /** Direction of traffic that is denied unless a policy allows it. @default both */
  deny: z
    .array(z.enum(["ingress", "egress"]))
    .min(1)
    .default(["ingress", "egress"]),
  /** Namespaces to exclude, in addition to those of the catalogue's add-ons. @default none */
  exempt: z.array(z.string().min(1)).default([]),
  /** Namespaces to exclude whose pods may also connect to all pods, such as an ingress controller's. @default none */
  trusted: z.array(z.string().min(1)).optional(),
  /** Allows traffic from all nodes, which includes the outside requests that they forward for a Service. @default false: a pod only accepts its own node */
  allowAllNodes: z.boolean().optional(),
  /**
   * Allows traffic from control plane nodes: the API server's calls to your webhooks, but also the outside requests that
   * these nodes forward. If Cilium runs in tunnel mode, check that the calls arrive. @default false
   */
  allowControlPlanes: z.boolean().optional(),
});

const namespaceLabel = "k8s:io.kubernetes.pod.namespace";

export default defineAddon({
  description: "denies traffic of pods outside the platform's namespaces, unless a policy allows it",
  tested: "pods",
  sources: [
    "https://github.com/cilium/cilium, v1.18.4: Documentation/security/policy/language.rst, Documentation/network/kubernetes/policy.rst: CiliumClusterwideNetworkPolicy, enableDefaultDeny, entities",
    "https://github.com/cilium/cilium, Documentation/network/servicemesh/default-deny-ingress-policy.rst: gateways",
    "https://github.com/cilium/cilium/issues/14912: only the main addresses of nodes have their identity",
    "https://istio.io/latest/docs/ambient/install/platform-prerequisites/#cilium: probes of pods in the mesh",
  ],
  // The policies are cluster-scoped; Argo CD, Flux and Sveltos still need a namespace.
  namespace: { name: "kube-system" },
  namespaceReason: "its objects have no namespace",
  settings,
  objects: ({ addresses }, chosen, platform) => [
    defaultDeny(addresses, chosen, platform),
    ...(platform?.settings["istio-cni"] ? [meshProbes] : []),
  ],
  needs: () => [{ capability: "crd:cilium.io" }],
  after: [],
  workloads: () => [],
});

type Objects = readonly Partial<KubernetesObject>[];

function policyIn(objects: Objects) {
  return objects.find(
    ({ kind, metadata }) => kind === "CiliumClusterwideNetworkPolicy" && metadata?.name === "default-deny",
  );
}

/** Returns the namespaces that are exempt from the default-deny policy; undefined if the objects lack that policy. */
export function exemptNamespaces(objects: Objects): string[] | undefined {
  const [{ key, operator, values } = {}] = listAt(policyIn(objects) ?? {}, "spec.endpointSelector.matchExpressions");
  return key === namespaceLabel && operator === "NotIn" ? (values as string[]) : undefined;
}

const trustedPath = ["spec", "ingress", 1, "fromEndpoints", 0, "matchExpressions", 0, "values"];

/** Returns the namespaces from which a policy allows all traffic; undefined if it denies no ingress. */
export function trustedNamespaces(objects: Objects): string[] | undefined {
  return valueAt(policyIn(objects), trustedPath) as string[] | undefined;
}

/** Returns the objects with these namespaces added to the policy, as if the setting `trusted` listed them. */
export function withTrusted(objects: readonly KubernetesObject[], namespaces: readonly string[]): KubernetesObject[] {
  return objects.map((object) => {
    if (!policyIn([object])) return object;
    const copy = structuredClone(object);
    for (const list of [exemptNamespaces([copy]), trustedNamespaces([copy])])
      list?.splice(0, list.length, ...[...new Set([...list, ...namespaces])].sort());
    return copy;
  });
}

/**
 * Returns the setting that explains which other nodes the default-deny policy allows, or `own` if pods only accept
 * their own node; undefined if the policy denies no ingress.
 */
export function allowedNodes(objects: Objects): "allowAllNodes" | "allowControlPlanes" | "own" | undefined {
  const entities = valueAt(policyIn(objects), ["spec", "ingress", 0, "fromEntities"]) as string[] | undefined;
  if (entities?.includes("remote-node")) return "allowAllNodes";
  return entities?.includes("kube-apiserver") ? "allowControlPlanes" : entities && "own";
}

/** Returns the objects, with the default-deny policy's rules for traffic from nodes copied from `deployed`. */
export function withNodesOf(deployed: Objects, objects: readonly KubernetesObject[]): KubernetesObject[] {
  const [nodes, , ...addresses] = listAt(policyIn(deployed) ?? {}, "spec.ingress");
  return objects.map((object) => {
    if (!policyIn([object])) return object;
    const [, platform] = listAt(object, "spec.ingress");
    return { ...object, spec: { ...(object.spec as object), ingress: [nodes, platform, ...addresses] } };
  });
}

/**
 * Returns the policy that denies traffic by default. It allows DNS, the API server, and traffic from the namespaces of
 * catalogue add-ons, such as gateways and metrics.
 */
function defaultDeny(
  { vip }: ClusterFacts["addresses"],
  { deny, exempt, trusted = [], allowAllNodes, allowControlPlanes }: z.output<typeof settings>,
  platform?: Platform,
): KubernetesObject {
  const ofCatalogue = platform?.namespaces.filter((name) => !platform.customNamespaces?.includes(name)) ?? [];
  const system = [...new Set(["kube-node-lease", "kube-public", "kube-system", ...ofCatalogue, ...trusted])].sort();
  const publicService = [...new Set([...system, ...exempt])].sort();
  // Other nodes are only allowed on request: a node that forwards an outside request replaces its source address, so
  // the request has that node's identity.
  const otherNodes = allowAllNodes ? ["remote-node"] : allowControlPlanes ? ["kube-apiserver"] : [];
  return {
    apiVersion: "cilium.io/v2",
    kind: "CiliumClusterwideNetworkPolicy",
    metadata: { name: "default-deny" },
    spec: {
      description: "denies traffic that no policy allows, outside the platform's namespaces",
      endpointSelector: {
        matchExpressions: [
          { key: namespaceLabel, operator: "NotIn", values: publicService },
          // Excludes Cilium's gateways and health checks. They have no namespace, so the first expression matches them
          // too.
          { key: namespaceLabel, operator: "Exists" },
        ],
      },
      enableDefaultDeny: { ingress: deny.includes("ingress"), egress: deny.includes("egress") },
      ingress: deny.includes("ingress")
        ? [
            // Kubelets probe the pods on their node; traffic from Cilium's gateways has the identity `ingress`.
            { fromEntities: ["host", ...otherNodes, "health", "ingress"] },
            { fromEndpoints: [{ matchExpressions: [{ key: namespaceLabel, operator: "In", values: system }] }] },
            // A control plane node with an IPv6 VIP uses it as its source address, for example for webhooks. Cilium
            // does not give that address a node's identity.
            ...(otherNodes.length > 0 && vip.includes(":") ? [{ fromCIDR: [`${vip}/128`] }] : []),
          ]
        : undefined,
      egress: deny.includes("egress")
        ? [
            {
              toEndpoints: [{ matchLabels: { [namespaceLabel]: "kube-system", "k8s:k8s-app": "kube-dns" } }],
              toPorts: [
                {
                  ports: [
                    { port: "53", protocol: "UDP" },
                    { port: "53", protocol: "TCP" },
                  ],
                  // Cilium inspects the responses, so that other policies can contain host names.
                  rules: { dns: [{ matchPattern: "*" }] },
                },
              ],
            },
            { toEntities: ["kube-apiserver"] },
          ]
        : undefined,
    },
  };
}

/** With Istio, probes of kubelets come from separate addresses, which Cilium does not identify as the node's. */
const meshProbes: KubernetesObject = {
  apiVersion: "cilium.io/v2",
  kind: "CiliumClusterwideNetworkPolicy",
  metadata: { name: "mesh-probes" },
  spec: {
    description: "allows kubelets to probe pods in the mesh",
    endpointSelector: {},
    enableDefaultDeny: { ingress: false, egress: false },
    ingress: [{ fromCIDR: ["169.254.7.127/32", "fd16:9254:7127:1337:ffff:ffff:ffff:ffff/128"] }],
  },
};

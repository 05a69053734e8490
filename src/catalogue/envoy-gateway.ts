import { z } from "zod";
import { acmeProblems } from "../addons/acme.ts";
import {
  type ClusterFacts,
  chartVersionBy,
  chartVersionFor,
  defineAddon,
  type KubernetesObject,
  type Values,
} from "../addons/addon.ts";
import { addressNeed, issuerNeed } from "../addons/common-needs.ts";
import { addressProblems, addressWarnings, furtherGatewayWarnings } from "../addons/gateway-addresses.ts";
import { listenerNameProblems, withNames } from "../addons/gateway-listeners.ts";
import { canMoveReplicas, replicaSettings, replicasOf, spreadOverNodes } from "../addons/placement.ts";
import { chartVersionOf } from "../addons/versions/chart-version.ts";
import { namedVersion } from "../addons/versions/named-version.ts";
import { compareVersions, minorNumber } from "../config/compatibility.ts";
import { type Problem, problemIf } from "../config/problems.ts";
import { valueAt } from "../config/schema-tree.ts";
import { certificateName, ipAddress, nodeAddresses, objectName } from "../config/values.ts";
import { addressAnnotation } from "../operations/references/addresses.ts";
import { trafficPolicy } from "./cilium/announcements.ts";
import { gatewayApiVersion, hasGatewayApi, newestGatewayApiHint } from "./gateway-api/version.ts";

const hostnames = z
  .array(certificateName)
  .min(1)
  .refine((names) => new Set(names).size === names.length, "each name once");

const settings = replicaSettings.extend({
  /** Replicas of Envoy for every gateway. @default 2, or 1 if only one node accepts pods */
  proxies: z.number().int().min(1).optional(),
  /** A gateway for the whole cluster. Routes configure redirects from HTTP to HTTPS. @default none */
  gateway: z
    .strictObject({
      /** Name of the Gateway. @default public */
      name: objectName.default("public"),
      /** Fixed address from the load-balancer ranges, or a list with one for each address family. @default any free address */
      address: z
        .union([ipAddress, nodeAddresses], { error: "an IP address, or a list with one per family" })
        .optional(),
      /** Host names that the gateway serves with TLS. @default `*.<domain of the cluster>` */
      hostnames: hostnames.optional(),
      /** Host names whose TLS connections a TLSRoute forwards unchanged, also on port 443. It needs Cilium 1.20. @default none */
      passthrough: hostnames.optional(),
      /**
       * Names of listeners by host name, for the `sectionName` of routes. @default the deployed name, or `https`, `https-2`
       * and so on by position, and `tls` for `passthrough`
       */
      listenerNames: z.record(z.string(), objectName).default({}),
      /** ClusterIssuer that signs the gateway's certificates. @default cluster-ca */
      issuer: z.string().min(1).default("cluster-ca"),
      /**
       * Annotations of the Gateway. external-dns uses one of them as the target of the routes' records:
       * `external-dns.alpha.kubernetes.io/target`, or the same with the `annotationPrefix` of the add-on. @default none
       */
      annotations: z.record(z.string(), z.string()).default({}),
    })
    .optional(),
});
type Settings = z.output<typeof settings>;

const namespace = "envoy-gateway-system";
const className = "envoy";
/**
 * Names that a gateway cannot have, because the EnvoyProxy of the GatewayClass and the controller's Service use them.
 */
const taken = [className, "envoy-gateway"];

/**
 * Chart versions by Cilium version, each for the Gateway API that the add-on `gateway-api` installs by default with
 * that Cilium.
 */
const byCilium = chartVersionFor("cilium", {
  // Gateway API v1.3.0
  "1.18": "v1.5.9",
  // Gateway API v1.4.1
  "1.19": "v1.7.5",
  // Gateway API v1.5.1, which rejects the older definitions in other versions of the chart
  "1.20": "v1.8.6",
});

/** Versions for Gateway API v1.6. From 1.9 on, Lua extensions only run with `enableLua`. */
const byKubernetes = chartVersionFor("kubernetes", { "1.33": "v1.9.5", "1.34": "v1.10.1" });

const chart = {
  repository: "oci://docker.io/envoyproxy",
  name: "gateway-helm",
  version: chartVersionBy({ gatewayApi: { "1.3": byCilium.rule, "1.6": byKubernetes.rule } }, gatewayApiVersion),
};

export default defineAddon({
  description: "Gateway API for HTTP, TLS and gRPC, implemented with Envoy",
  tested: "pods",
  sources: [
    "https://github.com/envoyproxy/gateway, v1.5.9, v1.7.5, v1.8.3, v1.9.0 and v1.10.0: charts/gateway-helm/values.tmpl.yaml, crds/generated/",
    "https://github.com/envoyproxy/gateway, v1.10.0: release-notes/, .github/workflows/build_and_test.yaml (Kubernetes versions)",
    "https://github.com/envoyproxy/gateway, v1.9.0: site/content/en/news/releases/matrix.md: Gateway API and Kubernetes versions",
    "https://github.com/kubernetes-sigs/gateway-api, v1.5.1: config/crd/standard/gateway.networking.k8s.io_vap_safeupgrades.yaml",
    "https://github.com/kubernetes-sigs/external-dns, v0.21.0: docs/sources/gateway-api.md: of a Gateway's annotations it reads the target alone",
    "https://github.com/envoyproxy/gateway, v1.5.9: internal/infrastructure/kubernetes/proxy/testdata/deployments/default.yaml: labels and security context of proxies; api/v1alpha1/shared_types.go: KubernetesPodSpec, ExternalTrafficPolicy",
  ],
  chart,
  kubernetes: {
    "1.5 - 1.6": { from: "1.30", to: "1.33" },
    "1.7 - 1.8": { from: "1.32", to: "1.35" },
    "1.9": { from: "1.33", to: "1.36" },
    "1.10": { from: "1.34", to: "1.37" },
  },
  // Source: envoyproxy/gateway, release-notes/v1.9.1.yaml, issue 9918.
  stepWarning: (from, to) =>
    compareVersions(from, "1.9.0") === 0 && compareVersions(to, from) > 0
      ? `after the upgrade from ${from}, running proxies fail all TLS handshakes until their pods are replaced; restart their Deployments as soon as \`up\` has finished`
      : undefined,
  warnings: (facts, { gateway: wanted }, platform, planned) => {
    const further = (planned?.objects ?? []).filter(
      ({ kind, metadata, spec }) =>
        kind === "Gateway" && metadata.name !== wanted?.name && valueAt(spec, ["gatewayClassName"]) === className,
    );
    return [
      ...versionWarnings(facts),
      ...(wanted ? addressWarnings(facts, wanted, platform?.settings) : []),
      ...furtherGatewayWarnings(facts, further, platform?.settings),
    ];
  },
  // The chart contains the Gateway API's experimental CRDs. Helm keeps existing CRDs, but Argo CD, Flux and Sveltos
  // replace them.
  undeliverable: ({ release: { cilium } }) =>
    minorNumber(cilium) < 20
      ? undefined
      : "it would replace the definitions of the Gateway API, which refuse that from Cilium 1.20 on",
  // The proxies of all gateways run in this namespace.
  namespace: { name: namespace, podSecurity: "restricted" },
  movable: true,
  settings,
  check: (facts, { gateway: wanted }, others) => [
    ...(wanted && taken.includes(wanted.name)
      ? [{ path: "gateway.name", value: wanted.name, message: "is reserved by Envoy Gateway" }]
      : []),
    ...(wanted?.issuer === "acme"
      ? acmeProblems(hostnamesOf(facts, wanted), others?.["cert-manager"], "gateway.hostnames")
      : []),
    ...(wanted?.passthrough ? passthroughProblems(facts, wanted.passthrough, hostnamesOf(facts, wanted)) : []),
    ...(wanted?.address ? addressProblems(facts, [wanted.address].flat(), others) : []),
    ...(wanted
      ? listenerNameProblems(wanted.listenerNames, [...hostnamesOf(facts, wanted), ...(wanted.passthrough ?? [])])
      : []),
  ],
  values: (facts, { replicas }) => ({
    // The add-on `gateway-api` owns this admission policy.
    ...(hasGatewayApi(facts, "1.6") ? { crds: { gatewayAPI: { safeUpgradePolicy: { enabled: false } } } } : {}),
    deployment: {
      replicas: replicasOf(facts, replicas),
      priorityClassName: "system-cluster-critical",
      pod: { topologySpreadConstraints: spreadOverNodes({ "control-plane": "envoy-gateway" }) },
    },
    podDisruptionBudget: { minAvailable: canMoveReplicas(facts, replicasOf(facts, replicas)) ? 1 : 0 },
  }),
  valuesOfOthers: withoutWildcardRecords,
  objects: (facts, chosen, platform) => {
    // Only `Cluster` needs to be set, because the default of the proxies' Services is `Local`.
    const service = trafficPolicy(facts, platform) === "Cluster" ? { externalTrafficPolicy: "Cluster" } : undefined;
    const { gateway: wanted } = chosen;
    // Request the address with an annotation, because `spec.addresses` of the Gateway would become external IPs, which
    // Cilium neither assigns nor announces.
    const fixed = wanted?.address && { annotations: { [addressAnnotation]: [wanted.address].flat().join() } };
    return [
      proxySettings(facts, chosen, className, service),
      gatewayClass,
      ...(wanted
        ? [
            proxySettings(facts, chosen, wanted.name, { ...service, name: wanted.name, ...fixed }),
            gateway(facts, wanted),
          ]
        : []),
    ];
  },
  needs: (_, chosen) => [
    { capability: "crd:gateway.networking.k8s.io" },
    ...(chosen.gateway
      ? [addressNeed(), { capability: "crd:cert-manager.io" }, issuerNeed(chosen.gateway.issuer, "gateway.issuer")]
      : []),
  ],
  provides: (_, chosen) => [
    "gateway-class:envoy",
    "crd:gateway.envoyproxy.io",
    ...(chosen.gateway ? [`gateway:${namespace}/${chosen.gateway.name}`] : []),
  ],
  definitions: {
    "gateway.envoyproxy.io/v1alpha1": {
      namespaced: `Backend BackendTrafficPolicy ClientTrafficPolicy EnvoyExtensionPolicy EnvoyPatchPolicy EnvoyProxy
        HTTPRouteFilter SecurityPolicy`.split(/\s+/),
    },
  },
});

function versionWarnings(facts: ClusterFacts): string[] {
  if (hasGatewayApi(facts, "1.6") || namedVersion("envoy-gateway", facts)) return [];
  return [
    `Envoy Gateway ${chartVersionOf("envoy-gateway", chart, facts)} is past its end of life and gets no security fixes; ${newestGatewayApiHint(facts)}, see docs/traffic.md`,
  ];
}

function passthroughProblems(facts: ClusterFacts, names: string[], terminated: string[]): Problem[] {
  const path = "gateway.passthrough";
  const message = "is also in gateway.hostnames, so Envoy Gateway would serve neither listener";
  return [
    ...problemIf(!hasGatewayApi(facts, "1.5"), {
      path,
      message: "needs the kind TLSRoute of a newer Gateway API",
      hint: newestGatewayApiHint(facts),
    }),
    ...names.filter((name) => terminated.includes(name)).map((value) => ({ path, value, message })),
  ];
}

/**
 * Returns the EnvoyProxy for the GatewayClass or for one gateway. A gateway's Service gets a fixed name, which other
 * workloads can use.
 */
function proxySettings(
  facts: ClusterFacts,
  chosen: Settings,
  name: string,
  envoyService?: Record<string, unknown>,
): KubernetesObject {
  const families = facts.addresses.podSubnets.map((cidr) => (cidr.includes(":") ? "IPv6" : "IPv4"));
  const proxies = replicasOf(facts, chosen.proxies);
  // Pods of one gateway. The class has no gateway label, so the proxies of its gateways are spread together.
  const owner: Record<string, string> = name === className ? {} : { "gateway.envoyproxy.io/owning-gateway-name": name };
  const ofGateway = { "app.kubernetes.io/name": "envoy", "app.kubernetes.io/component": "proxy", ...owner };
  return {
    apiVersion: "gateway.envoyproxy.io/v1alpha1",
    kind: "EnvoyProxy",
    metadata: { name, namespace },
    spec: {
      // By default, listeners accept only IPv4.
      ipFamily: families.length > 1 ? "DualStack" : families[0],
      provider: {
        type: "Kubernetes",
        kubernetes: {
          envoyDeployment: {
            replicas: proxies,
            pod: { topologySpreadConstraints: spreadOverNodes(ofGateway) },
            container: { resources: { requests: { cpu: "100m", memory: "256Mi" }, limits: { memory: "1Gi" } } },
          },
          ...(canMoveReplicas(facts, proxies) ? { envoyPDB: { maxUnavailable: 1 } } : {}),
          envoyService,
        },
      },
    },
  };
}

const gatewayClass: KubernetesObject = {
  apiVersion: "gateway.networking.k8s.io/v1",
  kind: "GatewayClass",
  metadata: { name: className },
  spec: {
    controllerName: "gateway.envoyproxy.io/gatewayclass-controller",
    parametersRef: { group: "gateway.envoyproxy.io", kind: "EnvoyProxy", name: className, namespace },
  },
};

function hostnamesOf({ name, domain }: ClusterFacts, { hostnames }: { hostnames?: string[] | undefined }): string[] {
  return hostnames ?? [`*.${domain ?? `${name}.internal`}`];
}

/**
 * Excludes the gateway's wildcard hostnames from external-dns-pihole, which by itself only excludes the wildcards of
 * its own domains. Pi-hole does not support wildcards, and external-dns aborts each update at the first one.
 */
function withoutWildcardRecords(facts: ClusterFacts, { gateway: wanted }: Settings): Record<string, Values> {
  const usual = facts.domain ? [`*.${facts.domain}`] : [];
  const others = (wanted ? hostnamesOf(facts, wanted) : []).filter(
    (host) => host.startsWith("*") && !usual.includes(host),
  );
  return others.length > 0 ? { "external-dns-pihole": { excludeDomains: [...usual, ...others] } } : {};
}

/** Gateway with HTTP for redirects and challenges, and HTTPS with a separate certificate for each host name. */
function gateway(
  facts: ClusterFacts,
  { name, issuer, annotations, passthrough = [], listenerNames, ...wanted }: NonNullable<Settings["gateway"]>,
): KubernetesObject {
  const hosts = hostnamesOf(facts, wanted);
  const allowedRoutes = { namespaces: { from: "All" } };
  return {
    apiVersion: "gateway.networking.k8s.io/v1",
    kind: "Gateway",
    metadata: { name, namespace, annotations: { ...annotations, "cert-manager.io/cluster-issuer": issuer } },
    spec: {
      gatewayClassName: className,
      infrastructure: { parametersRef: { group: "gateway.envoyproxy.io", kind: "EnvoyProxy", name } },
      listeners: withNames(
        [
          { protocol: "HTTP", port: 80, allowedRoutes },
          ...hosts.map((hostname) => ({
            protocol: "HTTPS",
            port: 443,
            hostname,
            tls: {
              mode: "Terminate",
              certificateRefs: [{ kind: "Secret", name: `${name}-${secretNameOf(hostname)}` }],
            },
            allowedRoutes,
          })),
          ...passthrough.map((hostname) => ({
            protocol: "TLS",
            port: 443,
            hostname,
            tls: { mode: "Passthrough" },
            allowedRoutes,
          })),
        ],
        listenerNames,
      ),
    },
  };
}

/** Converts `*.sol.example.net` to `wildcard-sol-example-net`. */
function secretNameOf(hostname: string): string {
  return hostname.replace("*", "wildcard").replaceAll(".", "-");
}

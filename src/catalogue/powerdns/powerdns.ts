import { z } from "zod";
import { defineAddon, type ExpectedSecret, type KubernetesObject, secretPlaceholder } from "../../addons/addon.ts";
import { databaseClaimCheck } from "../../addons/claim-checks.ts";
import { addressNeed, storageNeed } from "../../addons/common-needs.ts";
import { unassignableProblems } from "../../addons/fixed-addresses.ts";
import { disruptionBudgetOf, replicaSettings, replicasOf, serviceFamilies } from "../../addons/placement.ts";
import { postgresCluster } from "../../addons/postgres.ts";
import type { Problem } from "../../config/problems.ts";
import type { ClusterFacts } from "../../model/facts.ts";
import { addressAnnotation } from "../../operations/references/addresses.ts";
import { nameserverOf, powerdnsNames, powerdnsServer } from "./server.ts";

const domainName = z
  .string()
  .regex(/^([a-z0-9]([a-z0-9-]*[a-z0-9])?\.)+[a-z0-9-]+$/, 'a domain without a trailing dot: "example.net"');

const settings = replicaSettings.extend({
  /** Zones to create if they do not exist; external-dns adds the records. @default none */
  zones: z.array(domainName).default([]),
  /** Nameserver in the NS records of new zones. @default ns1.<zone> */
  nameserver: domainName.optional(),
  /** Exposes the server outside the cluster with a load-balancer address. @default true */
  loadBalancer: z.boolean().default(true),
  /**
   * Fixed load-balancer address, to which your DNS server forwards the zones. `orrery network <cluster> dns` prints the
   * commands. @default any free address
   */
  address: z.ipv4().optional(),
  /** Replicas of the database. @default 3, or the number of nodes that accept pods if there are fewer */
  databaseInstances: z.number().int().min(1).optional(),
  /** Volume of each replica in GiB. @default 5 */
  storageGiB: z.number().int().min(1).default(5),
  /** Storage class of the volumes. @default the default class */
  storageClass: z.string().min(1).optional(),
});

const { name, database, apiSecret, dnsPort, apiPort, podLabels } = powerdnsNames;

export default defineAddon({
  description: "authoritative DNS server for your own zones, with an API for external-dns-powerdns",
  tested: "pods",
  sources: [
    "https://github.com/PowerDNS/pdns, auth-5.0.7: Docker-README.md, Dockerfile-auth, dockerdata/startup.py, docs/settings.rst, modules/gpgsqlbackend/spgsql.cc: what is not said is taken from libpq's environment",
    "https://github.com/PowerDNS/pdns, auth-5.0.7: docs/backends/generic-postgresql.rst: schema, which the image holds; the project has no chart",
  ],
  namespace: { name, podSecurity: "restricted" },
  movable: true,
  settings,
  example: { zones: ["example.net"] },
  check: addressProblems,
  objectsBefore: (facts, { databaseInstances, storageGiB, storageClass }) => [
    postgresCluster(facts, {
      name: database,
      namespace: name,
      owner: name,
      instances: databaseInstances,
      storageGiB,
      storageClass,
      resources: { requests: { cpu: "50m", memory: "256Mi" }, limits: { memory: "512Mi" } },
    }),
    configuration(facts),
  ],
  objects: (facts, chosen) => {
    const replicas = replicasOf(facts, chosen.replicas);
    return [
      powerdnsServer({ ...chosen, replicas }, facts),
      ...services(facts, chosen),
      ...disruptionBudgetOf(facts, replicas, { name, namespace: name, matchLabels: podLabels }),
    ];
  },
  needs: (_, { loadBalancer, storageClass }) => [
    { capability: "crd:postgresql.cnpg.io" },
    storageNeed(name, storageClass),
    ...(loadBalancer ? [addressNeed("set addons.powerdns.settings.loadBalancer to false")] : []),
  ],
  provides: () => ["authoritative-dns"],
  remaining: [databaseClaimCheck(database)],
  workloads: () => [],
  secrets: () => [apiKey],
});

const apiKey: ExpectedSecret = {
  // The same secret as in external-dns-powerdns.
  configKey: "powerdnsApiKey",
  random: "hex32",
  description: "key of the PowerDNS API",
  name: apiSecret,
  namespace: name,
  keys: { key: secretPlaceholder },
};

function addressProblems(facts: ClusterFacts, { address, loadBalancer }: z.output<typeof settings>): Problem[] {
  if (address === undefined) return [];
  const at = { path: "address", value: address };
  if (!loadBalancer) return [{ ...at, message: "needs a load balancer", hint: "remove it, or remove loadBalancer" }];
  return unassignableProblems(facts, at.path, address);
}

/**
 * Returns the ConfigMap with the server's settings. The database password and the API key come from environment
 * variables instead.
 */
function configuration({ addresses }: ClusterFacts): KubernetesObject {
  const families = addresses.podSubnets.map((cidr) => (cidr.includes(":") ? "::" : "0.0.0.0"));
  const lines = [
    "launch=gpgsql",
    `gpgsql-host=${database}-rw`,
    `gpgsql-dbname=${name}`,
    `gpgsql-user=${name}`,
    "gpgsql-dnssec=yes",
    `local-address=${families.join(", ")}`,
    `local-port=${dnsPort}`,
    "default-soa-edit=INCEPTION-INCREMENT",
    // The last number is the time in seconds for which resolvers remember that a name does not exist. Clients ask for
    // names before external-dns has created them, and the default is one hour.
    "default-soa-content=ns1.@ hostmaster.@ 0 10800 3600 604800 10",
    "include-dir=/etc/powerdns/pdns.d",
  ];
  return {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { name, namespace: name },
    data: {
      "pdns.conf": `${lines.join("\n")}\n`,
      // Overrides the API's address, because the image only listens on IPv4, and Services use the pod's first address.
      "webserver-address": families[0] ?? "0.0.0.0",
    },
  };
}

function services({ addresses }: ClusterFacts, chosen: z.output<typeof settings>): KubernetesObject[] {
  const { loadBalancer, zones, address } = chosen;
  // Pulumi already waits for the Deployment; it would also wait for services without endpoints.
  const annotations = { "pulumi.com/skipAwait": "true" };
  const metadata = { namespace: name, labels: podLabels, annotations };
  const nameservers = [...new Set(zones.map((zone) => nameserverOf(zone, chosen)))].join(",");
  // This annotation makes external-dns create the address records of the nameservers.
  const named: Record<string, string> =
    loadBalancer && nameservers ? { "external-dns.alpha.kubernetes.io/hostname": nameservers } : {};
  const fixed: Record<string, string> = address ? { [addressAnnotation]: address } : {};
  return [
    {
      apiVersion: "v1",
      kind: "Service",
      metadata: { ...metadata, name, annotations: { ...annotations, ...named, ...fixed } },
      spec: {
        type: loadBalancer ? "LoadBalancer" : "ClusterIP",
        ...serviceFamilies(addresses.serviceSubnets),
        selector: podLabels,
        ports: [
          { name: "dns", port: 53, targetPort: "dns", protocol: "UDP" },
          { name: "dns-tcp", port: 53, targetPort: "dns-tcp", protocol: "TCP" },
        ],
      },
    },
    {
      apiVersion: "v1",
      kind: "Service",
      metadata: { ...metadata, name: "powerdns-api" },
      spec: { selector: podLabels, ports: [{ name: "api", port: apiPort, targetPort: "api", protocol: "TCP" }] },
    },
  ];
}

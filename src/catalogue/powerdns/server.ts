/**
 * The Deployment of PowerDNS' authoritative server, because the project publishes images but no chart.
 * Source: github.com/PowerDNS/pdns, auth-5.0.7: Docker-README.md, Dockerfile-auth, dockerdata/startup.py,
 * pdns/pdnsutil.cc.
 */

import type { KubernetesObject } from "../../addons/addon.ts";
import { spreadOverNodes } from "../../addons/placement.ts";
import type { DefaultsFacts } from "../../model/defaults/defaults.ts";
import { imageOf } from "../../model/defaults/images.ts";

export const powerdnsNames = {
  name: "powerdns",
  database: "powerdns-database",
  apiSecret: "powerdns-api",
  /** Ports below 1024 require a privilege that these pods lack. */
  dnsPort: 5300,
  apiPort: 8081,
  podLabels: { "app.kubernetes.io/name": "powerdns", "app.kubernetes.io/component": "server" },
} as const;

const { name, database, apiSecret, dnsPort, apiPort } = powerdnsNames;
const podLabels = { ...powerdnsNames.podLabels };

interface PowerdnsServer {
  replicas: number;
  zones: readonly string[];
  /** Nameserver in the NS records of new zones. @default ns1.<zone> */
  nameserver?: string | undefined;
}

export function nameserverOf(zone: string, { nameserver }: Pick<PowerdnsServer, "nameserver">): string {
  return nameserver ?? `ns1.${zone}`;
}

export function powerdnsServer(
  { replicas, zones, nameserver }: PowerdnsServer,
  facts: DefaultsFacts,
): KubernetesObject {
  const server = imageOf("powerdns", facts);
  const resources = { requests: { cpu: "50m", memory: "64Mi" }, limits: { memory: "256Mi" } };
  const securityContext = { allowPrivilegeEscalation: false, capabilities: { drop: ["ALL"] } };
  const settingsFile = { name: "configuration", mountPath: "/etc/powerdns/pdns.conf", subPath: "pdns.conf" };
  const schema = { name: "schema", mountPath: "/schema" };
  const authority = { name: "database-authority", mountPath: "/database-authority", readOnly: true };
  const container = { env: databaseEnvironment, resources, securityContext };
  // If the database is not available, the container exits and is restarted. The same happens if two containers create a
  // zone at the same time.
  const creations = zones.map(
    (zone) =>
      `pdnsutil list-zone ${zone} >/dev/null || pdnsutil create-zone ${zone} ${nameserverOf(zone, { nameserver })}`,
  );
  return {
    apiVersion: "apps/v1",
    kind: "Deployment",
    // The timeout includes the creation of the database.
    metadata: { name, namespace: name, labels: podLabels, annotations: { "pulumi.com/timeoutSeconds": "900" } },
    spec: {
      replicas,
      selector: { matchLabels: podLabels },
      strategy: { type: "RollingUpdate", rollingUpdate: { maxUnavailable: 0 } },
      template: {
        metadata: { labels: podLabels },
        spec: {
          automountServiceAccountToken: false,
          // Kubernetes would add environment variables for a Service named powerdns, which the server reads as
          // settings.
          enableServiceLinks: false,
          priorityClassName: "system-cluster-critical",
          securityContext: {
            runAsNonRoot: true,
            runAsUser: 953,
            runAsGroup: 953,
            fsGroup: 953,
            seccompProfile: { type: "RuntimeDefault" },
          },
          topologySpreadConstraints: spreadOverNodes(podLabels),
          initContainers: [
            {
              name: "schema",
              image: server,
              command: ["cp", "/usr/local/share/doc/pdns/schema.pgsql.sql", "/schema/"],
              resources,
              securityContext,
              volumeMounts: [schema],
            },
            {
              ...container,
              name: "tables",
              image: imageOf("postgres-client", facts),
              command: ["sh", "-c", writeSchema],
              volumeMounts: [schema, authority],
            },
            ...(creations.length > 0
              ? [
                  {
                    ...container,
                    name: "zones",
                    image: server,
                    command: ["sh", "-ec", creations.join("\n")],
                    volumeMounts: [settingsFile, authority],
                  },
                ]
              : []),
          ],
          containers: [
            {
              ...container,
              name: "server",
              image: server,
              args: ["--webserver-address=$(WEBSERVER_ADDRESS)", "--webserver-allow-from=0.0.0.0/0,::/0"],
              env: [
                ...databaseEnvironment,
                { name: "PDNS_AUTH_API_KEY", valueFrom: { secretKeyRef: { name: apiSecret, key: "key" } } },
                { name: "WEBSERVER_ADDRESS", valueFrom: { configMapKeyRef: { name, key: "webserver-address" } } },
              ],
              ports: [
                { name: "dns", containerPort: dnsPort, protocol: "UDP" },
                { name: "dns-tcp", containerPort: dnsPort, protocol: "TCP" },
                { name: "api", containerPort: apiPort, protocol: "TCP" },
              ],
              readinessProbe: { tcpSocket: { port: "dns-tcp" }, periodSeconds: 5 },
              livenessProbe: { tcpSocket: { port: "dns-tcp" }, initialDelaySeconds: 30, periodSeconds: 20 },
              volumeMounts: [settingsFile, authority],
            },
          ],
          volumes: [
            { name: "configuration", configMap: { name } },
            { name: "schema", emptyDir: {} },
            {
              name: "database-authority",
              secret: { secretName: `${database}-ca`, items: [{ key: "ca.crt", path: "ca.crt" }] },
            },
          ],
        },
      },
    },
  };
}

const databaseEnvironment = [
  { name: "PGHOST", value: `${database}-rw` },
  { name: "PGDATABASE", value: name },
  { name: "PGUSER", value: name },
  { name: "PGPASSWORD", valueFrom: { secretKeyRef: { name: `${database}-app`, key: "password" } } },
  { name: "PGSSLMODE", value: "verify-full" },
  { name: "PGSSLROOTCERT", value: "/database-authority/ca.crt" },
];

/**
 * Script that creates the database schema in one transaction: if two containers try at once, one fails and finds the
 * schema when it retries.
 */
const writeSchema = [
  `if [ -z "$(psql -tAc "select to_regclass('public.domains')")" ]; then`,
  "  psql --single-transaction --set ON_ERROR_STOP=1 --file /schema/schema.pgsql.sql",
  "fi",
].join("\n");

/**
 * Runs PowerDNS on PostgreSQL, and external-dns for the management cluster and for `media`.
 * @needs etcd kube-apiserver kubectl external-dns postgresql pdns-server pdns-backend-pgsql charts
 */
import assert from "node:assert/strict";
import { Resolver } from "node:dns/promises";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { parseAllDocuments } from "yaml";
import { manifestsUrl } from "../../../catalogue/charts/archive.ts";
import type { KubernetesObject } from "../../../model/facts.ts";
import { freePort } from "../../support/ports.ts";
import { applyAll, folder, managementObjects, named, objectOf, replaced, sol } from "./example.ts";
import { eventually, Servers } from "./servers.ts";
import { define } from "./support/controllers.ts";

type Pod = Record<"containers" | "initContainers", { name: string; args: string[]; command: string[] }[]>;
const podOf = ({ spec }: KubernetesObject) => (spec as { template: { spec: Pod } }).template.spec;
const objectsIn = (text: string): KubernetesObject[] => parseAllDocuments(text).map((document) => document.toJS());

describe("DNS records, with external-dns and PowerDNS", () => {
  const [home, media] = [new Servers(), new Servers()];
  const resolver = new Resolver({ timeout: 1000, tries: 1 });
  const key = { EXTERNAL_DNS_PDNS_API_KEY: "key" };
  const local = { "http://powerdns-api.powerdns.svc:8081": "" };

  async function expect(name: string, addresses: string[]): Promise<void> {
    const lookUp = () =>
      resolver.resolve4(name).catch((error) => (/^ENO(TFOUND|DATA)$/.test(error.code) ? [] : [error.code]));
    for (let attempt = 0; attempt < 90 && !isDeepStrictEqual(await lookUp(), addresses); attempt++)
      await setTimeout(1000);
    assert.deepEqual(await lookUp(), addresses, name);
  }

  async function startPowerdns(): Promise<void> {
    const { objectsBefore, objects } = named(sol.addons, "powerdns");
    const [[, databasePort], port, api] = [(await home.startPostgres()).split(":"), await freePort(), await freePort()];
    Object.assign(home.env, { PGHOST: "127.0.0.1", PGPORT: databasePort, PGUSER: "admin", PGDATABASE: "postgres" });
    home.run(["psql", "-c", "create user powerdns", "-c", "create database powerdns owner powerdns"]);
    Object.assign(home.env, { PGUSER: "powerdns", PGDATABASE: "powerdns" });
    const { data } = objectOf(objectsBefore, "ConfigMap", "powerdns");
    const lines = [
      ...String((data as Record<string, string>)["pdns.conf"]).split("\n"),
      ...["gpgsql-host=127.0.0.1", "local-address=127.0.0.1", `local-port=${port}`, `socket-dir=${home.folder}`],
      ...["api=yes", "api-key=key", `webserver-port=${api}`, "security-poll-suffix=", "include-dir="],
      ...["cache-ttl=0", "negquery-cache-ttl=0", "query-cache-ttl=0"],
    ];
    home.file("pdns.conf", lines.join("\n"));
    const { initContainers } = replaced(podOf(objectOf(objects, "Deployment", "powerdns")), {
      "/schema/schema.pgsql.sql": "/usr/share/pdns-backend-pgsql/schema/schema.pgsql.sql",
      "pdnsutil ": `pdnsutil --config-dir=${home.folder} `,
    });
    // Each replica runs them.
    for (const name of ["tables", "zones", "tables", "zones"]) home.run(named(initContainers, name).command);
    home.start(["pdns_server", `--config-dir=${home.folder}`]);
    local["http://powerdns-api.powerdns.svc:8081"] = `http://127.0.0.1:${api}`;
    resolver.setServers([`127.0.0.1:${port}`]);
    await eventually(() => home.run(["curl", "-fH", "X-API-Key: key", `http://127.0.0.1:${api}/api/v1/servers`]));
  }

  /** Returns the flags that the chart of external-dns renders for the add-on's values. */
  function ownFlags(): string[] {
    // biome-ignore lint/suspicious/noExplicitAny: values of a chart
    const values: any = named(sol.addons, "external-dns-powerdns").values;
    const { registry, policy, txtOwnerId, txtPrefix, provider, extraArgs } = values;
    const single = { registry, policy, "txt-owner-id": txtOwnerId, "txt-prefix": txtPrefix, provider: provider.name };
    return [
      ...Object.entries({ ...single, ...extraArgs }).flatMap(([name, value]) => (value ? `--${name}=${value}` : [])),
      ...values.sources.map((source: string) => `--source=${source}`),
      ...values.domainFilters.map((domain: string) => `--domain-filter=${domain}`),
      ...["--events", `--kubeconfig=${home.env.KUBECONFIG}`],
    ];
  }

  /** Applies a Gateway and its routes, with the status that their controller would write. */
  function publish(servers: Servers, objects: KubernetesObject[], value: string): void {
    applyAll(servers, objects);
    const accepted = { type: "Accepted", status: "True", reason: "Accepted", message: "" };
    const conditions = [{ ...accepted, lastTransitionTime: "2026-01-01T00:00:00Z", observedGeneration: 1 }];
    for (const { kind, metadata, spec } of objects.filter(({ kind }) => /^(Gateway|HTTPRoute)$/.test(kind))) {
      const { parentRefs = [] } = spec as { parentRefs?: object[] };
      const parents = parentRefs.map((parentRef) => ({ parentRef, controllerName: "example.net/test", conditions }));
      const patch = JSON.stringify({ status: kind === "Gateway" ? { addresses: [{ value }] } : { parents } });
      servers.kubectl(
        `patch ${kind} ${metadata.name} -n ${metadata.namespace} --subresource status --type merge -p ${patch}`,
      );
    }
  }

  const route = (name: string, host: string) => ({
    ...{ apiVersion: "gateway.networking.k8s.io/v1", kind: "HTTPRoute", metadata: { name, namespace: "plex" } },
    spec: { parentRefs: [{ name: "plex" }], hostnames: [host] },
  });

  before(async () => {
    await Promise.all([startPowerdns(), home.startKubernetes(), media.startKubernetes()]);
    const { chart = assert.fail() } = named(sol.addons, "gateway-api");
    const ofMedia = podOf(objectOf(managementObjects, "Deployment", "media-dns")).containers[0]?.args ?? [];
    for (const servers of [home, media]) {
      await define(servers, String(manifestsUrl(chart)));
      const flags = servers === home ? ownFlags() : ofMedia;
      const paths = { ...local, "/cluster/kubeconfig": String(media.env.KUBECONFIG) };
      servers.start(["external-dns", "--metrics-address=127.0.0.1:0", ...replaced(flags, paths)], key);
    }
  });
  after(() => Promise.all([home.stop(), media.stop()]));

  it("publishes the routes of the management cluster, and the one to the API of dev", async () => {
    const { data } = objectOf(managementObjects, "ConfigMap", "downstream-kube-api");
    // Sveltos would fill in the template.
    const filled = String((data as Record<string, string>)["objects.yaml"])
      .replace(/{{ \.Cluster.*? }}/g, "dev")
      .replace(/{{.*? }}/, "192.0.2.33");
    const argocd = readFileSync(join(folder, "repository/clusters/sol/apps/argocd.yaml"), "utf8");
    const gateway = objectOf(named(sol.addons, "envoy-gateway").objects, "Gateway", "public");
    publish(home, [gateway, ...objectsIn(argocd), ...objectsIn(filled)], "192.0.2.1");
    for (const name of ["argocd.sol.k8s.example.net", "kube.dev.k8s.example.net"]) await expect(name, ["192.0.2.1"]);
  });

  it("publishes the names of media below its domain, and no others", async () => {
    const plex = objectsIn(readFileSync(join(folder, "repository/clusters/media/apps/plex.yaml"), "utf8"));
    const others = {
      taken: "argocd.sol.k8s.example.net",
      foreign: "shop.k8s.example.net",
      all: "*.apps.media.k8s.example.net",
    };
    const routes = Object.entries(others).map(([name, host]) => route(name, host));
    publish(media, [...plex.filter(({ kind }) => kind !== "Certificate"), ...routes], "192.0.2.17");
    for (const name of ["plex.media.k8s.example.net", "a.apps.media.k8s.example.net"])
      await expect(name, ["192.0.2.17"]);
    await expect("argocd.sol.k8s.example.net", ["192.0.2.1"]);
    await expect("shop.k8s.example.net", []);
  });

  it("deletes the records of deleted routes, and keeps those of the other cluster", async () => {
    home.kubectl("delete httproute argocd -n argocd");
    media.kubectl("delete httproute all -n plex");
    for (const name of ["argocd.sol.k8s.example.net", "a.apps.media.k8s.example.net"]) await expect(name, []);
    await expect("plex.media.k8s.example.net", ["192.0.2.17"]);
    await expect("kube.dev.k8s.example.net", ["192.0.2.1"]);
  });
});

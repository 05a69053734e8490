/**
 * Runs the init containers and the configuration of the add-on powerdns on PostgreSQL.
 * Stand-in: the test sends the request of external-dns.
 * @needs postgres pdns_server
 */
import assert from "node:assert/strict";
import { Resolver } from "node:dns/promises";
import { freePort } from "../../support/ports.ts";
import { named, objectOf, replaced, sol } from "./example.ts";
import { eventually, Servers } from "./servers.ts";
import { debianSettings, schemaFile } from "./support/powerdns.ts";

type Template = { template: { spec: { initContainers: { name: string; command: string[] }[] } } };

describe("the add-on powerdns, with PowerDNS and PostgreSQL", () => {
  const servers = new Servers();
  const resolver = new Resolver({ timeout: 1000, tries: 1 });
  const { objectsBefore, objects } = named(sol.addons, "powerdns");
  const host = "argocd.sol.k8s.example.net";
  let api = 0;

  function runInitContainers(): void {
    const { initContainers } = (objectOf(objects, "Deployment", "powerdns").spec as Template).template.spec;
    const paths = { "/schema/schema.pgsql.sql": schemaFile, "pdnsutil ": `pdnsutil --config-dir=${servers.folder} ` };
    for (const name of ["tables", "zones"]) servers.run(replaced(named(initContainers, name).command, paths));
  }

  before(async () => {
    const [[, databasePort], port] = [(await servers.startPostgres()).split(":"), await freePort()];
    api = await freePort();
    Object.assign(servers.env, { PGHOST: "127.0.0.1", PGPORT: databasePort, PGUSER: "admin", PGDATABASE: "postgres" });
    servers.run(["psql", "-c", "create user powerdns", "-c", "create database powerdns owner powerdns"]);
    Object.assign(servers.env, { PGUSER: "powerdns", PGDATABASE: "powerdns" });
    const { data } = objectOf(objectsBefore, "ConfigMap", "powerdns");
    const lines = [
      String((data as Record<string, string>)["pdns.conf"]),
      ...["gpgsql-host=127.0.0.1", "local-address=127.0.0.1", `local-port=${port}`, `socket-dir=${servers.folder}`],
      ...["api=yes", "api-key=key", "webserver-address=127.0.0.1", `webserver-port=${api}`, "security-poll-suffix="],
      ...["cache-ttl=0", "negquery-cache-ttl=0", "query-cache-ttl=0", ...debianSettings],
    ];
    servers.file("pdns.conf", lines.join("\n"));
    runInitContainers();
    servers.start(["pdns_server", `--config-dir=${servers.folder}`]);
    resolver.setServers([`127.0.0.1:${port}`]);
  });
  after(() => servers.stop());

  it("serves its zone, and a record that was written through the API", async () => {
    assert.equal((await eventually(() => resolver.resolveSoa("k8s.example.net"))).nsname, "ns1.k8s.example.net");
    const rrsets = [
      { name: `${host}.`, type: "A", ttl: 60, changetype: "REPLACE", records: [{ content: "192.0.2.1" }] },
    ];
    const request = { method: "PATCH", headers: { "X-API-Key": "key" }, body: JSON.stringify({ rrsets }) };
    const url = `http://127.0.0.1:${api}/api/v1/servers/localhost/zones/k8s.example.net.`;
    assert.equal((await eventually(() => fetch(url, request))).status, 204);
    assert.deepEqual(await eventually(() => resolver.resolve4(host)), ["192.0.2.1"]);
  });

  it("keeps that record when another replica runs the init containers", async () => {
    runInitContainers();
    assert.deepEqual(await eventually(() => resolver.resolve4(host)), ["192.0.2.1"]);
  });
});

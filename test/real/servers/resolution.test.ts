/**
 * Resolves the names of examples/platform through PowerDNS Recursor, which VyOS uses, with the router's commands.
 * @needs postgres pdns_server pdns_recursor
 */
import assert from "node:assert/strict";
import { setTimeout } from "node:timers/promises";
import { realProbes } from "../../../src/cli/doctor/probes.ts";
import { dnsCommands } from "../../../src/features/router/resources/router-dns.ts";
import { forwardingOf } from "../../../src/program/plan/dns/forwarding.ts";
import { freePort } from "../../support/ports.ts";
import { named, objectOf, sol } from "./example.ts";
import { Servers } from "./servers.ts";
import { debianSettings, schemaFile } from "./support/powerdns.ts";

describe("names of the platform, with PowerDNS and its recursor", () => {
  const [outside, platform, routers] = [new Servers(), new Servers(), new Servers()];
  const [, zone = ""] = /domain (\S+) name-server/.exec(dnsCommands(forwardingOf(sol))) ?? [];
  const local = ["local-address=127.0.0.1", "security-poll-suffix="];
  let [database, parent, powerdns, router, wholeZone] = ["", "", "", "", ""];
  const pdnsutil = (servers: Servers, line: string) =>
    servers.run(["pdnsutil", `--config-dir=${servers.folder}`, ...line.split(" ")]);

  async function expect(server: string, name: string, reply: string, type: "A" | "SOA" = "A"): Promise<void> {
    const ask = () => realProbes.ask(server, name, type);
    for (let attempt = 0; attempt < 30 && (await ask()) !== reply; attempt++) await setTimeout(1000);
    assert.equal(await ask(), reply, name);
  }

  /** Starts an authoritative server with the add-on's configuration. */
  function startServer(servers: Servers, address: string, name: string, ownZone: string): void {
    const [, port] = database.split(":");
    Object.assign(servers.env, { PGHOST: "127.0.0.1", PGPORT: port, PGUSER: "admin", PGDATABASE: name });
    servers.run(["psql", "-d", "postgres", "-c", `create database ${name}`]);
    servers.run(["psql", "-f", schemaFile]);
    const { data } = objectOf(named(sol.addons, "powerdns").objectsBefore, "ConfigMap", "powerdns");
    const lines = [
      String((data as Record<string, string>)["pdns.conf"]),
      ...["gpgsql-host=127.0.0.1", "gpgsql-user=admin", `gpgsql-dbname=${name}`, ...debianSettings, ...local],
      ...[`local-port=${address.split(":")[1]}`, `socket-dir=${servers.folder}`, "negquery-cache-ttl=0", "cache-ttl=0"],
    ];
    servers.file("pdns.conf", lines.join("\n"));
    pdnsutil(servers, `create-zone ${ownZone} ns1.${ownZone}`);
    servers.start(["pdns_server", `--config-dir=${servers.folder}`]);
  }

  /** Starts a recursor that sends all other names to the parent zone's server, which stands for the Internet. */
  async function startRouter(forwarded: string): Promise<string> {
    const port = await freePort();
    const flags = [...local, `local-port=${port}`, "threads=1", "dnssec=process-no-validate", "hint-file=no"];
    const zones = [`forward-zones=${forwarded}=${powerdns}`, `forward-zones-recurse=.=${parent}`];
    const folders = [`config-dir=${routers.folder}`, `socket-dir=${routers.folder}`, `config-name=${port}`];
    routers.start(["pdns_recursor", ...[...flags, ...zones, ...folders].map((flag) => `--${flag}`)]);
    return `127.0.0.1:${port}`;
  }

  before(async () => {
    database = await outside.startPostgres();
    [parent, powerdns] = [`127.0.0.1:${await freePort()}`, `127.0.0.1:${await freePort()}`];
    startServer(outside, parent, "parent", "example.net");
    pdnsutil(outside, "add-record example.net pve01 A 10.255.0.1");
    await expect(parent, "pve01.example.net", "found");
    [router, wholeZone] = [await startRouter(zone), await startRouter("example.net")];
  });
  after(async () => {
    for (const servers of [routers, platform, outside]) await servers.stop();
  });

  it("has the name of Proxmox VE before PowerDNS runs, unless the whole domain is forwarded", async () => {
    await expect(router, "pve01.example.net", "found");
    await expect(wholeZone, "pve01.example.net", "failed");
  });

  it("shows the doctor whether the zone is forwarded, before PowerDNS runs", async () => {
    await expect(router, zone, "failed", "SOA");
    await expect(parent, zone, "unknown", "SOA");
  });

  it("finds a record that was queried before it existed, and only through the router", async () => {
    startServer(platform, powerdns, "platform", zone);
    await expect(powerdns, zone, "found", "SOA");
    // The first recursor remembers for some time that PowerDNS was down.
    router = await startRouter(zone);
    await expect(router, "auth.sol.k8s.example.net", "unknown");
    pdnsutil(platform, `add-record ${zone} auth.sol A 10.101.27.1`);
    await expect(router, "auth.sol.k8s.example.net", "found");
    await expect(parent, "auth.sol.k8s.example.net", "unknown");
  });
});

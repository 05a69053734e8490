import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { parse } from "yaml";
import { describe as lineOf } from "../../../../../src/config/index.ts";
import { dnsCommands } from "../../../../../src/features/router/resources/router-dns.ts";
import { StoredResources } from "../../../../../src/model/stored-resources.ts";
import { forwardingOf } from "../../../../../src/program/plan/dns/forwarding.ts";
import { lookupsOf } from "../../../../../src/program/plan/dns/lookups.ts";
import { checkCluster, type Existing, planCluster } from "../../../../../src/program/plan/plan.ts";
import { deployedIn } from "../../../../../src/program/read/deployed.ts";
import { parseCluster, parseShared } from "../../../../support/parse.ts";
import { testCluster } from "../../../../support/site.ts";

type Edits = Record<string, string>;

/** Returns the files of examples/platform with other texts. */
function example(edits: Edits = {}, clusters = {}) {
  const read = (stack: string) => {
    const text = readFileSync(
      new URL(`../../../../../examples/platform/Pulumi.${stack}.yaml`, import.meta.url),
      "utf8",
    );
    return parse(Object.entries(edits).reduce((all, [from, to]) => all.replaceAll(from, to), text)).config;
  };
  const sol = parseCluster(read("sol")["orrery:cluster"], "Pulumi.sol.yaml", "sol");
  return { shared: parseShared(read("shared")["orrery:shared"], "Pulumi.shared.yaml"), clusters: { sol, ...clusters } };
}

const isNew: Existing = { deployed: deployedIn(StoredResources.none) };
const asksCloudflare = { "10.255.0.254": "1.1.1.1" };
const inSol = (line: string) => ({ "    id: 101\n": `    id: 101\n    ${line}\n` });
const problems = (edits: Edits) => checkCluster("sol", example(edits), isNew).problems.map(lineOf);

/** Returns the problems of a new cluster next to the example. */
function ofLuna(settings: object, edits: Edits = asksCloudflare): string {
  const luna = testCluster({ id: 102, ...settings }, "luna");
  return checkCluster("luna", example(edits, { luna }), isNew).problems.map(lineOf).join("\n");
}
const readsSecretsFrom = (url: string) => ({ addons: { "external-secrets": { settings: { vault: { url } } } } });

describe("host names that a cluster must resolve", () => {
  it("are those of nodes, the API server, pods and downstream clusters", () => {
    const found = lookupsOf(planCluster("sol", example())).map(({ user, name }) => `${user}: ${name}`);
    assert.deepEqual([...new Set(found)].sort(), [
      "the API server: auth.sol.k8s.example.net",
      "the add-on argocd: git.example.net",
      "the add-on proxmox-csi: pve01.example.net",
      "the add-on talos-backup: s3.example.net",
      "the downstream cluster dev: auth.sol.k8s.example.net",
      "the downstream cluster dev: bao.k8s.example.net",
      "the downstream cluster media: auth.sol.k8s.example.net",
      "the downstream cluster media: bao.k8s.example.net",
      "the downstream cluster media: metrics.sol.k8s.example.net",
      "the downstream cluster media: pve01.example.net",
      "the downstream cluster media: s3.sol.k8s.example.net",
      "the management of downstream clusters: pve01.example.net",
      "the nodes: factory.talos.dev",
      "the nodes: time.cloudflare.com",
    ]);
  });

  it("can be resolved in the example", () => assert.deepEqual(problems({}), []));

  it("cause one error for a new cluster if only PowerDNS has them and the nodes ask a public server", () => {
    assert.deepEqual(problems(asksCloudflare), [
      "Pulumi.sol.yaml: orrery:cluster.machine.oidc.issuerUrl: the API server, the downstream cluster media and the downstream cluster dev " +
        "cannot resolve auth.sol.k8s.example.net, s3.sol.k8s.example.net, bao.k8s.example.net and metrics.sol.k8s.example.net, " +
        "because the nodes ask 1.1.1.1 instead of the PowerDNS of sol (set dns.servers in orrery:shared, or machine.dnsServers and " +
        "downstream.network.dnsServers, to a DNS server that has or forwards these names: docs/platform.md#dns; " +
        "for a name that public DNS also has, add it to provided, such as dns:auth.sol.k8s.example.net)",
    ]);
  });

  it("cause only a warning if the cluster runs, or if its state is not known", () => {
    const node = ["solcp01", { role: "controlplane" }] as never;
    for (const existing of [{}, { deployed: { ...deployedIn(StoredResources.none), nodes: new Map([node]) } }]) {
      const checked = checkCluster("sol", example(asksCloudflare), existing as Existing);
      assert.doesNotMatch(checked.problems.map(lineOf).join(), /resolve/);
      assert.match(checked.plan?.nameWarnings?.join() ?? "", /cannot resolve auth\.sol/);
    }
  });

  it("are checked with the DNS servers of their users", () => {
    const [problem] = problems({ "routerAsn: 65000": "routerAsn: 65000, dnsServers: [8.8.8.8]" });
    assert.match(problem ?? "", /downstream\.clusters\.media: the downstream cluster media and .* ask 8\.8\.8\.8 /);
  });

  it("include the services of other stacks, and local top-level domains", () => {
    assert.match(
      ofLuna(readsSecretsFrom("https://bao.k8s.example.net:8200")),
      /vault\.url: the add-on external-secrets cannot resolve bao\.k8s\.example\.net, .* the PowerDNS of sol/,
    );
    assert.match(ofLuna(readsSecretsFrom("https://vault.home.arpa")), /instead of your local DNS server/);
    assert.match(ofLuna({ machine: { ntpServers: ["ntp.lan"] } }), /ntpServers: the nodes cannot resolve ntp\.lan/);
    const pihole = { settings: { url: "http://pihole.home.example.net", sources: ["service"] } };
    assert.match(
      ofLuna({ domain: "home.example.net", addons: { "external-dns-pihole": pihole } }),
      /cannot resolve pihole\.home\.example\.net, .* instead of the Pi-hole/,
    );
  });

  it("are accepted if they can work", () => {
    const bao = readsSecretsFrom("https://bao.k8s.example.net:8200");
    const hosts = { machine: { network: { extraHostEntries: [{ ip: "10.0.0.2", aliases: ["ntp.lan"] }] } } };
    const publicRecords = {
      "      reloader: true": "      external-dns-cloudflare: { settings: { domains: [example.net] } }",
    };
    const publicAddresses = { "    releases:": '    ipv6GlobalPrefixes: ["2001:db8::/48"]\n    releases:' };
    const cases = {
      "a local DNS server": ofLuna(bao, {}),
      "one of several": ofLuna({ ...bao, machine: { dnsServers: ["10.0.0.1", "1.1.1.1"] } }),
      "a record by hand": ofLuna({ ...bao, provided: ["dns:bao.k8s.example.net"] }),
      "records at Cloudflare": ofLuna(bao, { ...asksCloudflare, ...publicRecords }),
      "a public PowerDNS": ofLuna(bao, { ...asksCloudflare, ...publicAddresses }),
      "another name in the zone": ofLuna(readsSecretsFrom("https://vault.k8s.example.net")),
      "a Service": ofLuna(readsSecretsFrom("https://vault.vault.svc.cluster.local")),
      "a second NTP server": ofLuna({ machine: { ntpServers: ["ntp.lan", "10.0.0.1"] } }),
      "a host entry": ofLuna({ machine: { ntpServers: ["ntp.lan"], patches: [hosts] } }),
    };
    for (const [what, found] of Object.entries(cases)) assert.equal(found, "", what);
  });
});

describe("the zones of PowerDNS", () => {
  const wholeZone = { "zones: [k8s.example.net]": "zones: [example.net]" };

  it("must not contain a name that its volumes or its nodes need", () => {
    assert.deepEqual(problems(wholeZone), [
      "Pulumi.sol.yaml: orrery:cluster.addons.proxmox-csi.settings.url: pve01.example.net is in a zone of PowerDNS, which cannot start " +
        "until the add-on proxmox-csi can resolve this name (give PowerDNS a zone without it, such as k8s.example.net, or use an IP " +
        "address; if your DNS server answers for this name itself, add dns:pve01.example.net to provided)",
    ]);
    const time = { "    releases:": "    ntpServers: [time.k8s.example.net]\n    releases:" };
    assert.match(problems(time).join(), /time\.k8s\.example\.net .* until the nodes can resolve/);
  });

  it("can contain it if the DNS server does not depend on PowerDNS for it", () => {
    assert.deepEqual(problems({ ...wholeZone, ...inSol("provided: [dns:pve01.example.net]") }), []);
    assert.deepEqual(problems({ ...wholeZone, ", address: 10.101.27.53": "" }), []);
    assert.deepEqual(problems({ ...wholeZone, "pve01.example.net": "10.255.0.1" }), []);
  });

  it("are forwarded by the router", () => {
    const commands = (edits: Edits) => dnsCommands(forwardingOf(planCluster("sol", example(edits))));
    assert.deepEqual(commands({}).split("\n"), [
      "# cluster sol: the zones of its PowerDNS",
      "set service dns forwarding listen-address '10.255.0.254'",
      "set service dns forwarding allow-from '10.0.0.0/8'",
      "set service dns forwarding allow-from '172.16.0.0/12'",
      "set service dns forwarding allow-from '192.168.0.0/16'",
      "set service dns forwarding allow-from '100.64.0.0/10'",
      "set service dns forwarding domain k8s.example.net name-server 10.101.27.53",
      "set service dns forwarding domain k8s.example.net addnta",
      "",
    ]);
    assert.match(commands({ ", address: 10.101.27.53": "" }), /^# .*set addons\.powerdns\.settings\.address\n$/);
    assert.match(commands(asksCloudflare), /^# no node asks the router/m);
  });
});

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { plannedVms } from "../../../../../../src/cli/doctor/findings.ts";
import { clusterSize } from "../../../../../../src/cli/init/cluster-size.ts";
import { endpointOf } from "../../../../../../src/cli/init/connect.ts";
import { interview } from "../../../../../../src/cli/init/interview.ts";
import { plannedSite } from "../../../../../../src/cli/init/new-site.ts";
import { projectFolder } from "../../../../../../src/setup/places.js";
import { fakeHost, fingerprint, token } from "../../../../../unit/cli/init/fake-host.ts";

describe("init with endpoints", function () {
  this.timeout(60_000);
  let hosts: Awaited<ReturnType<typeof fakeHost>>[];
  beforeEach(async () => {
    hosts = [await fakeHost("one")];
  });
  afterEach(() => {
    for (const host of hosts) host.close();
  });

  /** No address is probed: `answering` replaces the network. */
  async function init({ given = {}, options = {}, env = { PROXMOX_VE_API_TOKEN: token }, ask, answering = /^$/ } = {}) {
    const access = { endpoint: hosts.map(({ url }) => url), fingerprint: [fingerprint], ...options };
    const site = await interview(given, access, { ask, tell() {} }, env, async (address) => answering.test(address));
    const planned = plannedSite(site.files, "luna");
    const vms = plannedVms(planned).map(({ host, node, disks }) => `${host} ${node.addresses} ${disks[0].storage}`);
    return { ...site, vms, shared: planned.files.shared, luna: planned.files.clusters.luna };
  }
  const changes = () => hosts.flatMap(({ requests }) => requests.filter((each) => !each.startsWith("GET")));

  it("only reads with a token, and avoids the addresses and IDs of other machines", async () => {
    hosts[0].replies["/cluster/resources"] = [{ type: "lxc", vmid: 102011, node: "one" }];
    hosts[0].replies["/nodes/one/lxc/102011/config"] = { net0: "name=eth0,ip=192.0.2.10/24" };
    const { vms, shared, luna, tokens, steps, authorities } = await init({ answering: /\.(12|21|23)$/ });
    assert.deepEqual(vms, ["one 192.0.2.13 local-lvm", "one 192.0.2.22 local-lvm", "one 192.0.2.24 local-lvm"]);
    assert.deepEqual([luna.id, luna.network.vip, luna.network.gateways], [103, "192.0.2.11", ["192.0.2.254"]]);
    const { endpoint, insecure, pool, imageStorage } = shared.proxmox;
    assert.deepEqual([endpoint, insecure, pool, imageStorage], [hosts[0].url, false, undefined, "local"]);
    assert.deepEqual([shared.dns.servers, tokens, steps, changes()], [["192.0.2.53"], {}, [], []]);
    assert.match(authorities, /^-----BEGIN CERTIFICATE/);
  });

  it("spans standalone hosts outside the range of DHCP, each with a token for its own storage", async () => {
    hosts.push(await fakeHost("two", { bridge: "vmbr1", disks: "tank", cidr: "192.0.2.3/24" }));
    const { vms, shared, tokens } = await init({
      given: { dhcp: "192.0.2.6-192.0.2.200" },
      options: { "create-token": true },
    });
    assert.deepEqual(vms, ["one 192.0.2.202 local-lvm", "one 192.0.2.203 local-lvm", "two 192.0.2.204 tank"]);
    assert.partialDeepStrictEqual(shared.proxmox.hosts.two, { endpoint: hosts[1].url, bridge: "vmbr1" });
    assert.deepEqual(tokens, {
      PROXMOX_VE_API_TOKEN_ONE: "orrery@pve!pulumi2=of-one",
      PROXMOX_VE_API_TOKEN_TWO: "orrery@pve!pulumi2=of-two",
    });
    assert.deepEqual(hosts[1].requests.join().match(/(?<=acl path=\/storage\/)[\w-]+/g), ["local", "tank"]);
  });

  it("uses the VLAN in which a host has its address", async () => {
    hosts[0].replies["/nodes/one/network"] = [
      { iface: "vmbr0", type: "bridge", active: 1, mtu: "1400", bridge_vlan_aware: 1 },
      { iface: "vmbr0.7", type: "vlan", active: 1, cidr: "192.0.2.130/28", gateway: "192.0.2.129" },
    ];
    assert.partialDeepStrictEqual((await init()).luna.network, {
      vlanId: 7,
      mtu: 1400,
      nodeSubnets: ["192.0.2.128/28"],
    });
  });

  it("refuses a VLAN that VMs would take from their host, or that only some hosts tag", async () => {
    const bridge = { iface: "vmbr0", type: "bridge", active: 1 };
    hosts[0].replies["/nodes/one/network"] = [bridge, { iface: "vmbr0.7", type: "vlan", cidr: "192.0.2.2/24" }];
    for (const given of [{}, { network: "vlan", id: "7" }]) {
      await assert.rejects(init({ given }), /VMs in VLAN 7 would disconnect one from it; make vmbr0 VLAN aware/);
    }
    bridge.bridge_vlan_aware = 1;
    hosts.push(await fakeHost("two", { cidr: "192.0.2.3/24" }));
    await assert.rejects(init(), /two has .* without a VLAN tag, but VMs use it with the VLAN tag 7/);
  });

  it("says that a network which no host has gets no VLAN tag", async () => {
    assert.match((await init({ given: { network: "198.51.100.0/24" } })).summary.join(), /set network\.vlanId/);
    assert.doesNotMatch((await init()).summary.join(), /vlanId/);
  });

  it("proposes no public addresses, which belong to the neighbors of a rented host", async () => {
    const interfaces = hosts[0].replies["/nodes/one/network"];
    Object.assign(interfaces[1], { cidr: "192.0.3.2/26", gateway: "192.0.3.1" });
    await assert.rejects(init(), /--network is required/);
    interfaces.push({ iface: "vmbr1", type: "bridge", active: 1, cidr: "10.10.0.1/16" });
    assert.partialDeepStrictEqual((await init()).luna.network, { bridge: "vmbr1", vip: "10.10.0.10" });
  });

  it("only writes insecure for the option, and says that the variable is still needed", async () => {
    const env = { PROXMOX_VE_API_TOKEN: token, PROXMOX_VE_INSECURE: "true" };
    const { shared, summary } = await init({ env, options: { fingerprint: [] } });
    assert.equal(shared.proxmox.insecure, false);
    assert.match(summary.join(), /Later commands also need PROXMOX_VE_INSECURE/);
  });

  for (const insecure of [true, false]) {
    it(`prefers ${insecure ? "--insecure" : "--fingerprint"} to that variable`, async () => {
      const env = { PROXMOX_VE_API_TOKEN: token, PROXMOX_VE_INSECURE: "true" };
      const { shared, summary, authorities } = await init({ env, options: { insecure } });
      assert.deepEqual([shared.proxmox.insecure, authorities === ""], [insecure, insecure]);
      assert.doesNotMatch(summary.join(), /INSECURE/);
    });
  }

  it("names a way out for hosts that only have IPv6", async () => {
    hosts[0].replies["/nodes/one/network"] = [{ iface: "vmbr0", type: "bridge", active: 1, cidr6: "2001:db8::2/64" }];
    await assert.rejects(init(), /only have IPv6 addresses.*; choose vlan.*networks\.md#a-network-without-ipv4/);
    const { files, summary } = await init({ given: { network: "vlan" } });
    assert.match(summary.join(), /#a-network-without-ipv4/);
    const page = readFileSync(join(projectFolder, "docs/networks.md"), "utf8");
    const [, network] = /## A network without IPv4.*?```yaml\n(.*?)```/s.exec(page);
    files["Pulumi.luna.yaml"] = files["Pulumi.luna.yaml"].replace(/ +network: .*/, network.replace(/^/gm, "    "));
    assert.deepEqual(plannedVms(plannedSite(files, "luna"))[0].node.addresses, ["2001:db8:7::11"]);
    assert.equal(endpointOf("2001:db8::2"), "https://[2001:db8::2]:8006");
  });

  it("avoids the addresses of a host that is off", async () => {
    const { replies } = hosts[0];
    replies["/nodes"].push({ node: "two", status: "offline" }, { node: "three", status: "offline" });
    replies["/cluster/status"] = [{ name: "home" }, { name: "two", ip: "192.0.2.10" }, { name: "three" }];
    replies["/cluster/config/nodes"] = [{ name: "three", ring0_addr: "three", ring1_addr: "192.0.2.11" }];
    assert.equal((await init()).luna.network.vip, "192.0.2.12");
  });

  it("saves no token from the variable of a host, and names that variable if it would win", async () => {
    const env = { PROXMOX_VE_API_TOKEN: token, PROXMOX_VE_API_TOKEN_ONE: token };
    const { steps } = await init({ env, options: { "create-token": true } });
    assert.deepEqual(steps, ["unset PROXMOX_VE_API_TOKEN PROXMOX_VE_API_TOKEN_ONE"]);
    const ask = async (text: string) => ({ User: token, Crea: "no" })[text.slice(0, 4)] ?? "";
    const kept = await init({ ask, env: { PROXMOX_VE_API_TOKEN_ONE: token } });
    assert.deepEqual([kept.tokens, kept.steps], [{}, []]);
  });

  it("tells two hosts with one name apart if DHCP gives them their addresses", async () => {
    hosts.push(await fakeHost("one"));
    for (const { replies, url } of hosts) {
      replies["/nodes/one/network"] = [{ iface: "vmbr0", type: "bridge", active: 1, method: "dhcp" }];
      replies["/nodes"][0].ssl_fingerprint = url;
    }
    await assert.rejects(init(), /both have a host named one/);
  });

  it("keeps no state in the home folder of a CI job, and says where the passphrase is not", async () => {
    const HOME = mkdtempSync(join(tmpdir(), "orrery-home-"));
    const run = async (folder: string, more: object) => {
      // In a new VLAN, no address is probed.
      const args = ["init", "--insecure", "--network", "vlan", "--folder", join(HOME, folder)];
      const env = {
        HOME,
        ORRERY_IN_TESTS: "1",
        PROXMOX_VE_ENDPOINT: hosts[0].url,
        PROXMOX_VE_API_TOKEN: token,
        ...more,
      };
      return (await promisify(execFile)(process.execPath, [join(projectFolder, "src/cli/main.ts"), ...args], { env }))
        .stdout;
    };
    try {
      assert.match(await run("job", { CI: "true" }), /in the backend of your Pulumi login/);
      assert.match(await run("own", { PULUMI_CONFIG_PASSPHRASE: "own" }), /Also back up the passphrase/);
    } finally {
      rmSync(HOME, { recursive: true });
    }
  });

  it("gives a script the same files with and without the variables of an endpoint", async () => {
    const options = { endpoint: [], fingerprint: [] };
    const withoutSiteId = async (env: object) => {
      const text = JSON.stringify(await init({ options, env }));
      return text.replaceAll(/"siteId":"(\w+)"/.exec(text)[1], "random");
    };
    const plain = await withoutSiteId({});
    for (const PROXMOX_VE_ENDPOINT of [hosts[0].url, "http://not a URL"]) {
      const env = { PROXMOX_VE_ENDPOINT, PROXMOX_VE_API_TOKEN: token, PROXMOX_VE_INSECURE: "true" };
      assert.equal(await withoutSiteId(env), plain);
    }
    assert.deepEqual(hosts[0].requests, []);
  });

  it("reads PROXMOX_VE_ENDPOINT for an option that needs it, with the token of that host", async () => {
    const env = { PROXMOX_VE_ENDPOINT: hosts[0].url, PROXMOX_VE_API_TOKEN_TEST: token };
    assert.equal((await init({ options: { endpoint: [] }, env })).isConnected, true);
  });

  it("asks again after a wrong secret, and saves a typed token", async () => {
    const secrets = ["wrong", "right"];
    const ask = async (text: string, isSecret: boolean) =>
      isSecret ? secrets.shift() : ({ Does: "yes", User: "root@pam!setup", Crea: "no" }[text.slice(0, 4)] ?? "");
    const { tokens } = await init({ ask, env: {}, options: { fingerprint: [] } });
    assert.deepEqual([tokens, changes()], [{ PROXMOX_VE_API_TOKEN: token }, []]);
  });

  it("names the steps for a token that can only read, and for variables that would win", async () => {
    hosts[0].privileges.splice(0, Infinity, "Sys.Audit");
    const { steps } = await init({ env: { PROXMOX_VE_API_TOKEN: token, PROXMOX_VE_ENDPOINT: "https://127.0.0.1:1" } });
    assert.equal(steps[0], "unset PROXMOX_VE_ENDPOINT");
    assert.match(steps[1], /tokens \| ssh root@127.0.0.1 sh$/);
    assert.match(steps[2], /^export PROXMOX_VE_API_TOKEN=/);
  });

  for (const given of [[], ["AB:CD"]]) {
    it(`sends no credentials with the fingerprints [${given}]`, async () => {
      await assert.rejects(
        init({ options: { fingerprint: given } }),
        new RegExp(`has the fingerprint ${fingerprint};`),
      );
      assert.deepEqual(hosts[0].requests, []);
    });
  }

  it("needs one endpoint of a Proxmox cluster, and refuses two hosts with one name", async () => {
    hosts.push(await fakeHost("one"));
    assert.equal((await init()).shared.proxmox.endpoint, hosts[0].url);
    hosts.push(await fakeHost("one", { cidr: "192.0.2.3/24" }));
    await assert.rejects(init(), /both have a host named one/);
  });

  it("proposes no network that only some hosts have", async () => {
    hosts.push(await fakeHost("two", { cidr: "198.51.100.3/24" }));
    await assert.rejects(init(), /--network is required, because the bridges have no common IPv4 network/);
  });

  for (const [given, message] of [
    [{ hosts: "two" }, /--hosts must be some of one,/],
    [{ "disk-storage": "local" }, /\(one has local-lvm, nas\), got "local"/],
    [{ bridge: "vmbr0,tow=vmbr1" }, /--bridge must be a bridge/],
    [{ vip: "192.0.2.2" }, /192.0.2.2 belongs to host one/],
    [{ dhcp: "100-200" }, /--dhcp must be none, unknown, or/],
    [{ dhcp: "192.0.2.1-192.0.2.252" }, /--addresses is required, because init has found too few/],
    [{ addresses: "192.0.2.30" }, /--addresses must be 3 free addresses/],
    [{ pool: "a b" }, /proxmox\.pool/],
  ]) {
    it(`refuses ${JSON.stringify(given)} before it changes a host`, async () => {
      await assert.rejects(init({ given, options: { "create-token": true } }), message);
      assert.deepEqual(changes(), []);
    });
  }

  it("accepts a name, and the URL of the web interface", () => {
    const typed = ["pve", "pve:443", "https://pve:8006/#v1:0", "http://pve", "root@pam!a=secret", "pve/x"];
    assert.deepEqual(typed.map(endpointOf), [
      "https://pve:8006",
      "https://pve",
      "https://pve:8006",
      undefined,
      undefined,
      undefined,
    ]);
  });

  it("chooses a size that fits", () => {
    const size = (memoryGiB: number[], disks = { name: "lvm", freeGiB: 500 }) =>
      Object.values(
        clusterSize(memoryGiB.map((free, index) => ({ name: "abcd"[index], threads: 2, freeMiB: free * 1024, disks }))),
      )
        .map(({ hosts, cores, memoryMiB, diskGiB }) =>
          hosts.length > 0 ? `${hosts.join("")} ${cores} ${memoryMiB} ${diskGiB}` : "-",
        )
        .join(", ");
    assert.equal(size([2, 30, 30, 30]), "bcd 2 4096 32, bcd 2 8192 64");
    assert.equal(size([30, 30, 30], { name: "ceph", freeGiB: 130, isShared: true }), "abc 2 4096 20, abc 2 8192 20");
    assert.equal(size([14]), "a 2 4096 32, aa 2 4096 64");
    assert.equal(size([3, 4]), "b 2 3072 32, a 2 2048 64");
    assert.equal(size([4]), "a 2 3072 32, -");
    assert.equal(size([3, 3, 3]), "a 2 2048 32, bc 2 2048 64");
    assert.throws(() => size([3]), /4096 MiB of free memory .* but a has 2, 3072 MiB/);
  });
});

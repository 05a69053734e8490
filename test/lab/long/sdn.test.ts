import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { join } from "node:path";
import type { ProxmoxState, SdnObject } from "../../../src/lab/proxmox/state.ts";
import { withPulumi } from "../support/automation.ts";
import { changesOf, importOf } from "../support/import.ts";
import { TestSite } from "../support/site.ts";

describe("the SDN of a data center with a zone of its own in the lab", () => {
  const site = new TestSite();
  const sdn = () => site.world().parts.proxmox?.sdn ?? assert.fail();
  const change = (change: (sdn: ProxmoxState["sdn"]) => void) =>
    site.changeWorld(({ parts }) => change(parts.proxmox?.sdn ?? assert.fail()));
  const up = async (name: string) => (await withPulumi(site, name, (stack, options) => stack.up(options))).join("\n");
  const zone: SdnObject = { kind: "zone", id: "office", config: { resourceId: "office" } };
  const setNetwork = (network: object) => site.edit("luna", (config) => Object.assign(config, { network }));

  before(async () => {
    site.edit("shared", (config) => {
      const { hosts } = config.proxmox as { hosts: Record<string, unknown> };
      hosts.pve01 = { addresses: ["10.255.0.1"] };
      config.sdn = { exitNodes: ["pve01"] };
    });
    site.edit("luna", (config) => Object.assign(config, { controlPlanes: { count: 1 }, workers: {}, addons: {} }));
    setNetwork({ mode: "sdn" });
    await site.pass(1);
  });
  after(() => site.remove());

  it("neither adopts nor deletes the controller of an administrator", async () => {
    const config = { sdnControllerEvpnId: "evpnctl", asn: 4_200_001_000, peers: ["10.255.0.1"] };
    const objects = { "controller/evpnctl": { kind: "controller", id: "evpnctl", config } satisfies SdnObject };
    const refusal = /the SDN controller evpnctl already exists, and Orrery did not create it/;
    for (const applied of [{}, objects]) {
      change((sdn) => Object.assign(sdn, { wanted: objects, applied }));
      await assert.rejects(site.succeed("up shared"), refusal);
      assert.match(await up("shared"), refusal);
      assert.deepEqual([sdn().wanted, sdn().applied], [objects, applied]);
    }
    change((sdn) => Object.assign(sdn, { wanted: {}, applied: {} }));
  });

  it("does not apply the pending changes of an administrator", async () => {
    change(({ wanted }) => Object.assign(wanted, { "zone/office": zone }));
    assert.match(await up("shared"), /would also apply pending changes that Orrery did not make \(zone office\)/);
    assert.deepEqual(sdn().applied, {});
    change(({ applied }) => Object.assign(applied, { "zone/office": zone }));
  });

  it("does not apply pending changes of fabrics and filters, or of the interfaces of a host", async () => {
    const pending = {
      pendingFabrics: ["core", "edge_pve01"],
      pendingFilters: {
        "prefix-lists": [["office", "deleted"]],
        "route-maps": [
          ["uplink", "new"],
          ["uplink", "changed"],
        ],
      },
      pendingInterfaces: { pve02: "+iface vmbr7 inet manual" },
    };
    change((sdn) => Object.assign(sdn, pending));
    assert.match(
      await up("shared"),
      /\(fabric core, fabric edge, prefix list office, route map uplink, interfaces of pve02\); apply or revert them in Datacenter > SDN and in pve02 > System > Network,/,
    );
    assert.deepEqual(sdn().pendingInterfaces, pending.pendingInterfaces);
    change((sdn) => Object.assign(sdn, { pendingFabrics: [], pendingFilters: {}, pendingInterfaces: {} }));
    assert.equal(await up("shared"), "");
    assert.deepEqual(sdn().applied, sdn().wanted);
  });

  it("does not take over a VNet of an administrator", async () => {
    const vnet: SdnObject = { kind: "vnet", id: "vnet102", config: { zone: "office", tag: 10_102 } };
    change(({ wanted }) => Object.assign(wanted, { "vnet/vnet102": vnet }));
    assert.match(await up("luna"), /the VNet vnet102 already exists with other settings/);
    assert.deepEqual(sdn().wanted["vnet/vnet102"], vnet);
    change(({ wanted }) => delete wanted["vnet/vnet102"]);
  });

  it("creates no VM while a host has skipped the VNet, and shows the log of its reload", async () => {
    change((sdn) => Object.assign(sdn, { withoutIpv6Route: ["pve02"] }));
    const errors = await up("luna");
    assert.match(
      errors,
      /the bridge vnet102 is missing on pve02; SNAT needs an IPv6 default route .* set `snat: ipv4`/,
    );
    assert.match(
      errors,
      /pve02: zone evpnz1 : vnet vnet102 : command '\/sbin\/ip route get 2001:4860:4860::8888' failed/,
    );
    assert.deepEqual(site.world().parts.proxmox?.vms, {});
  });

  it("translates one family", async () => {
    setNetwork({ mode: "sdn", snat: "ipv4" });
    assert.equal(await up("luna"), "");
    const translated = Object.values(sdn().applied).filter(({ config }) => config.snat);
    assert.deepEqual(
      translated.map(({ config }) => config.cidr),
      ["10.102.0.0/24"],
    );
  });

  it("applies again if a bridge is missing, although the stack file is unchanged", async () => {
    change((sdn) => Object.assign(sdn, { skipped: { pve03: { vnet102: "a cause that was fixed" } } }));
    const { luna } = await site.succeed("preview luna --only");
    assert.match(
      String(luna?.changes[0]?.effect),
      /apply the SDN again, because the bridge vnet102 is missing on pve03/,
    );
    assert.equal(await up("luna"), "");
    assert.deepEqual(sdn().skipped, { pve02: {} });
  });

  it("repairs its zone, and keeps the settings that the stack file does not have", async () => {
    change(({ wanted, applied }) => {
      for (const objects of [wanted, applied])
        Object.assign(objects["zone/evpnz1"]?.config ?? {}, { mtu: 1300, dns: "a" });
    });
    assert.equal(await up("shared"), "");
    const { mtu, dns } = sdn().applied["zone/evpnz1"]?.config ?? {};
    assert.deepEqual([mtu, dns], [1450, "a"]);
  });

  it("has not used the provider's zones and VNets, and leaves only the administrator's zone", async () => {
    for (const name of ["luna", "shared"]) {
      assert.doesNotMatch(site.read(`.orrery/lab/state/.pulumi/stacks/orrery/${name}.json`), /sdn\/(zone|vnet)/);
      await site.succeed(`destroy ${name} --yes`);
    }
    assert.deepEqual([sdn().applied, sdn().wanted], Array(2).fill({ "zone/office": zone }));
  });
});

describe("an EVPN controller with two addresses of a host, as version 1.1 created it", () => {
  const site = new TestSite(["shared"]);
  after(() => site.remove());

  it("keeps its peers, also after the import of a lost state", async () => {
    const addresses = ["10.255.0.1", "fd00:255::1"];
    site.edit("shared", (config) => {
      Object.assign(Object(config.proxmox).hosts, { pve01: { addresses } });
      config.sdn = { peers: addresses };
    });
    await site.succeed("up shared");
    site.edit("shared", (config) => Object.assign(config, { sdn: {} }));
    assert.deepEqual(changesOf((await site.succeed("preview shared")).shared), []);
    rmSync(join(site.folder, ".orrery/lab/state"), { recursive: true });
    assert.deepEqual((await importOf(site, "shared")).warnings, []);
    assert.deepEqual(changesOf((await site.succeed("preview shared")).shared), []);
  });
});

import assert from "node:assert/strict";
import type { ProxmoxState, SdnObject } from "../../../src/lab/proxmox/state.ts";
import { withPulumi } from "../support/automation.ts";
import { oneNodeSite } from "../support/common-sites.ts";
import { runInLab } from "../support/lab-command.ts";
import { asAdministrator } from "../support/other-guests.ts";
import type { TestSite } from "../support/site.ts";

const office = { vni: 200, subnets: [{ cidr: "10.200.0.0/24", gateway: "10.200.0.254" }] };
const subnetId = "evpnz1-10.200.0.0-24";

describe("the SDN with guests and objects of others", () => {
  let site: TestSite;
  const proxmox = () => site.world().parts.proxmox ?? assert.fail();
  const change = (change: (state: ProxmoxState) => void) =>
    site.changeWorld(({ parts }) => change(parts.proxmox ?? assert.fail()));
  const setSdn = (sdn?: object) =>
    site.edit("shared", (config) => Object.assign(config, { sdn: sdn && { peers: ["10.255.0.1"], ...sdn } }));
  /** Deletes the objects whose keys match, adds others, and applies the SDN. */
  const replace = (deleted: RegExp, ...added: SdnObject[]) =>
    change(({ sdn }) => {
      for (const key of Object.keys(sdn.wanted)) if (deleted.test(key)) delete sdn.wanted[key];
      for (const object of added) sdn.wanted[`${object.kind}/${object.id}`] = object;
      sdn.applied = sdn.wanted;
    });
  const vnet = (id: string, tag: number): SdnObject => ({ kind: "vnet", id, config: { zone: "evpnz1", tag } });
  const subnet = (vnet: string): SdnObject => ({
    ...{ kind: "subnet", id: subnetId },
    config: { vnet, cidr: "10.200.0.0/24", gateway: "10.200.0.1" },
  });
  const destroy = async (stack: string) =>
    (await withPulumi(site, stack, (plain, options) => plain.destroy({ ...options, runProgram: true }))).join("\n");
  const connect = (vmId: number, name: string, bridge: string, more = {}) =>
    asAdministrator(site, (admin) => admin.create(vmId, name, { networkDevices: [{ bridge }], ...more }));
  /** Checks that a command is refused before it changes anything in Proxmox VE. */
  async function isRefused(run: () => Promise<unknown>, reason: RegExp): Promise<void> {
    const objects = () => {
      const { sdn, vms, files } = proxmox();
      return [sdn.wanted, sdn.applied, Object.keys(vms), files];
    };
    const before = objects();
    assert.match(String(await run().catch(String)), reason);
    assert.deepEqual(objects(), before);
  }

  beforeEach(() => {
    site = oneNodeSite();
    setSdn({ vnets: { office } });
    site.edit("luna", (config) => Object.assign(config, { network: { mode: "sdn" } }));
  });
  afterEach(() => site.remove());

  it("keeps a VNet of a cluster until its other guests have left it", async () => {
    await site.deploy("luna");
    await connect(200, "nas", "vnet102", { started: false });
    const reason = /cannot delete the VNet vnet102, because it is used by VM 200 \\?"nas\\?"; connect them to another/;
    await isRefused(() => site.succeed("destroy luna --yes"), reason);
    await isRefused(() => destroy("luna"), reason);
    change(({ vms }) => Object.assign(vms[200]?.config.networkDevices[0], { bridge: "office" }));
    // The cluster's own VMs still exist in a preview.
    let plan = "";
    const onOutput = (text: string) => (plan += text);
    await withPulumi(site, "luna", (plain, options) =>
      plain.previewDestroy({ ...options, runProgram: true, onOutput }),
    );
    assert.match(plan, /VNet vnet102/);
    assert.doesNotMatch(plan, /cannot delete/);
    assert.equal(await destroy("luna"), "");
    assert.deepEqual([Object.keys(proxmox().vms), proxmox().sdn.applied["vnet/vnet102"]], [["200"], undefined]);
  });

  it("keeps a VNet that has left the stack file while a container uses it, or a guest cannot be read", async () => {
    await site.deploy("shared");
    setSdn({});
    const containers = { 300: { host: "pve02", name: "dns", net0: "name=eth0,bridge=office" } };
    change((state) => Object.assign(state, { containers }));
    await isRefused(() => site.succeed("up shared"), /VNet office, because it is used by container 300/);
    change((state) => Object.assign(state, { offlineHosts: ["pve02"] }));
    await isRefused(() => site.succeed("up shared"), /container 300 cannot be read \(its host pve02 is offline\)/);
    change((state) => Object.assign(state, { offlineHosts: [], containers: { 300: { host: "pve02", name: "dns" } } }));
    await site.succeed("up shared");
    assert.deepEqual(Object.keys(proxmox().sdn.applied).sort(), ["controller/evpnctl", "zone/evpnz1"]);
  });

  it("keeps the zone while it has guests or VNets of others", async () => {
    await site.deploy("shared");
    await connect(200, "desktop", "office", { nodeName: "pve03" });
    await isRefused(() => destroy("shared"), /VNet office, because it is used by VM 200/);
    site.edit("shared", (config) => delete Object(config.proxmox).hosts.pve03);
    await isRefused(() => site.succeed("up shared"), /cannot remove pve03 from the zone evpnz1, .* VM 200/);
    await asAdministrator(site, (admin) => admin.delete(200));
    replace(/^$/, vnet("guests", 300));
    await isRefused(() => destroy("shared"), /the zone evpnz1, because it has VNets .* \(guests\)/);
  });

  for (const [where, owner, deleted] of [
    ["another VNet", "guests", /^subnet/],
    ["a VNet that has taken the name of Orrery's", "office", /^subnet|^vnet/],
  ] as const) {
    it(`does not delete a subnet with Orrery's ID in ${where}`, async () => {
      await site.deploy("shared");
      replace(deleted, vnet(owner, 300), subnet(owner));
      // A refresh fails, or stores the other subnet.
      await site.refresh("shared").catch(() => {});
      setSdn({});
      await site.succeed("up shared");
      assert.deepEqual(proxmox().sdn.applied[`subnet/${subnetId}`], subnet(owner));
    });
  }

  it("replaces its own subnet, and reverts an edit of its own controller", async () => {
    await site.deploy("shared");
    change(({ sdn }) => Object.assign(sdn.wanted["controller/evpnctl"]?.config ?? {}, { asn: 65_000 }));
    setSdn({ vnets: { office: { vni: 201, subnets: [{ cidr: "10.200.0.0/24", gateway: "10.200.0.1" }] } } });
    await site.succeed("up shared --refresh");
    const { applied } = proxmox().sdn;
    assert.deepEqual(
      [applied[`subnet/${subnetId}`]?.config.gateway, applied["controller/evpnctl"]?.config.asn],
      ["10.200.0.1", 4_200_001_000],
    );
  });

  it("neither changes nor deletes a controller that has taken the name of Orrery's", async () => {
    await site.deploy("shared");
    const config = { sdnControllerEvpnId: "evpnctl", asn: 65_000, peers: ["192.0.2.1"] };
    replace(/./, { kind: "controller", id: "evpnctl", config });
    const reason = /the SDN controller evpnctl is no longer Orrery's/;
    await isRefused(() => destroy("shared"), reason);
    await isRefused(() => site.succeed("up shared --refresh"), reason);
    setSdn(undefined);
    site.edit("luna", (luna) => Object.assign(luna, { network: { mode: "vlan" } }));
    await isRefused(() => site.succeed("up shared"), reason);

    const [, urn = ""] = /state delete '([^']+)' --target-dependents -s shared/.exec(await destroy("shared")) ?? [];
    const words = ["--stack", "shared", "pulumi", "state", "delete", urn, "--target-dependents", "--yes"];
    assert.equal((await runInLab(site.folder, ["exec", ...words])).code, 0);
    await site.succeed("up shared");
    await site.succeed("destroy shared --yes");
    assert.deepEqual(proxmox().sdn.applied, { "controller/evpnctl": { kind: "controller", id: "evpnctl", config } });
  });
});

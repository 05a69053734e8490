import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { extractSync } from "tar";
import type { Properties } from "../../../src/lab/protocol/properties.ts";
import type { FirewallScope } from "../../../src/lab/proxmox/state.ts";
import { withPulumi } from "../support/automation.ts";
import { TestSite } from "../support/site.ts";

const ssh = { type: "in", action: "ACCEPT", dport: "22", comment: "administrator" };
const office = { name: "192.168.1.0/24" };

function firewallOf(site: TestSite) {
  const firewall = () => site.world().parts.proxmox?.firewall.cluster;
  return {
    firewall,
    rules: () => firewall()?.rules.map(({ comment }) => comment),
    members: () => firewall()?.ipsets.management?.cidrs.map(({ name }: Properties) => name),
    change: (change: (firewall: FirewallScope) => void) =>
      site.changeWorld(({ parts }) => change(parts.proxmox?.firewall.cluster ?? assert.fail())),
  };
}

describe("the firewall of the data center in the lab", () => {
  const site = new TestSite(["shared", "luna"]);
  const { firewall, rules, members, change } = firewallOf(site);
  const existing: FirewallScope = {
    options: { enabled: true, inputPolicy: "REJECT", outputPolicy: "DROP", forwardPolicy: "DROP" },
    rules: [ssh],
    ipsets: { management: { name: "management", cidrs: [office] } },
  };
  const set = (firewall: object) => site.edit("shared", (config) => Object.assign(config, { firewall }));
  before(async () => {
    site.edit("shared", ({ proxmox }) => {
      const hosts = { pve01: { addresses: ["10.0.0.1"] }, pve02: { addresses: ["10.0.0.2"] } };
      Object.assign(proxmox as object, { hosts });
    });
    await site.deploy("shared");
    site.changeWorld(({ parts }) => Object.assign(parts.proxmox?.firewall ?? {}, { cluster: existing }));
  });
  after(() => site.remove());

  it("keeps the policies that the stack file does not set", async () => {
    set({ enabled: true });
    await site.succeed("up shared");
    assert.deepEqual(firewall()?.options, existing.options);
  });

  it("shows its changes in a preview, and adds its entries to those of the administrator", async () => {
    set({ enabled: true, inputPolicy: "DROP", managementRanges: ["192.0.2.7/32", "::/0"] });
    const { shared } = await site.succeed("preview shared");
    assert.deepEqual(shared?.changes[0]?.effect?.split("\n").slice(2), [
      ...["192.0.2.7", "::/1", "8000::/1"].map((range) => `+ ${range} in the IP set management`),
      "+ rule that accepts 10.0.0.1",
      "+ rule that accepts 10.0.0.2",
      "~ policy_in: REJECT -> DROP",
    ]);
    assert.deepEqual(rules(), ["administrator"]);
    await site.succeed("up shared");
    assert.deepEqual(firewall()?.options, { ...existing.options, inputPolicy: "DROP" });
    assert.deepEqual(rules(), ["administrator", "orrery: host pve01", "orrery: host pve02"]);
    assert.deepEqual(members(), [office.name, "192.0.2.7", "::/1", "8000::/1"]);
  });

  it("restores a deleted rule, and cannot be replaced", async () => {
    change(({ rules }) => rules.pop());
    await site.succeed("up shared");
    assert.equal(rules()?.at(-1), "orrery: host pve02");
    assert.equal((await site.succeed("preview shared")).shared?.result, "unchanged");
    const replace = ["**data-center-firewall"];
    const errors = await withPulumi(site, "shared", (stack, options) => stack.up({ ...options, replace }));
    assert.match(String(errors), /the resource of the firewall cannot be replaced/);
  });

  it("refuses a security group of an administrator", async () => {
    const setGroups = (securityGroups: object) =>
      site.changeWorld(({ parts }) => Object.assign(parts.proxmox ?? {}, { securityGroups }));
    setGroups({ "cluster-102": { rules: [ssh] } });
    site.edit("luna", (config) => Object.assign(config, { controlPlanes: { count: 1 }, workers: {}, addons: {} }));
    const { stacks } = await site.run("up luna --only", undefined, { previewFirst: false });
    assert.match(
      JSON.stringify(stacks.at(-1)?.failure?.causes),
      /the security group cluster-102 already exists, and does not have the comment/,
    );
    setGroups({});
  });

  it("does not adopt a mapping of an administrator", async () => {
    const stick = { name: "stick", maps: [{ node: "pve01", id: "10c4:ea60" }] };
    site.changeWorld(({ parts }) => Object.assign(parts.proxmox ?? {}, { usbMappings: { stick } }));
    const setMappings = (usbMappings: object) =>
      site.edit("shared", ({ proxmox }) => Object.assign(proxmox as object, { usbMappings }));
    setMappings({ stick: [{ host: "pve01", id: "10c4:ea60" }] });
    assert.equal((await site.run("up shared", undefined, { previewFirst: false })).ok, false);
    setMappings({});
    await site.succeed("up shared");
    assert.deepEqual(site.world().parts.proxmox?.usbMappings, { stick });
  });

  it("is as before when it is removed from the stack file", async () => {
    await site.succeed("up luna --only");
    const later = { ...ssh, comment: "later" };
    change(({ rules }) => rules.unshift(later));
    set({ enabled: false });
    await site.succeed("up luna");
    assert.deepEqual(firewall(), { ...existing, rules: [later, ssh] });
  });

  // The provider 8.6.0 deletes the rules of a VM, but not its options.
  it("does not isolate nodes when it is enabled again", async () => {
    set({ enabled: true });
    await site.succeed("up luna");
    assert.deepEqual(site.recordsSince(0, "vm.cut-off"), []);
    assert.equal(site.world().parts.proxmox?.firewall["vm/102011"]?.options?.enabled, true);
  });
});

describe("the firewall that a release has deployed with the provider", () => {
  let site: TestSite;
  const path = ".orrery/lab/state/.pulumi/stacks/orrery/shared.json";
  const stored = (): Properties[] => JSON.parse(site.read(path)).checkpoint.latest.resources;
  const options = { enabled: true, inputPolicy: "DROP" };
  const ranges = ["fd00:0:0:10::/64", "10.0.10.0/24"];

  /** The release had a rule, and the policy ACCEPT. An administrator has closed the firewall, and added entries. */
  beforeEach(() => {
    site = new TestSite([]);
    const filter = (file: string) => !/(Pulumi\.sol\.yaml|stacks\/orrery\/sol\.json.*)$/.test(file);
    extractSync({ file: join(import.meta.dirname, "../stored", "ab304d04.tgz"), cwd: site.folder, filter });
    const state = JSON.parse(site.read(path));
    const { resources } = state.checkpoint.latest;
    const index = resources.findIndex(({ urn }: Properties) => urn.endsWith("::management"));
    const { urn, type, parent, provider } = resources[index];
    const rule = { type: "in", action: "ACCEPT", source: "10.255.0.1", comment: "host pve01" };
    const rulesType = "proxmoxve:firewall/rulesLegacy:RulesLegacy";
    const names = {
      urn: urn.replace(`${type}::management`, `${rulesType}::host-rules`),
      type: rulesType,
      id: "rule-1",
    };
    const values = { inputs: { rules: [rule] }, outputs: { rules: [{ ...rule, pos: 0 }] } };
    resources.splice(index, 0, { ...names, ...values, custom: true, parent, provider });
    writeFileSync(join(site.folder, path), JSON.stringify(state));
    site.changeWorld(({ parts }) => {
      const { sdn } = Object.assign(parts.proxmox ?? assert.fail(), { vms: {} });
      for (const objects of [sdn.wanted, sdn.applied]) {
        for (const key of Object.keys(objects)) if (/^(vnet|subnet)/.test(key)) delete objects[key];
      }
    });
    firewallOf(site).change((firewall) => {
      Object.assign(firewall, { options, rules: [ssh, rule] });
      firewall.ipsets.management?.cidrs.push(office);
    });
  });
  afterEach(() => site.remove());

  it("is never opened, and keeps the administrator's entries when the provider's resources leave the state", async () => {
    const { firewall, rules, members } = firewallOf(site);
    await site.succeed("up shared");
    site.edit("shared", (config) => Object.assign(config.firewall as object, { managementRanges: [ranges[0]] }));
    await site.succeed("up shared");
    assert.deepEqual(
      stored().filter(({ type }) => /firewall/.test(type)),
      [],
    );
    assert.deepEqual(
      [rules(), members()],
      [
        ["administrator", "orrery: host pve01"],
        [ranges[0], office.name],
      ],
    );
    const policies = site.recordsSince(0, "firewall.change").map(({ details }) => details?.inputPolicy);
    assert.deepEqual([new Set(policies), firewall()?.options], [new Set(["DROP"]), options]);
  });

  it("is left unchanged by a destroy before the first up", async () => {
    const before = firewallOf(site).firewall();
    const errors = await withPulumi(site, "shared", (stack, options) =>
      stack.destroy({ ...options, runProgram: true }),
    );
    assert.deepEqual([errors, firewallOf(site).firewall()], [[], before]);
  });
});

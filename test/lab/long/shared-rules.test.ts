import assert from "node:assert/strict";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Properties } from "../../../src/lab/protocol/properties.ts";
import { withPulumi } from "../support/automation.ts";
import { twoNodeSite } from "../support/common-sites.ts";
import { changesOf, importOf } from "../support/import.ts";
import type { TestSite } from "../support/site.ts";

const byHand = { type: "in", action: "ACCEPT", proto: "tcp", dport: "30080", comment: "by hand" };
const ofNode = "what may reach the nodes";
const [group, worker] = ["cluster-102", "vm/102021"];

function firewallSite() {
  const site: TestSite = twoNodeSite();
  const set = (firewall: object) => site.edit("shared", (config) => Object.assign(config, { firewall }));
  const proxmox = () => site.world().parts.proxmox ?? assert.fail();
  set({ enabled: true, managementRanges: ["10.0.10.0/24"] });
  const comments = (list?: { rules: Properties[] }) => list?.rules.map(({ comment }) => comment);
  return {
    site,
    set,
    proxmox,
    ofGroup: () => comments(proxmox().securityGroups[group]),
    ofWorker: () => comments(proxmox().firewall[worker]),
    ranges: () =>
      proxmox().securityGroups[group]?.rules.flatMap((rule) => (rule.dport === "50000,6443" ? rule.source : [])),
    addRules: () =>
      site.changeWorld(({ parts }) => {
        for (const list of [parts.proxmox?.securityGroups[group], parts.proxmox?.firewall[worker]])
          list?.rules.unshift(byHand);
      }),
  };
}

describe("firewall rules that an administrator adds to a node and to its security group", () => {
  const { site, set, proxmox, ofGroup, ofWorker, ranges, addRules } = firewallSite();
  const isUnchanged = async () => assert.equal((await site.succeed("preview luna --only")).luna?.result, "unchanged");
  before(async () => {
    await site.deploy("luna");
    addRules();
  });
  after(() => site.remove());

  it("survive a refresh within an update, and one before it", async () => {
    const before = proxmox();
    const errors = await withPulumi(site, "luna", (stack, options) => stack.up({ ...options, refresh: true }));
    const { luna } = await site.succeed("up luna --only --refresh");
    assert.deepEqual([errors, luna?.changes], [[], []]);
    assert.deepEqual([proxmox().firewall, proxmox().securityGroups], [before.firewall, before.securityGroups]);
  });

  it("stop the provider's update if they could not be read for the plan", async () => {
    set({ enabled: true, managementRanges: ["10.0.20.0/24"] });
    const fault = { operation: "GET /cluster/firewall/groups/{group}", kind: "error", times: 1 } as const;
    const errors = await withPulumi(site, "luna", (stack, options) => stack.up(options), [fault]);
    assert.match(errors.join(), /would delete rules that Orrery did not add: IN ACCEPT proto tcp dport 30080/);
    assert.equal(ofGroup()?.[0], "by hand");
  });

  it("survive a new management range, which the preview shows", async () => {
    set({ enabled: true, managementRanges: ["10.0.20.0/24"] });
    const { luna } = await site.succeed("preview luna --only");
    const line = (source: string) =>
      `rule of the security group ${group}: IN ACCEPT proto tcp source ${source} dport 50000,6443 (Talos API, Kubernetes API)`;
    assert.deepEqual(
      luna?.changes.map(({ effect }) => effect?.split("\n").slice(1)),
      [[`+ ${line("10.0.20.0/24")}`, `- ${line("10.0.10.0/24")}`]],
    );
    await site.succeed("up luna");
    assert.deepEqual([ofGroup()?.[0], ranges()], ["by hand", ["10.0.20.0/24"]]);
    await isUnchanged();
  });

  it("survive the repair of Orrery's own rules, and a return to the range in the provider's state", async () => {
    site.changeWorld(({ parts }) => parts.proxmox?.firewall[worker]?.rules.pop());
    set({ enabled: true, managementRanges: ["10.0.10.0/24"] });
    await site.succeed("up luna --only --refresh");
    assert.deepEqual([ofWorker(), ofGroup()?.[0], ranges()], [["by hand", ofNode], "by hand", ["10.0.10.0/24"]]);
  });

  it("are all that is left when the firewall is disabled", async () => {
    set({ enabled: false });
    const { luna } = await site.succeed("preview luna --only");
    const effects = luna?.changes.map(({ effect }) => effect).join("\n") ?? "";
    assert.match(effects, /- rule of VM 102021: GROUP cluster-102/);
    assert.doesNotMatch(effects, /by hand|- security group/);
    await site.succeed("up luna");
    assert.deepEqual([ofWorker(), ofGroup()], [["by hand"], ["by hand"]]);
  });

  it("do not prevent enabling it again", async () => {
    set({ enabled: true, managementRanges: ["10.0.20.0/24"] });
    await site.succeed("up luna");
    assert.deepEqual([ofWorker(), ofGroup()?.[0], ranges()], [["by hand", ofNode], "by hand", ["10.0.20.0/24"]]);
    assert.deepEqual([proxmox().firewall[worker]?.options?.enabled, site.recordsSince(0, "vm.cut-off")], [true, []]);
    await isUnchanged();
  });

  it("survive the import of a lost state", async () => {
    const before = [ofWorker(), ofGroup()];
    rmSync(join(site.folder, ".orrery/lab/state"), { recursive: true });
    assert.doesNotMatch((await importOf(site, "luna")).warnings.join(), /not imported/);
    const { luna } = await site.succeed("preview luna --only");
    assert.doesNotMatch(changesOf(luna).join(), /-rules|RulesLegacy|GroupLegacy/);
    await site.succeed("up luna");
    assert.deepEqual([ofWorker(), ofGroup()], before);
  });

  it("survive a destroy, and so does a group that another guest uses", async () => {
    const before = ofGroup();
    site.changeWorld(({ parts }) => {
      const { firewall } = Object.assign(parts.proxmox ?? assert.fail(), {
        containers: { 300: { host: "pve01", name: "dns" } },
      });
      firewall["vm/300"] = { rules: [{ securityGroup: group }], ipsets: {} };
    });
    const errors = await withPulumi(site, "luna", (stack, options) => stack.destroy({ ...options, runProgram: true }));
    assert.deepEqual([errors, proxmox().vms, ofGroup()], [[], {}, before]);
  });
});

describe("such rules in lists that an earlier release has stored", () => {
  let lab: ReturnType<typeof firewallSite>;
  beforeEach(async () => {
    lab = firewallSite();
    await lab.site.deploy("luna");
    const path = ".orrery/lab/state/.pulumi/stacks/orrery/luna.json";
    const state = JSON.parse(lab.site.read(path));
    for (const resource of state.checkpoint.latest.resources) {
      delete resource.outputs?.firewallRules;
      if (!/RulesLegacy|GroupLegacy/.test(resource.type)) continue;
      delete resource.retainOnDelete;
      resource.resourceHooks = { ...resource.resourceHooks, BeforeDelete: undefined };
    }
    writeFileSync(join(lab.site.folder, path), JSON.stringify(state));
    lab.addRules();
  });
  afterEach(() => lab.site.remove());

  it("survive a refresh and a new range in the first up", async () => {
    lab.set({ enabled: true, managementRanges: ["10.0.20.0/24"] });
    await lab.site.succeed("up luna --only --refresh");
    assert.deepEqual(
      [lab.ofWorker(), lab.ofGroup()?.[0], lab.ranges()],
      [["by hand", ofNode], "by hand", ["10.0.20.0/24"]],
    );
  });

  it("are reported until the first up if Orrery could have written them", async () => {
    lab.site.changeWorld(({ parts }) => {
      const rules = parts.proxmox?.securityGroups[group]?.rules ?? assert.fail();
      rules.push({ ...rules.find(({ dport }) => dport === "50000,6443"), source: "10.0.30.0/24" });
    });
    await withPulumi(lab.site, "luna", (stack, options) => stack.refresh(options));
    const warnings = async (command: string) => (await lab.site.succeed(command)).luna?.warnings.join() ?? "";
    assert.match(await warnings("up luna --only"), /cannot tell whether it added them: [^;]*source 10\.0\.30\.0\/24/);
    assert.doesNotMatch(await warnings("preview luna --only"), /cannot tell/);
    assert.deepEqual(lab.ranges(), ["10.0.10.0/24", "10.0.30.0/24"]);
  });

  it("survive if the first up disables the firewall", async () => {
    lab.set({ enabled: false });
    for (const _ of ["retains", "deletes"]) await lab.site.succeed("up luna");
    assert.deepEqual([lab.ofWorker(), lab.ofGroup()], [["by hand"], ["by hand"]]);
  });
});

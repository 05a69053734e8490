import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { previewMarkdown } from "../../../src/cli/review/markdown.ts";
import { renderOutcome } from "../../../src/cli/summary/outcome-text.ts";
import { referenceTo } from "../../../src/config/secret-text.ts";
import { caseFolder } from "../../unit/program/plan/cases.ts";
import { withPulumi } from "../support/automation.ts";
import { previewedUp } from "../support/previewed-up.ts";
import { TestSite } from "../support/site.ts";

describe("previews of changes to running nodes", function () {
  this.timeout(900_000);
  let site: TestSite;
  beforeEach(() => {
    site = new TestSite([]);
    cpSync(caseFolder("storage-moved-preview"), site.folder, { recursive: true });
  });
  afterEach(() => site.remove());

  const set = (settings: object) => site.edit("x", (config) => Object.assign(config, settings));
  const moveDisks = () =>
    site.changeWorld(({ parts }) => {
      for (const { config, volumes } of Object.values(parts.proxmox?.vms ?? {})) {
        config.disks[0].datastoreId = "tank";
        Object.assign(volumes.scsi0 ?? {}, { storage: "tank" });
      }
    });

  it("show the restarts after disks were moved to another storage", async () => {
    await site.deploy("x");
    set({ nodes: { storage: "tank" } });
    await assert.rejects(
      site.succeed("preview x --only --refresh"),
      /move scsi0 of xcp01, scsi0 of xwk01 in .* EFI disk and cloud-init drive/,
    );
    moveDisks();
    const { changes } = await previewedUp(site, "x", "--only --refresh");
    const values = ["efidisk0", "cloud-init"].map((disk) => `${disk}.storage: "local-lvm" -> "tank"`);
    assert.deepEqual(
      changes.map((each) => [each.effect, each.values]),
      Array(2).fill(["hardware, with a drain and a restart", values]),
    );
  });

  it("name the steps that move a VM without a guest agent", async () => {
    site.edit("shared", (config) => Object.assign(config.releases.stable, { extensions: [] }));
    await site.succeed("up x");
    set({ nodes: { storage: "tank" } });
    moveDisks();
    const { x } = await site.succeed("preview x --only --refresh");
    const effect = x?.changes.find(({ urn }) => urn.endsWith("xwk01"))?.effect ?? "";
    const target = /which `up` rejects: .*--target '(.*)'/.exec(effect)?.slice(1) ?? assert.fail(effect);
    site.changeWorld(({ parts }) => {
      Object.assign(parts.proxmox?.vms[50021] ?? {}, { status: "stopped" });
      Object.assign(parts.talos?.machines["vm/50021"] ?? {}, { phase: "off" });
    });
    await site.refresh("x");
    assert.deepEqual(await withPulumi(site, "x", (stack, options) => stack.up({ ...options, target })), []);
    const vm = site.world().parts.proxmox?.vms[50021];
    assert.deepEqual([vm?.status, vm?.volumes.ide2?.storage], ["running", "tank"]);
  });

  it("show old and new values, but no secret that has left the stack file, also after a failed up", async () => {
    const patches = (sysctls: object) => ({ machine: { patches: [{ machine: { sysctls } }] } });
    set({ workers: {}, ...patches({ "vm.swappiness": "60", "kernel.domainname": referenceTo("word") }) });
    await site.deploy("x");
    set(patches({ "vm.swappiness": "10" }));
    const outcome = await site.run("preview x --only");
    const secret = /domainname"\]: \[hidden\] -> nothing/;
    for (const text of [renderOutcome(outcome, site.folder), previewMarkdown(outcome).text]) {
      assert.match(text, /update +node xcp01: .*swappiness"\]: "60" -> "10"/s);
      assert.match(text, secret);
    }
    const faults = [{ provider: "talos", operation: "update", kind: "error" } as const];
    assert.equal((await site.run("up x --only", undefined, { faults })).ok, false);
    assert.match(renderOutcome(await site.run("preview x --only"), site.folder), secret);
  });

  it("hide a value that has become a secret in an up without changes", async () => {
    const domain = (name: string) => ({
      machine: { patches: [{ machine: { sysctls: { "kernel.domainname": name } } }] },
    });
    set({ workers: {}, ...domain("sesame") });
    await site.deploy("x");
    await withPulumi(site, "x", (stack) => stack.setConfig("orrery:word", { value: "sesame", secret: true }));
    set(domain(referenceTo("word")));
    assert.equal((await site.succeed("up x --only", undefined, true)).x?.result, "unchanged");
    set(domain("open"));
    const { x } = await site.succeed("preview x --only");
    assert.deepEqual(x?.changes[0]?.values, ['machine.sysctls["kernel.domainname"]: [hidden] -> "open"']);
  });

  it("name the reboots of a canary and of a new address, and the drains of removed nodes", async () => {
    const release = (talos: string) =>
      site.edit("shared", (config) => Object.assign(config.releases.stable, { talos }));
    const box = { name: "box", role: "worker", suffix: 31, installDisk: "/dev/sda", macAddress: "02:00:00:00:00:31" };
    release("v1.13.9");
    set({ metal: [box] });
    await site.succeed("up x");
    set({ metal: [{ ...box, addresses: ["192.168.7.61"] }] });
    await previewedUp(site, "x");
    release("v1.14.1");
    await site.succeed("up shared");
    // Only Talos 1.13 reboots for this patch.
    const patches = [{ machine: { udev: { rules: ['KERNEL=="tun", MODE="0666"'] } } }];
    set({ rollout: { canaries: ["xwk01"] }, machine: { patches } });
    await previewedUp(site, "x");

    set({ rollout: {}, workers: {}, metal: [] });
    const effects = ["leaves the cluster, with a drain", "leaves the cluster, with a drain and a reset of its machine"];
    let printed = "";
    await withPulumi(site, "x", async (stack) => {
      printed = (await stack.preview()).stdout;
    });
    assert.match(printed, new RegExp(`\\(xwk01\\):\\s+${effects[0]}`));
    const { changes } = await previewedUp(site, "x");
    assert.deepEqual(
      changes.flatMap(({ operation, effect = [] }) => (operation === "delete" ? effect : [])).sort(),
      effects,
    );
  });

  for (const count of [0, 2]) {
    it(`show the reboot of a renamed bare-metal control plane next to ${count} others`, async () => {
      const named = (name: string) => ({
        metal: [{ name, role: "controlplane", suffix: 15, installDisk: "/dev/sda", interface: "eth0" }],
      });
      set({ controlPlanes: { count }, workers: {}, ...named("one") });
      await site.succeed("up x");
      set(named("two"));
      const mark = site.mark();
      const { changes } = await previewedUp(site, "x");
      assert.ok(changes.some(({ effect }) => effect === "name one -> two, with a reboot"));
      const events = site
        .recordsSince(mark)
        .filter(({ kind }) => /^node\.(drain|reboot|register|reset)|etcd\.leave/.test(kind));
      assert.deepEqual(
        events.map(({ kind, subject }) => `${kind} ${subject}`),
        ["node.drain one", "node.reboot one", "node.register two"],
      );
      assert.equal((await site.succeed("preview x --only")).x?.result, "unchanged");
    });
  }
});

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { stringify } from "yaml";
import { answerDecisions } from "../../support/decisions.ts";
import { homeCluster, homeShared, lan, ownRanges } from "../../support/home-site.ts";
import { TestSite } from "../support/site.ts";

describe("an image storage that also holds disks, with downstream clusters", () => {
  const site = new TestSite([]);
  const write = (stack: string, config: object) =>
    writeFileSync(join(site.folder, `Pulumi.${stack}.yaml`), stringify({ config }));
  const refusal = async () =>
    (await site.run("up x")).stacks.map(({ failure }) => failure?.causes[0]?.message ?? "").join("\n");
  const vms = () => Object.values(site.world().parts.proxmox?.vms ?? {});

  before(() => {
    const shared = homeShared();
    shared.proxmox.storages.local.content.push("images");
    write("shared", { "orrery:shared": shared });
    const cluster = homeCluster({ network: ownRanges, workers: 1 }, { network: lan });
    // The stack files alone reveal this second decision.
    cluster.downstream.addons = { ...cluster.downstream.addons, "proxmox-csi": true };
    cluster.addons = { ...cluster.addons, "external-secrets": true };
    write("x", { "orrery:cluster": cluster });
  });
  after(() => site.remove());

  it("is refused before the first VM together with the other decisions, and passes once it is accepted", async () => {
    const text = await refusal();
    assert.match(text, /Cluster API's token can read and delete the VM disks on local/);
    assert.match(text, /x needs 2 decisions/);
    assert.deepEqual(vms(), []);
    answerDecisions(site.folder, text, "accept");
    await site.succeed("up x");
  });

  it("is left with the printed lines, which neither restart nor replace a machine", async () => {
    site.edit("x", ({ downstream }) => delete downstream.proxmox.allowMixedImageStorage);
    answerDecisions(site.folder, await refusal(), "fix");
    const machines = () => vms().flatMap(({ vmId, status, config }) => (config.template ? [] : `${vmId} ${status}`));
    const [before, mark] = [machines(), site.mark()];
    await site.succeed("up x");
    assert.deepEqual([machines(), site.recordsSince(mark).filter(({ kind }) => /^node\./.test(kind))], [before, []]);
    assert.match(vms().find(({ config }) => config.template)?.config.cdrom.fileId, /^orrery-iso:/);
  });
});

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { followEdit } from "../../support/follow-edit.ts";
import { TestSite } from "../support/site.ts";

describe("the upgrade of Rook from 1.19 to 1.20 in the lab", () => {
  const site = new TestSite(["shared", "x"], "../test/lab/cases/ceph-on-default-workers");
  after(() => site.remove());
  const setDefaults = (defaults: string): void =>
    site.edit("shared", ({ releases }) => Object.assign(Object(releases).stable, { defaults }));
  const drivers = () =>
    Object.values(site.world().parts.kubernetes?.clusters ?? {})
      .flatMap(({ objects }) => Object.values(objects))
      .filter(({ kind }) => kind === "Driver");

  it("updates the drivers that Rook has created, without `adopt`, and keeps them after a failure", async () => {
    setDefaults("v1.4");
    await site.succeed("up x");
    const before = drivers().map(({ metadata }) => metadata.uid);
    setDefaults("v1.5");
    site.edit("shared", (config) => Object.assign(config, { confirm: true }));
    let question = "";
    const ask = async (lines: string[]) => {
      question = lines.join("\n");
      return false;
    };
    await site.run("up x", undefined, { ask });
    assert.match(question, /before you continue:\n.*start only while Ceph is healthy.*\n {2}upgrades permanently/);
    const faults = [
      { provider: "kubernetes", operation: "update", subject: "rook-ceph-cluster", kind: "error" } as const,
    ];
    const failed = await site.run("up x", undefined, { faults });
    assert.equal(failed.ok, false);
    assert.match(String(failed.stacks.at(-1)?.warnings), /start only while Ceph is healthy/);
    // A revert is refused, and its hint leads back to the raise.
    setDefaults("v1.4");
    followEdit(site.folder, JSON.stringify((await site.run("up x")).stacks.map(({ failure }) => failure)));
    await site.succeed("up shared");
    // The release now waits for a staging cluster.
    writeFileSync(
      join(site.folder, "Pulumi.y.yaml"),
      site.read("Pulumi.x.yaml").replace("id: 50", "id: 51").replace("x.example", "y.example"),
    );
    site.edit("x", (config) => Object.assign(config, { after: "y" }));
    await site.succeed("up x --only");
    assert.deepEqual(
      drivers().map(({ metadata, spec }) => [metadata.uid, spec.clusterName, spec.nodePlugin.serviceAccountName]),
      ["rbd", "cephfs"].map((type, index) => [before[index], "rook-ceph", `${type}-nodeplugin-sa`]),
    );
  });

  it("refuses earlier defaults, which would delete them", async () => {
    site.edit("x", (config) => {
      delete config.after;
      Object(config.addons)["rook-ceph"] = { chart: { version: "v1.20.7" } };
    });
    setDefaults("v1.4");
    const failures = JSON.stringify((await site.run("up x")).stacks.map(({ failure }) => failure));
    assert.match(failures, /the CSI drivers are missing/);
    assert.doesNotMatch(failures, /allowBreaking/);
    assert.equal(drivers().length, 2);
  });

  it("leaves them and their accounts to a chart that is added later", async () => {
    const kept = () =>
      Object.values(site.world().parts.kubernetes?.clusters ?? {})
        .flatMap(({ objects }) => Object.values(objects))
        .filter(({ kind, metadata }) => kind === "Driver" || /plugin-sa$|^rook-ceph-csi/.test(metadata.name))
        .map(({ metadata }) => metadata.uid);
    const before = kept();
    assert.ok(before.length >= 12);
    setDefaults("v1.5");
    const chart = { repository: "https://charts.example.net", name: "ceph-csi-drivers", version: "1.0.4" };
    site.edit("x", ({ addons }) => Object.assign(Object(addons), { drivers: { chart } }));
    await site.succeed("up x");
    assert.deepEqual(kept(), before);
    assert.equal((await site.succeed("preview x")).x?.result, "unchanged");
  });
});

import assert from "node:assert/strict";
import { join } from "node:path";
import { callInFolder } from "../../../src/lab/tools/folder.ts";
import { withPulumi } from "../support/automation.ts";
import { rebootOrder } from "../support/judge.ts";
import { TestSite } from "../support/site.ts";

const older = { talos: "v1.13.9", kubernetes: "1.34.1" };
const newer = { talos: "v1.14.1", kubernetes: "1.35.12" };

describe("canary nodes in the lab", () => {
  const site = new TestSite();

  async function publish(versions: typeof older): Promise<void> {
    site.edit("shared", (config) => {
      config.releases = { stable: { ...versions, cilium: "1.19.11", image: { source: "factory" } } };
    });
    await site.succeed("up shared");
  }

  const set = (settings: object) => site.edit("luna", (config) => void Object.assign(config, settings));
  const plainUp = () => withPulumi(site, "luna", (stack, options) => stack.up(options));
  const upgradesSince = (mark: number) =>
    site
      .recordsSince(mark)
      .filter(({ kind }) => /^(node|kubernetes)\.upgrade$/.test(kind))
      .map(({ subject, details }) => `${subject} ${details?.to}`);

  async function upgrades(): Promise<string[]> {
    const mark = site.mark();
    assert.deepEqual(await plainUp(), []);
    return upgradesSince(mark);
  }

  async function kubectl(line: string, object = {}): Promise<void> {
    const files = { kubeconfig: site.read(".orrery/lab/luna/kubeconfig"), "object.json": JSON.stringify(object) };
    const call = { args: ["--kubeconfig", "kubeconfig", ...line.split(" ")], files, env: {} };
    const { stderr, code } = await callInFolder(join(site.folder, ".orrery/lab"), "kubectl", call);
    assert.equal(code, 0, stderr);
  }

  async function status() {
    const { summary, conditions = [] } = (await site.succeed("status luna")).luna ?? {};
    assert.ok(summary?.kind === "cluster");
    return [summary.release.talos, summary.canaries, conditions.map(({ text }) => text)];
  }

  before(async () => {
    const workers = { wk: { count: 1, extensions: ["siderolabs/iscsi-tools"] } };
    set({ controlPlanes: { count: 1 }, workers, addons: {}, rollout: { canaries: ["lunawk01"] } });
    await publish(older);
    await site.succeed("up luna --only");
  });
  after(() => site.remove());

  it("returns a canary whose `up` has failed", async () => {
    await publish(newer);
    const mark = site.mark();
    const faults = [{ provider: "kubectl", operation: "uncordon", kind: "error", message: "refused" }];
    set({ rollout: { canaries: ["lunawk01"], healthTimeoutSeconds: 300 } });
    assert.equal((await site.run("up luna --only", undefined, { faults })).ok, false);
    assert.deepEqual(upgradesSince(mark), ["lunawk01 v1.14.1"]);
    assert.deepEqual(await status(), [
      older.talos,
      undefined,
      ["the change of the canaries of cluster luna has not finished"],
    ]);
    await publish(older);
    assert.deepEqual(await upgrades(), ["lunawk01 v1.13.9"]);
    assert.deepEqual(await status(), [older.talos, undefined, []]);
  });

  it("upgrades only the canary, gives a new node the previous release, and has nothing left to do", async () => {
    await publish(newer);
    site.edit("luna", (config) => void Object.assign(config.workers as object, { gp: { count: 1, firstSuffix: 41 } }));
    const { luna } = await site.succeed("preview luna --only");
    assert.match(luna?.upgrade ?? "", /v1.13.9 -> v1.14.1 +1 node reboots.*: lunawk01$/);
    assert.deepEqual(await upgrades(), ["lunawk01 v1.14.1"]);
    const canaries = { talos: newer.talos, nodes: ["lunawk01"], remaining: ["lunacp01", "lunagp01"] };
    assert.deepEqual(await status(), [older.talos, canaries, []]);
    assert.equal((await site.succeed("preview luna --only --refresh")).luna?.result, "unchanged");
  });

  it("installs the new system on a replaced canary, also after unused images were deleted", async () => {
    await site.pruneImages();
    await site.replace("luna", "lunawk01");
    assert.equal(site.world().parts.talos?.machines["vm/102021"]?.installed?.talosVersion, newer.talos);
    assert.deepEqual((await status())[2], []);
  });

  it("returns a worker that leaves the list, but no control plane", async () => {
    set({ rollout: { canaries: ["lunacp01"] } });
    const mark = site.mark();
    const faults = [{ provider: "kubectl", operation: "drain", kind: "error", skip: 1 }];
    assert.equal((await site.run("up luna --only", undefined, { faults })).ok, false);
    const failed = site.mark();
    assert.deepEqual(await plainUp(), []);
    assert.deepEqual(upgradesSince(mark), ["lunacp01 v1.14.1", "lunawk01 v1.13.9"]);
    assert.deepEqual(rebootOrder(site.recordsSince(failed)), ["lunawk01"], "the next run continues");
    set({ rollout: { canaries: ["lunawk01"] } });
    assert.match((await plainUp()).join(), /a control plane cannot return from Talos v1.14.1 .*: lunacp01/);
  });

  it("continues with the other nodes and Kubernetes, past a disruption budget that the preview names", async () => {
    const [metadata, labels] = [{ name: "db", namespace: "default" }, { app: "db" }];
    const create = (object: object) => kubectl("create --filename object.json", { metadata, ...object });
    await create({ apiVersion: "apps/v1", kind: "StatefulSet", spec: { template: { metadata: { labels } } } });
    await create({
      apiVersion: "policy/v1",
      kind: "PodDisruptionBudget",
      spec: { minAvailable: 1, selector: { matchLabels: labels } },
    });
    await kubectl("wait statefulset db --for=jsonpath={.status.readyReplicas}=1 --timeout=300s");
    set({ rollout: {} });
    const { luna } = await site.succeed("preview luna --only");
    assert.match(luna?.warnings.join() ?? "", /add default\/db to `rollout.overrideBudgets`/);
    set({ rollout: { overrideBudgets: ["default/db"] } });
    assert.deepEqual(await upgrades(), ["lunawk01 v1.14.1", "lunagp01 v1.14.1", "luna 1.35.12"]);
    assert.deepEqual(await status(), [newer.talos, undefined, []]);
    assert.equal((await site.succeed("preview luna --only")).luna?.result, "unchanged");
  });
});

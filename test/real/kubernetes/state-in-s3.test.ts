/** Pulumi's state in SeaweedFS, with an engine that is killed while Helm waits for a release. */
import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { childrenOf } from "../../../src/lab/world/kill-engines.ts";
import { startS3 } from "../../support/s3.ts";
import { RealApiSite, useSite } from "./support/real-api-site.ts";
import { revisions } from "./support/releases.ts";
import { setShop } from "./support/shop.ts";

/** Returns the processes that one has started, except those that end in the meantime. */
function descendantsOf(pid: string): { pid: string; name: string }[] {
  try {
    const self = { pid, name: readFileSync(`/proc/${pid}/comm`, "utf8").trim() };
    return [self, ...childrenOf(pid).flatMap(descendantsOf)];
  } catch {
    return [];
  }
}

/** Kills the engine that this test has started, with its program and its providers. */
function killEngine(): void {
  const engine = descendantsOf("self").find(({ name }) => name === "pulumi") ?? assert.fail("no engine runs");
  for (const { pid } of descendantsOf(engine.pid)) {
    try {
      process.kill(Number(pid), "SIGKILL");
    } catch (error) {
      if (error.code !== "ESRCH") throw error;
    }
  }
}

describe("the state in a real S3 server", function () {
  const site = new RealApiSite();
  const folder = mkdtempSync(join(tmpdir(), "orrery-s3-"));
  let s3: Awaited<ReturnType<typeof startS3>>;
  useSite(this, site);

  before(async () => {
    s3 = await startS3(folder, "state");
    Object.assign(site.env, {
      ORRERY_LAB_BACKEND_URL: `s3://state?endpoint=${s3.endpoint}&use_path_style=true&region=us-east-1`,
      AWS_ACCESS_KEY_ID: "test",
      AWS_SECRET_ACCESS_KEY: "test",
    });
  });
  after(async () => {
    await s3?.stop();
    rmSync(folder, { recursive: true, force: true });
  });

  const locks = () => s3.keys(".pulumi/locks/");
  const state = async () => (await (await s3.call("/.pulumi/stacks/orrery/luna.json")).json()).checkpoint.latest;
  const pending = () => site.api.list("/api/v1/secrets?labelSelector=owner=helm,name=shop,status=pending-upgrade");

  it("has the stacks after an up, and this machine has none", async () => {
    setShop(site);
    await site.orrery("up luna");
    assert.ok((await state()).resources.some(({ id }) => id === "shop/shop"));
    assert.deepEqual(site.files(join(site.folder, ".orrery/lab/state")), []);
    assert.deepEqual(await locks(), []);
  });

  it("keeps the lock of a killed up, which stops plain pulumi", async () => {
    setShop(site, { tag: 2 });
    site.controllers.pause();
    const killed = site.pulumi("up --stack luna --yes --skip-preview", 128 + 9);
    let hasEnded = false;
    const ended = killed.finally(() => (hasEnded = true)).catch(() => {});
    while (!hasEnded && (await pending()).length === 0) await setTimeout(200);
    if (!hasEnded) killEngine();
    await Promise.all([killed, ended]);
    await site.controllers.resume();
    assert.equal((await locks()).length, 1);
    assert.equal((await pending()).length, 1);
    assert.match((await site.pulumi("up --stack luna --yes --skip-preview", 1)).text, /stack is currently locked/);
  });

  it("is unlocked by the next up of Orrery, which finishes the upgrade", async () => {
    await site.orrery("up luna");
    assert.deepEqual([await locks(), await pending(), (await state()).pending_operations ?? []], [[], [], []]);
    assert.ok((await revisions(site)).shop > 1);
    const web = await site.api.get("/apis/apps/v1/namespaces/shop/deployments/web");
    assert.equal(web?.spec.template.spec.containers[0].image, "registry.example.net/web:2");
    await site.pulumi("preview --stack luna --expect-no-changes");
  });
});

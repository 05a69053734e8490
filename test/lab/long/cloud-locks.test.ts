import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { hostname } from "node:os";
import { join } from "node:path";
import { Engine, EngineStack } from "../../../src/cli/engine/engine.ts";
import { copyStackFiles } from "../../../src/cli/engine/work-copy.ts";
import { foldersOf } from "../../../src/cli/project/folders.ts";
import { breakStaleLocks } from "../../../src/cli/state-repair/locks.ts";
import { TestSite } from "../support/site.ts";

describe("a lock in Pulumi Cloud, through the Pulumi CLI and a stand-in for the API", () => {
  const site = new TestSite(["shared"]);
  const usual = { ...process.env };
  const path = "/api/stacks/kim/orrery/shared";
  let update: { result: string; environment: Record<string, string> };
  let stack: EngineStack;

  const cloud = createServer(({ url = "" }, response) => {
    if (url === `${path}/update/7/cancel`) update.result = "failed";
    const answers: Record<string, object> = {
      "/api/user": { githubLogin: "kim" },
      "/api/capabilities": {},
      [path]: { orgName: "kim", projectName: "orrery", stackName: "shared", activeUpdate: "7" },
      [`${path}/updates`]: { updates: [{ kind: "update", startTime: 0, ...update }] },
      [`${path}/update/7/cancel`]: {},
    };
    const answer = answers[url.split("?")[0] ?? ""];
    response.writeHead(answer ? 200 : 404).end(JSON.stringify(answer ?? { code: 404, message: url }));
  });

  function start(agent?: string): void {
    update = { result: "in-progress", environment: agent ? { "exec.agent": agent } : {} };
  }

  before(async () => {
    await once(cloud.listen(0, "127.0.0.1"), "listening");
    Object.assign(process.env, {
      PULUMI_BACKEND_URL: `http://127.0.0.1:${(cloud.address() as AddressInfo).port}`,
      PULUMI_ACCESS_TOKEN: "test",
      PULUMI_HOME: join(site.folder, "home"),
    });
    const folders = foldersOf(site.folder, false);
    copyStackFiles(folders, false);
    stack = new EngineStack(new Engine(folders), "shared", {});
  });
  after(() => {
    for (const name of ["PULUMI_BACKEND_URL", "PULUMI_ACCESS_TOKEN", "PULUMI_HOME"]) delete process.env[name];
    Object.assign(process.env, usual);
    cloud.close();
    site.remove();
  });

  it("is removed only for the runner that has ended", async () => {
    start("orrery/runner-1/4711");
    await assert.rejects(breakStaleLocks(stack, "runner-2"), {
      message:
        'stack "shared" is locked by process 4711 on runner-1; wait for it, or if it has ended, run: pulumi cancel --stack shared',
    });
    await breakStaleLocks(stack, "runner-1");
    assert.equal(update.result, "failed");
  });

  it("is kept if plain pulumi has it", async () => {
    start();
    await assert.rejects(breakStaleLocks(stack, "runner-1"), /locked by the update that started at 1970-01-01T/);
  });

  it("is kept while its engine runs on this machine, even without the Orrery CLI", async () => {
    const agent = `orrery/${hostname()}/${2 ** 22 + 1}`;
    start(agent);
    const engine = spawn("sh", ["-c", "read -r line", "--exec-agent", agent]);
    try {
      await assert.rejects(breakStaleLocks(stack, hostname()), /is locked by process 4194305/);
    } finally {
      engine.stdin.end();
      await once(engine, "close");
    }
    await breakStaleLocks(stack);
    assert.equal(update.result, "failed");
  });
});

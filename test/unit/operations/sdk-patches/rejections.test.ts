import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { spawnSync } from "node:child_process";
import "@pulumi/pulumi";
import { separateRejections } from "../../../../src/operations/sdk-patches/rejections.ts";
import { nodeFlags } from "../../../../tools/node-flags.ts";

const runs = (globalThis as unknown as { asyncLocalStorage: AsyncLocalStorage<unknown> }).asyncLocalStorage;

/** Runs a module in a separate process. Returns its exit code and output. */
function execute(module: string): { code: number | null; output: string } {
  const rejections = new URL("../../../../src/operations/sdk-patches/rejections.ts", import.meta.url).href;
  const start = `await import("@pulumi/pulumi"); (await import("${rejections}")).separateRejections();`;
  const { status, stdout } = spawnSync(
    process.execPath,
    [...nodeFlags, "--input-type=module", "--eval", start + module],
    {
      encoding: "utf8",
    },
  );
  return { code: status, output: stdout };
}

describe("runs in one process", () => {
  const others = process.listeners("unhandledRejection");
  before(() => {
    separateRejections();
    for (const listener of others) process.off("unhandledRejection", listener);
  });
  after(() => {
    for (const listener of others) process.on("unhandledRejection", listener);
  });

  it("do not receive errors of other runs", async () => {
    assert.ok(runs instanceof AsyncLocalStorage);
    const heard: Record<string, string[]> = { sol: [], luna: [] };
    const handlers = Object.entries(heard).map(([name, list]) => {
      const handler = (error: Error) => list.push(error.message);
      runs.run({ name }, () => {
        process.on("unhandledRejection", handler);
        setImmediate(() => void Promise.reject(new Error(`of ${name}`)));
      });
      return handler;
    });
    while (Object.values(heard).some((list) => list.length === 0)) {
      await new Promise((resolve) => setTimeout(resolve, 5));
    }
    // Mocha calls all handlers a second time when it receives a rejection.
    assert.deepEqual(new Set(heard.sol), new Set(["of sol"]));
    assert.deepEqual(new Set(heard.luna), new Set(["of luna"]));
    for (const handler of handlers) process.off("unhandledRejection", handler);
    for (const handler of handlers) assert.ok(!process.listeners("unhandledRejection").includes(handler as never));
  });

  it("do not end the process if they fail late, because their engine was killed", () => {
    const reject = "void Promise.reject(new Error('late'))";
    const module = `asyncLocalStorage.run({}, () => setImmediate(() => ${reject}));
      setTimeout(() => { console.log("alive"); ${reject}; }, 20); setTimeout(() => console.log("too long"), 1000);`;
    // Other errors end the process as usual.
    assert.deepEqual(execute(module), { code: 1, output: "alive\n" });
  });
});

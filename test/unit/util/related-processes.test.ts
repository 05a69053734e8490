import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { childrenRunning, listProcesses } from "../../../src/util/related-processes.ts";

describe("the command lines of related processes", () => {
  const args = ["-c", "read line; :", "--", "up", "-m", "two words", ""];

  for (const platform of process.platform === "linux" ? ["linux", "darwin"] : [process.platform]) {
    it(`are read from the children that run a program, on ${platform}`, async () => {
      const start = (argv0, more = []) => spawn("sh", [...args, ...more], { argv0, env: { ...process.env, A: "b=c" } });
      const children = [start("/my tools/engine"), start("/bin/my-engine"), start("/bin/sh", ["/bin/engine", "up"])];
      try {
        const [line, ...others] = childrenRunning("engine", listProcesses(platform));
        assert.deepEqual(others, []);
        if (line.isSplit) assert.equal(line.args.join(" ").trim(), args.join(" ").trim());
        else assert.deepEqual([line.args, line.env.A], [args, "b=c"]);
        assert.equal(line.isSplit, platform !== "linux");
      } finally {
        await Promise.all(children.map((child) => child.kill() && once(child, "exit")));
      }
    });
  }

  it("are read from an ancestor, unless it is too far up", () => {
    const module = JSON.stringify(import.meta.resolve("../../../src/util/related-processes.ts"));
    const code = `import(${module}).then(({ ancestorRunning }) => console.log([1, 2].map((count) => ancestorRunning("engine", count)?.args.at(-1)).join()))`;
    const env = { ...process.env, NODE: process.execPath, CODE: code };
    const { stdout } = spawnSync("sh", ["-c", `sh -c '"$NODE" -e "$CODE"; :'; :`, "up"], { argv0: "engine", env });
    assert.equal(String(stdout).trim(), ",up");
  });
});

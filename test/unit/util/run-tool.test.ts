import assert from "node:assert/strict";
import { run } from "../../../src/util/run-tool.ts";

describe("tools", () => {
  const withheld = ["PULUMI_CONFIG_PASSPHRASE", "PROXMOX_VE_API_TOKEN", "VAULT_SERVER_TOKEN", "ORRERY_KUBECONFIG"];

  it("receive the environment without credentials that they do not need", async () => {
    const before = [...withheld, "ORRERY_TEST"].map((name) => [name, process.env[name]] as const);
    for (const [name] of before) process.env[name] = "value";
    try {
      const print = "console.log(JSON.stringify(process.env))";
      const seen = JSON.parse((await run(process.execPath, ["-e", print])).stdout);
      assert.equal(seen.ORRERY_TEST, "value");
      for (const name of withheld) assert.equal(seen[name], undefined, name);
    } finally {
      for (const [name, value] of before) {
        if (value === undefined) delete process.env[name];
        else process.env[name] = value;
      }
    }
  });

  it("return their output regardless of the exit code", async () => {
    const program = "process.stdout.write('out'); process.stderr.write('err'); process.exit(3)";
    assert.deepEqual(await run(process.execPath, ["-e", program]), { code: 3, stdout: "out", stderr: "err" });
  });

  it("are not interrupted by Ctrl-C in a terminal, but end with a program that Pulumi has started", async () => {
    const { stdin, stderr } = process;
    const before = [stdin.isTTY, stderr.isTTY];
    const hasOwnGroup = async (isTTY: boolean) => {
      stdin.isTTY = stderr.isTTY = isTTY;
      // Only the leader of a process group has a group with its own ID.
      return (await run(process.execPath, ["-e", "process.kill(-process.pid, 0)"])).code === 0;
    };
    assert.deepEqual([await hasOwnGroup(true), await hasOwnGroup(false)], [true, false]);
    [stdin.isTTY = false, stderr.isTTY = false] = before;
  });

  it("are terminated after a timeout, and reported if they are missing", async () => {
    await assert.rejects(run("sleep", ["20"], { timeoutSeconds: 0.05 }), {
      message: "sleep did not respond within 0.05 seconds",
    });
    await assert.rejects(run("no-such-tool", []), { message: "no-such-tool not found on the PATH" });
  });
});

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { join } from "node:path";

const root = join(import.meta.dirname, "../../../..");

function machineConfig(...args: string[]) {
  const command = ["src/cli/main.ts", "machine-config", ...args, "--lab", "--folder", "examples/fleet"];
  return spawnSync(process.execPath, command, { cwd: root, encoding: "utf8" });
}

describe("machine-config", function () {
  this.timeout(60_000);

  it("prints the documents of a node with its installer", () => {
    const { status, stdout, stderr } = machineConfig("luna", "lunawk01", "--json");
    assert.equal(status, 0, stderr);
    const [{ machine }, ...documents] = JSON.parse(stdout);
    const { hostname } = documents.find(({ kind }: { kind: string }) => kind === "HostnameConfig");
    assert.deepEqual([machine.type, machine.token, hostname], ["worker", "[secret]", "lunawk01"]);
    assert.match(machine.install.image, /^factory\.talos\.dev\/nocloud-installer\/[0-9a-f]{64}:v1\./);
  });

  it("lists the nodes after an unknown one", () => {
    const { status, stderr } = machineConfig("luna", "lunawk09");
    assert.equal(status, 2);
    assert.match(stderr, /^error: cluster luna has no node "lunawk09"; use lunacp01, /);
  });
});

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { vmArguments } from "../../../src/proxmox/vms/vm-arguments.ts";
import { projectFolder } from "../../../src/setup/places.js";
import type { MachineContext } from "../../../src/talos/infrastructure.ts";
import { clusterConfig, clusterFacts, shared } from "../talos/fixtures.ts";

describe("the recipe for VM backups in docs/backups.md", () => {
  it("excludes all disks except one worker's, and keeps the backups to the bucket", () => {
    const page = readFileSync(join(projectFolder, "docs/backups.md"), "utf8");
    const [, recipe = ""] = /## Should you back up the VMs\?.*?```yaml\n(.*?) *```/s.exec(page) ?? assert.fail();
    const pools = { controlPlanes: { count: 1 }, workers: { wk: { count: 2, dataDisksGiB: [100] } } };
    const config = clusterConfig({ ...pools, ...parse(recipe) });
    const context = { facts: clusterFacts(config, "luna"), config, shared, image: { fileIds: {} } } as MachineContext;
    const included = context.facts.nodes.map((node) => {
      const disks = vmArguments(context, node, node.vm ?? assert.fail()).disks as { backup?: boolean }[];
      return [node.name, disks.map(({ backup }) => backup)];
    });
    assert.deepEqual(Object.fromEntries(included), {
      lunacp01: [false],
      lunawk01: [false, false],
      lunawk02: [true, true],
    });
    assert.notEqual(config.backup, false);
  });
});

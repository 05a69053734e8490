import assert from "node:assert/strict";
import { stopVms, withLab } from "../support/outside-pulumi.ts";
import { TestSite } from "../support/site.ts";

describe("a VM whose first boot hangs", () => {
  const worker = "vm/102021";
  let site: TestSite;
  beforeEach(async () => {
    site = new TestSite();
    const nodes = { controlPlanes: { count: 1 }, workers: { wk: { count: 1 } } };
    site.edit("luna", (config) => Object.assign(config, nodes, { addons: {}, rollout: { healthTimeoutSeconds: 150 } }));
    await site.deploy("shared");
  });
  afterEach(() => site.remove());

  const hang = (boots: number) =>
    site.changeWorld(({ parts }) => Object.assign(parts.talos ?? assert.fail(), { hangingBoots: { [worker]: boots } }));
  const resets = () => site.recordsSince(0, "vm.reset").map(({ subject }) => subject);
  const phases = () => Object.values(site.world().parts.talos?.machines ?? {}).map(({ phase }) => phase);

  it("is reset by the up that has created it, also in the place of a lost VM", async () => {
    hang(1);
    await site.succeed("up luna --only");
    assert.deepEqual([resets(), phases()], [[worker], ["running", "running"]]);

    await withLab(site, ({ env }) => stopVms(env, ["lunawk01"], "delete"));
    hang(1);
    await site.refresh("luna");
    await site.succeed("up luna --only");
    assert.deepEqual(
      [resets(), phases()],
      [
        [worker, worker],
        ["running", "running"],
      ],
    );
  });

  it("is reset after `replace` has emptied it, and fails that command if it hangs again", async () => {
    await site.succeed("up luna --only");
    hang(1);
    await site.replace("luna", "lunawk01");
    assert.deepEqual([resets(), phases()], [[worker], ["running", "running"]]);

    hang(2);
    await assert.rejects(site.replace("luna", "lunawk01"), /even after a reset of its VM.*qm reset 102021/);
    assert.deepEqual(resets(), [worker, worker]);

    // A probe that fails proves no silence, so only the result shows that the node is missing.
    hang(1);
    const faults = [{ provider: "talosctl", argument: "fd00:102::21", kind: "error" as const }];
    const { stacks } = await site.run("up luna --only", undefined, { replacedNode: "lunawk01", faults });
    assert.match(JSON.stringify(stacks[0]?.failure), /the replacement of lunawk01 is not finished: it is not joined/);
    assert.deepEqual(resets(), [worker, worker]);
  });

  it("is reset only once, and a later up leaves that to the user", async () => {
    hang(2);
    const failure = async () => {
      const { stacks } = await site.run("up luna --only", undefined, { previewFirst: false });
      return stacks.flatMap(({ failure }) => failure?.causes.map(({ message }) => message) ?? []).join("\n");
    };
    assert.match(
      await failure(),
      /lunawk01 does not answer at \S+, even after a reset of its VM: .*connection refused/,
    );
    const { host } = site.world().parts.proxmox?.vms[102021] ?? assert.fail();
    assert.match(await failure(), new RegExp(`run \`qm reset 102021\` on ${host}, then run \`up\` again`));
    assert.deepEqual(resets(), [worker]);
  });
});

import assert from "node:assert/strict";
import type { ExportedState } from "../../../src/cli/state/format.ts";
import { oneNodeSite } from "../support/common-sites.ts";
import { runPulumi } from "../support/plain-pulumi.ts";

describe("a state that does not describe the running cluster in the lab", () => {
  const site = oneNodeSite();
  const controlPlanes = (...suffixes: number[]) =>
    site.edit("luna", (config) => Object.assign(config, { controlPlanes: { suffixes }, workers: {}, addons: {} }));
  const restore = (state: ExportedState) =>
    site.withEngine("luna", async (stack) => stack.state.replace(await stack.state.read(), state));
  const save = async () => {
    let state: ExportedState = {};
    await site.withEngine("luna", async (stack) => {
      state = await stack.state.read();
    });
    return state;
  };
  const failureOf = async (line: string) => (await site.run(line)).stacks[0]?.failure?.causes[0]?.message ?? "";
  let first: ExportedState;
  before(async () => {
    await site.deploy("luna");
    first = await save();
  });
  after(() => site.remove());

  it("is not taken for a cluster that has lost its data while other control planes run", async () => {
    controlPlanes(12);
    await site.succeed("up luna --only");
    const current = await save();
    controlPlanes(11);
    await restore(first);
    const mark = site.mark();
    assert.match(
      await failureOf("up luna --only --refresh"),
      /^the state of this stack is older than cluster luna, .* \(lunacp02\); nothing was changed; do not bootstrap it/,
    );
    assert.deepEqual(site.recordsSince(mark, "vm.create"), []);
    await restore(current);
  });

  it("is refused if it belongs to an earlier cluster of that name", async () => {
    await site.succeed("destroy luna --yes");
    await site.succeed("up luna --only");
    await restore(first);
    for (const line of ["up luna --only", "destroy luna --yes"]) {
      assert.match(
        await failureOf(line),
        /^the state of this stack belongs to another cluster .* not accepted by lunacp01/,
      );
    }
    assert.match((await runPulumi(site.folder, "luna", "up")).failure, /belongs to another cluster/);
    assert.doesNotMatch(JSON.stringify(await site.run("status luna")), /qm set/);
    assert.equal(Object.keys(site.world().parts.proxmox?.vms ?? {}).length, 1);
  });

  it("still gives the preview of shared the versions for a warning about a downgrade", async () => {
    site.edit("shared", (config) =>
      Object.assign((config.releases as { stable: object }).stable, { kubernetes: "1.34.1" }),
    );
    const { shared } = await site.succeed("preview shared");
    assert.match(
      shared?.warnings.join() ?? "",
      /deployed clusters will refuse these versions.*\n.*releases\.stable\.kubernetes: cluster luna runs Kubernetes 1\.35\.\d+, which cannot be downgraded/,
    );
  });
});

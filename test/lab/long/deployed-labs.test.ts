import assert from "node:assert/strict";
import { TestSite } from "../support/site.ts";
import { startsDuring } from "../support/starts.ts";

describe("sites that tests deploy", () => {
  const [first, same, other] = [new TestSite(), new TestSite(), new TestSite()];
  const vms = (site: TestSite) => site.recordsSince(0, "vm.create").length;

  /** Returns how many stacks the engine has deployed. */
  async function deploy(site: TestSite, settings: object = {}): Promise<number> {
    const small = { controlPlanes: { count: 1 }, workers: { wk: { count: 1 } }, addons: {} };
    site.edit("luna", (config) => Object.assign(config, small, settings));
    return (await startsDuring(() => site.deploy("luna"))).filter((command) => command === "up").length;
  }

  before(async () => {
    await deploy(first);
    first.remove();
  });
  after(() => {
    for (const site of [first, same, other]) site.remove();
  });

  it("are copies for the same files, and work without the original", async () => {
    assert.equal(await deploy(same), 0);
    assert.equal(vms(same), 2);
    const { shared, luna } = await same.succeed("up luna");
    assert.deepEqual([shared.result, luna.result], ["unchanged", "unchanged"]);
    await assert.rejects(same.deploy("luna"), /already has a lab/);
  });

  it("are decrypted without the CLI, with the same result", async () => {
    await same.withEngine("luna", async (stack) => {
      for (const command of [["export"], ["output", "--json"]]) {
        const texts: string[] = [];
        const read = (...flags: string[]) =>
          startsDuring(async () => texts.push(await stack.run(["stack", ...command, "--show-secrets", ...flags])));
        assert.deepEqual([await read(), await read("--color=never")], [[], [`stack ${command[0]}`]]);
        const [direct, reported] = texts.map((text) => JSON.parse(text));
        assert.deepEqual(direct, reported);
      }
    });
  });

  it("only have a copy of shared for another cluster", async () => {
    assert.equal(await deploy(other, { workers: {}, owner: "no-other-test" }), 1);
    assert.equal(vms(other), 1);
  });
});

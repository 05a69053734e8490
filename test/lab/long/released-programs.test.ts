/** Runs the programs in `test/lab/released-programs` with the current exports. */
import assert from "node:assert/strict";
import { copyFileSync, globSync, mkdirSync } from "node:fs";
import { type ModuleHooks, registerHooks } from "node:module";
import { join } from "node:path";
import { useAddonsOf } from "../../../src/addons/plan/addon-folder.ts";
import { readStackFiles } from "../../../src/config/load.ts";
import { planCluster } from "../../../src/program/plan/plan.ts";
import { withPulumi } from "../support/automation.ts";
import { TestSite } from "../support/site.ts";

const releases = join(import.meta.dirname, "../released-programs");
const filesOf = (pattern: string): string[] => globSync(pattern, { cwd: releases }).sort();

describe("programs of the last release", () => {
  const site = new TestSite([]);
  const work = join(site.folder, ".orrery/lab/work");
  let hooks: ModuleHooks;

  const run = async (file: string) => (await import(join(releases, file))).default(work);

  /** Returns the inputs of the VMs that a preview would create. */
  async function previewVms(stack: string, file: string): Promise<Record<string, unknown>[]> {
    const vms: Record<string, unknown>[] = [];
    const errors = await withPulumi(site, stack, (opened, { onEvent }) =>
      opened.preview({
        program: () => run(file),
        onEvent(event) {
          onEvent(event);
          const step = event.resourcePreEvent?.metadata;
          if (step?.type.endsWith(":VmLegacy")) vms.push(step.new.inputs);
        },
      }),
    );
    assert.deepEqual(errors, []);
    return vms;
  }

  before(async () => {
    const exported = {
      orrery: import.meta.resolve("../../../src/program/public.ts"),
      "orrery/addon": import.meta.resolve("../../../src/addons/public.ts"),
    };
    hooks = registerHooks({ resolve: (name, context, next) => next(exported[name] ?? name, context) });
    for (const file of filesOf("Pulumi.*.yaml")) copyFileSync(join(releases, file), join(site.folder, file));
    await site.succeed("up shared");
  });
  after(() => {
    hooks.deregister();
    site.remove();
  });

  for (const file of filesOf("*/program.ts")) {
    it(`${file} plans the cluster of a stack file, with a transform`, async () => {
      const vms = await previewVms("luna", file);
      assert.deepEqual(
        vms.map(({ name, keyboardLayout }) => [name, keyboardLayout]),
        [["lunacp01", "de"]],
      );
    });
  }

  for (const file of filesOf("*/cluster.ts")) {
    it(`${file} plans the cluster of its arguments`, async () => {
      const vms = await previewVms("mars", file);
      assert.deepEqual(vms.map(({ name }) => name).sort(), ["marscp01", "marswk01"]);
    });
  }

  for (const file of filesOf("*/addon.ts")) {
    it(`${file} adds an add-on to the catalogue`, () => {
      const own = new TestSite();
      mkdirSync(join(own.folder, "addons"));
      copyFileSync(join(releases, file), join(own.folder, "addons/podinfo.ts"));
      own.edit("luna", (config) => Object.assign(config, { addons: { podinfo: { settings: { message: "hi" } } } }));
      try {
        useAddonsOf(own.folder);
        const { addons } = planCluster("luna", readStackFiles(own.folder));
        const { values } = addons.find(({ name }) => name === "podinfo") ?? assert.fail();
        assert.deepEqual(values, { replicaCount: 2, ui: { message: "hi" } });
      } finally {
        useAddonsOf(work);
        own.remove();
      }
    });
  }

  for (const file of filesOf("*/mocks.ts")) {
    it(`${file} runs a composed program with Orrery's mocks`, async () => {
      const { vms, outputs } = await run(file);
      assert.deepEqual(vms, [["lunacp01", "de"]]);
      assert.equal(outputs.ownAddress, "102 https://[fd00:102::10]:6443");
      assert.deepEqual(outputs.ownVersions, Array(2).fill(["stable", "v1.14.1", "1.35.12", "1.20.5"]));
      assert.deepEqual(outputs.ownNodes, Array(2).fill("lunacp01 controlplane"));
      assert.match(outputs.ownImage.schematic, /^[0-9a-f]{64}$/);
      assert.equal(outputs.ownAccess[0], "https://[fd00:102::10]:6443");
      assert.ok(outputs.ownAddons.includes("cilium 1.20.5 direct"));
    });
  }
});

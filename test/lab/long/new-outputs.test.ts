import assert from "node:assert/strict";
import { isDeepStrictEqual } from "node:util";
import { foldersOf } from "../../../src/cli/project/folders.ts";
import { rejectUnlessDestroyed } from "../../../src/operations/guards/rejection.ts";
import { program } from "../../../src/program/public.ts";
import { withPulumi } from "../support/automation.ts";
import { TestSite } from "../support/site.ts";

/** The version only changes the outputs of the stack `shared`, which upgrade all clusters. */
describe("a release with another Kubernetes version in the lab", () => {
  const site = new TestSite(["shared"]);
  const publishedKubernetes = async () => {
    const { shared } = await site.succeed("status shared");
    return shared?.summary?.kind === "shared" ? shared.summary.releases.stable?.kubernetes : undefined;
  };
  let published: string | undefined;

  before(async () => {
    await site.deploy("shared");
    published = await publishedKubernetes();
    site.edit("shared", ({ releases }) => {
      Object.assign((releases as { stable: object }).stable, { kubernetes: "1.35.2" });
    });
  });
  after(() => site.remove());

  it("is a change in a preview", async () => {
    assert.equal((await site.succeed("preview shared")).shared?.result, "planned");
  });

  it("is not published when unused images are deleted", async () => {
    await assert.rejects(site.pruneImages(), /has other changes, .*npx orrery up shared/);
    assert.equal(await publishedKubernetes(), published);
  });
});

describe("a script that skips stacks without changes", () => {
  const site = new TestSite(["shared", "x"], "../test/lab/cases/local-volume");
  const editRelease = (settings) => site.edit("shared", ({ releases }) => Object.assign(releases.stable, settings));

  /** Returns the steps of a preview, each with its changed inputs. */
  async function changesOf(name: string): Promise<string[]> {
    const steps = [];
    const onEvent = ({ resourcePreEvent }) => {
      const { op = "same", urn, old, new: next } = resourcePreEvent?.metadata ?? {};
      if (op === "same" || op === "read" || urn.includes("::pulumi:providers:")) return;
      const inputs = Object.keys({ ...old?.inputs, ...next?.inputs });
      const changed = inputs.filter((key) => !isDeepStrictEqual(old?.inputs[key], next?.inputs[key]));
      steps.push(`${op} ${urn.split("::").at(-1)}: ${changed.sort()}`);
    };
    await withPulumi(site, name, async (stack) => {
      const { same: _same, read: _read, ...counts } = (await stack.preview({ onEvent })).changeSummary;
      assert.deepEqual(counts, steps.length > 0 ? { update: steps.length } : {});
    });
    return steps.sort();
  }
  const deploy = async (name: string) => assert.deepEqual(await withPulumi(site, name, (stack) => stack.up()), []);

  before(async () => {
    site.edit("x", (config) => Object.assign(config, { controlPlanes: { count: 1 }, workers: {}, addons: {} }));
    await site.deploy("x");
  });
  after(() => site.remove());

  it("finds nothing to do after `up`", async () => {
    assert.deepEqual([await changesOf("shared"), await changesOf("x")], [[], []]);
  });

  it("deploys a release that only changes outputs, so that a later cluster can follow", async () => {
    editRelease({ charts: { reloader: "2.2.5" } });
    assert.deepEqual(await changesOf("shared"), ["update outputs: releases", "update stable: charts"]);
    await assert.rejects(
      withPulumi(site, "shared", (stack) => stack.preview({ expectNoChanges: true })),
      /no changes were expected/,
    );
    await deploy("shared");
    assert.deepEqual([await changesOf("shared"), await changesOf("x")], [[], ["update outputs: release"]]);
    await deploy("x");
    assert.deepEqual(await changesOf("x"), []);
  });

  it("deploys a release again that a failed `up` has not published", async () => {
    editRelease({ kubernetes: "1.36.8" });
    const failing = async () => {
      await program({ folder: foldersOf(site.folder, true).work });
      await rejectUnlessDestroyed("own", "the last resource fails");
    };
    await withPulumi(site, "shared", (stack, options) => {
      stack.workspace.program = failing;
      return stack.up(options);
    });
    assert.deepEqual(await changesOf("shared"), ["update outputs: releases"]);
  });

  it("leaves nothing after a destroy", async () => {
    for (const name of ["x", "shared"]) {
      const errors = await withPulumi(site, name, async (stack, options) => {
        await stack.destroy({ ...options, runProgram: true });
        assert.deepEqual((await stack.exportStack()).deployment.resources ?? [], []);
      });
      assert.deepEqual(errors, []);
    }
  });
});

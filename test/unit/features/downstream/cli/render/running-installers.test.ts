import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { keptInstallers } from "../../../../../../src/features/downstream/cli/render/running-installers.ts";
import { planStaged } from "../../../../../../src/features/gitops/cli/render/render-stack.ts";
import { changesIn, writePart } from "../../../../../../src/features/gitops/cli/render/write.ts";
import { objectsIn } from "../../../../../../src/features/gitops/delivery/rendered-objects.ts";
import { observe } from "../../../../../../src/model/observation.ts";
import { StoredResources } from "../../../../../../src/model/stored-resources.ts";
import { deployedIn } from "../../../../../../src/program/read/deployed.ts";
import { stateOf } from "../../../../../support/stored-state.ts";
import { managementSite } from "../../../../guards/management-site.ts";

describe("an installer that was rendered without a digest", function () {
  this.timeout(60_000);
  const shared = deployedIn(stateOf({ stack: { type: "pulumi:pulumi:Stack" } }));
  const statesWith = (hasSecrets) => (work) =>
    observe(() =>
      work(async (stack) => (stack === "shared" ? shared : { ...deployedIn(StoredResources.none), hasSecrets })),
    );
  let [to, installer, pinned, earlier] = ["", "", "", {}];
  const plan = (installers, states) => {
    const files = managementSite({ delivery: "git", talosForm: "release" }, {}, {});
    return planStaged({ verb: "render", stack: "sol", to, json: false, files, installers }, to, states);
  };
  before(async () => {
    to = mkdtempSync(join(tmpdir(), "orrery-render-"));
    writePart(to, (await plan([], statesWith(false))).plan.part);
    earlier = (await plan([], statesWith(false))).plan.earlier;
    [installer] = /factory\.talos\.dev\/[\w./-]+:v[\d.]+/.exec(Object.values(earlier).join()) ?? assert.fail();
    pinned = `${installer}@sha256:${"a".repeat(64)}`;
  });
  after(() => rmSync(to, { recursive: true }));

  const rows: [title: string, live: () => string, isKept: boolean][] = [
    ["machines run it", () => installer, true],
    ["machines run an earlier version", () => installer.replace(/:v.*/, ":v1.11.5"), false],
    ["machines already have the digest", () => pinned, false],
  ];
  for (const [title, live, isKept] of rows) {
    it(`${isKept ? "gets no" : "gets a"} digest if ${title}`, async () => {
      const objects = Object.values<string>(earlier).flatMap((text) => objectsIn(text.replaceAll(installer, live())));
      const rendering = { stack: "sol", earlier, pinned: [pinned] };
      const kept = await keptInstallers(rendering, statesWith(true), () => observe(async () => objects));
      assert.deepEqual(kept, { installers: isKept ? [installer] : [] });
    });
  }

  it("gets a digest before the management cluster exists", async () => {
    const { part } = (await plan([pinned], statesWith(false))).plan;
    assert.ok(Object.values(part.files).join().includes(pinned));
  });

  for (const [title, states, reason] of [
    ["if the machines are unknown", statesWith(true), /stays without a digest/],
    [
      "with an empty backend",
      (work) => observe(() => work(async () => deployedIn(StoredResources.none))),
      /digest.*has no state/,
    ],
    ["without a state", undefined, /digest.*has no state/],
  ]) {
    it(`leaves the files as they are ${title}`, async () => {
      const { plan: next, warnings } = await plan([pinned], states);
      assert.doesNotMatch([...changesIn(to, next.part).keys()].join(), /downstream/);
      assert.match(warnings.join(), reason);
    });
  }
});

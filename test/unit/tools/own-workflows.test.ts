import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { projectFolder } from "../../../src/setup/places.js";

const read = (file: string): string => readFileSync(join(projectFolder, file), "utf8");
const [ci, nightly, release] = ["ci", "nightly", "release"].map(
  (name) => parse(read(`.github/workflows/${name}.yml`)).jobs,
);

describe("Orrery's own workflows", () => {
  it("run four parts for a pull request, and no unproved driver", () => {
    assert.deepEqual(ci.test.strategy.matrix.part, ["short", "real", "core", "shard"]);
    assert.doesNotMatch(JSON.stringify(ci), /test:real:talos|kind\.sh/);
  });

  it("run all tests and check the published charts, every night and before a release", () => {
    for (const jobs of [nightly, release]) {
      assert.deepEqual(jobs["all-tests"], { uses: ci.test.uses, with: { part: "all" } });
      assert.deepEqual(jobs.published.steps.at(-1), { run: "npm run charts -- --published" });
    }
    assert.deepEqual([...release.publish.needs, "publish"], Object.keys(release));
    assert.doesNotMatch(JSON.stringify(release), /"(if|continue-on-error)":/);
  });

  it("attest the package before they publish it with its checksum", () => {
    const { steps, permissions } = release.publish;
    assert.deepEqual(permissions, { contents: "write", "id-token": "write", attestations: "write" });
    assert.match(JSON.stringify(steps), /sha256sum .*actions\/attest@.*"subject-path":"orrery\.tgz".*gh release/);
    assert.equal(steps.at(-1).run.match(/gh release (upload|create) \S+ orrery\.tgz orrery\.tgz\.sha256/g).length, 2);
  });

  it("let Renovate pin their actions", () => {
    assert.ok(JSON.parse(read("renovate.json")).extends.includes("helpers:pinGitHubActionDigests"));
  });
});

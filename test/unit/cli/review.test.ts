import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { parse } from "yaml";
import { stagesOf } from "../../../src/cli/ci/stages.ts";
import { newerVersions } from "../../../src/cli/drift/newer-versions.ts";
import { githubWorkflows } from "../../../src/cli/init/workflows.ts";
import { previewMarkdown } from "../../../src/cli/review/markdown.ts";
import { codeBlock, item, sentence } from "../../../src/cli/review/markdown-text.ts";
import { emptyOutcome, reported } from "../../../src/cli/summary/outcome.ts";
import { viewOf } from "../../../src/program/summary/comparison.ts";

const nodes = ["lunacp01", "lunawk01"].map((name) => ({ name, role: "worker", host: "pve01" }));
const view = viewOf({ nodes, release: { talos: "v1.13.9", kubernetes: "1.35.12" } });
const planned = (more: object, stack = "luna") => ({
  ...emptyOutcome(stack),
  result: "planned",
  comparison: { cluster: stack, before: view, after: view },
  ...more,
});
const update = (name: string) => ({
  urn: `urn:pulumi:luna::p::talos:machine/configurationApply:ConfigurationApply::${name}`,
  operation: "update",
  properties: [],
});
const markdown = (...stacks: object[]) => previewMarkdown({ ok: true, stacks });

describe("src/cli/review", () => {
  for (const [text, expected] of [
    ["run `up` again (or not): a -> b", "run `up` again (or not): a → b"],
    ["ping @all, see #12 and www.example.net", "ping `@all`, see `#12` and `www.example.net`"],
    ["[a](https://example.net) <b>x</b> *y* :tada:", "`[a](https://example.net`) `<b>x</b>` `*y*` `:tada`:"],
    ["` <img> a`b @c", "`` ` `` `<img>` `` a`b `` `@c`"],
    ["`a`@b`", "`` `a`@b` ``"],
    ["1. first", "`1.` first"],
  ]) {
    it(`keeps ${text} as text`, () => assert.equal(sentence(text), expected));
  }

  it("keeps lines and fences inside their block", () => {
    assert.equal(codeBlock("```\n@all"), "````text\n```\n@all\n````");
    assert.equal(item("failed:\n# @all"), "- failed:\n  ```text\n  # @all\n  ```");
  });

  it("has the same text in any order of the engine's events, and at any time", () => {
    const changes = [update("lunawk01"), update("lunacp01")];
    const at = (text: string) => ({
      [reported]: { changes: new Map(), warnings: new Map([[text, { text, stableText: "a" }]]) },
    });
    assert.equal(
      markdown(planned({ changes, warnings: ["a 3", "b"], ...at("a 3") })).text,
      markdown(planned({ changes: changes.toReversed(), warnings: ["b", "a 2"], ...at("a 2"), seconds: 9 })).text,
    );
  });

  for (const [isNew, title] of [
    [true, "⚠️ check the overrides of luna"],
    [undefined, "⚠️ check the overrides of luna"],
    [false, "no changes"],
  ]) {
    it(`lists an override of a stack whose resources stay, if isNew is ${isNew}`, () => {
      const overrides = [{ setting: "adopt", value: "@all", allows: "a takeover", isNew }];
      const { text, ok } = markdown(planned({ result: "unchanged", overrides }));
      assert.equal(text.split("\n")[0], `## Orrery: ${title}`);
      assert.equal(/no changes/i.test(text), isNew === false);
      assert.ok(text.includes(`- \`adopt: @all\`${isNew ? " (new)" : ""} allows a takeover`), text);
      assert.ok(ok);
    });
  }

  it("fails for every refusal, unless only the certain ones count", () => {
    const stacks = [planned({ effects: [{ kind: "refusal", text: "a node is down" }] })];
    const passes = (ok: boolean, failing?: string) => previewMarkdown({ ok, stacks }, failing).ok;
    assert.deepEqual(
      [passes(true), passes(true, "all"), passes(true, "certain"), passes(false, "certain")],
      [false, false, true, false],
    );
  });

  it("fits 100 clusters into a comment, and keeps the refusals", () => {
    const changes = Array.from({ length: 60 }, (_, index) => update(`node${index}`));
    const stacks = Array.from({ length: 100 }, (_, index) =>
      planned({ changes, warnings: ["x ".repeat(400)] }, `c${index}`),
    );
    const { text } = markdown(...stacks, planned({ effects: [{ kind: "refusal", text: "the last one" }] }));
    assert.ok(text.length < 65_000);
    assert.match(text, /- the last one[\s\S]*This text is shortened/);
  });

  it("deploys a cluster without an approval only if it is clearly not production", () => {
    const clusters = {
      a: { purpose: "Staging" },
      b: { purpose: "" },
      c: { purpose: "dev", after: "b" },
      d: { purpose: "stagin" },
    };
    assert.deepEqual(stagesOf(clusters), { staging: ["a"], production: ["b", "c", "d"] });
  });

  it("has workflows without expressions in scripts, and without credentials for forks", () => {
    const workflows = Object.values(githubWorkflows()).map((text) => parse(text));
    const steps = workflows.flatMap(({ jobs }) => Object.values(jobs).flatMap((job) => job.steps));
    assert.deepEqual(
      steps.filter((step) => `${step.run}${step.with?.script}`.match(/\$\{\{/)),
      [],
    );
    const { preview, lab } = workflows.find(({ on }) => on === "pull_request").jobs;
    assert.match(preview.if, /^github.event.pull_request.head.repo.full_name == github.repository /);
    assert.doesNotMatch(JSON.stringify(lab), /secrets\.|self-hosted|write/);
  });

  it("finds the newest patch and the newest version, without pre-releases", async () => {
    const files = {
      "/factory.talos.dev/versions": '["v1.13.9","v1.13.10","v1.14.1","v1.15.0-alpha.1"]',
      "/ghcr.io/v2/siderolabs/kubelet/tags/list?n=1000": '{"tags":["v1.35.12"]}',
    };
    const server = createServer(({ url }, response) => response.writeHead(url in files ? 200 : 404).end(files[url]));
    await once(server.listen(0, "127.0.0.1"), "listening");
    const mirror = `http://127.0.0.1:${server.address().port}`;
    Object.assign(process.env, { ORRERY_CHART_MIRROR: mirror, ORRERY_IMAGE_MIRROR: mirror });
    try {
      const releases = { stable: { talos: "v1.13.9", kubernetes: "1.35.12", cilium: "1.19.11", image: {} } };
      assert.deepEqual(await newerVersions(releases), [
        "release stable: Talos v1.13.9 -> v1.13.10 or v1.14.1",
        "the newest version of Cilium is not known: https://helm.cilium.io/index.yaml: HTTP status 404",
      ]);
      files["/helm.cilium.io/index.yaml"] =
        "entries: { cilium: [version: 1.19.12, version: 1.20.0-rc.1], tetragon: [version: 2.0.0] }";
      assert.equal((await newerVersions(releases))[1], "release stable: Cilium 1.19.11 -> 1.19.12");
    } finally {
      server.close();
      delete process.env.ORRERY_CHART_MIRROR;
      delete process.env.ORRERY_IMAGE_MIRROR;
    }
  });
});

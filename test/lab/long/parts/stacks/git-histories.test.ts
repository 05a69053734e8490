import assert from "node:assert/strict";
import { cpSync, renameSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { pinCheckout } from "../../../../../src/program/guards/checkout/compare-site.ts";
import { compareCheckout } from "../../../../../src/program/guards/checkout/older-checkout.ts";
import type { GitHistory } from "../../../../../src/program/read/git-history.ts";
import { GitTeam } from "../../../../support/git-team.ts";

const trial = "switch -c try; a=2; save; up";
const squash = "merge --squash try; save; push; fresh";
const fixup = "edit Pulumi.x.yaml; commit -a --fixup HEAD; -c sequence.editor=true rebase -i --autosquash HEAD~2";
const reverted = "a=2; save; up; push; second; pull; first; revert --no-edit HEAD; up; push";

/** Most end in a fresh clone, which cannot rely on having deployed the stack. */
const harmless = {
  "an amended commit": "a=2; save; up; b=2; commit -a --amend -m better; push; fresh",
  "a rebase onto a change of the same file":
    "second; b=2; save; push; first; a=2; save; up; pull --rebase; push; fresh",
  "a merge": `${trial}; switch main; b=2; save; merge --no-edit try; push; fresh`,
  "a squash merge": `${trial}; switch main; ${squash}`,
  "a squash merge onto a change of the same file": `${trial}; switch main; b=2; save; ${squash}; a=3`,
  "an autosquash on a branch": `${trial}; ${fixup}; push origin try; fresh -b try`,
  "a squash merge into another branch than the default": `${trial}; switch -c develop main; b=2; save; merge --squash try; commit --allow-empty-message --message=; push origin develop; fresh -b develop`,
  "the merge of a pull request whose own merge commit was deployed": `${trial}; switch main; b=2; save; switch --detach; merge --no-edit try; up; switch main; ${squash}`,
  "a revert": "a=2; save; up; revert --no-edit HEAD; push; fresh",
  "a commit after the deployment": "a=2; up; save; push; second; pull; a=3",
  "a force push": "a=2; save; push; up; commit --amend -m better; push --force; fresh",
  "a shallow clone": "a=2; save; up; edit README.md; save; push; fresh --depth 1",
  "the detached merge of a pull request": `${trial}; switch --detach main; b=2; save; merge --no-edit try`,
  "a soft reset and a new commit": "a=2; save; up; reset --soft HEAD~1; edit README.md; save; push; fresh",
  "an autosquash on main": `a=2; save; up; ${fixup}; push; fresh`,
  "a commit of the local main, squashed after another": `a=2; save; up; branch try; reset --hard HEAD~1; edit README.md; save; ${squash}`,
  "a checkout that only lacks an edit of the README": "edit README.md; save; push; up; second; b=2",
  "a branch that was extended before its squash": `${trial}; b=2; save; switch main; ${squash}`,
  "several attempts without a commit": "a=2; up; a=3; up; checkout .",
  "a change that is repeated after its revert": `${reverted}; second; pull; a=2`,
  "a change that was reverted within a squashed branch": `${trial}; a=1; save; up; second; b=2; save`,
  "a trial of another stack and its add-on": "edit Pulumi.y.yaml; edit addons/other.ts; save; up; second",
  "the backups of an editor and of a merge": "edit chart/values.yaml~; edit chart/values.yaml.orig; up; second",
  "a new template after its commit":
    "edit chart/templates/new.yaml; edit chart/.DS_Store; up; add *.yaml; commit -m new; push; fresh",
};

const warned = {
  "a value that the review has changed before the squash": `${trial}; a=3; save; switch main; ${squash}`,
  "such a value among others of the trial": `${trial}; b=2; save; up; a=3; save; switch main; ${squash}`,
  "another value in the commit than in the deployment": "a=2; up; a=3; save; push; fresh",
  "a hard reset of the clone's own commit": "a=2; save; up; reset --hard HEAD~1",
  "a return from the clone's own trial": `${trial}; switch main`,
  "a shallow clone with later changes": "a=2; save; up; a=3; save; push; fresh --depth 1",
};

const harmful = {
  "an old job that runs again": "a=2; save; push; up; a=3; save; push; up; fresh; checkout HEAD~1",
  "an old job from before the merge of a trial": `${trial}; switch main; a=3; save; merge --no-edit -X theirs try; push; fresh; checkout HEAD~1`,
  "an own, unmerged value for a setting that a colleague has tried": `${trial}; second; a=3; save`,
  "a trial of which main has only changed one setting": `${trial}; b=2; save; up; second; a=3; save; push`,
  "a trial of which main has only changed one file": `${trial}; edit patch.yaml; save; up; second; a=3; save; push`,
  "a missing pull": "a=2; save; push; up; second",
  "own commits after a mere fetch": "a=2; save; push; up; second; b=2; save; fetch",
  "a colleague's commit after the deployment": "a=2; up; save; push; second; b=2; save",
  "a colleague's uncommitted change": "a=2; up; second",
  "uncommitted changes in both clones": "a=2; up; second; b=2",
  "a colleague's branch, after main has changed the same file": `${trial}; second; b=2; save; push`,
  "a commit that a colleague has amended since":
    "a=2; save; push; second; pull; first; a=3; commit -a --amend --no-edit; up; second",
  "a missing revert": `${reverted}; second; b=2; save`,
  "a missing second revert": `${reverted}; ${reverted}; second`,
  "a missing revert that a checkout from before the change has deployed again": `${reverted}; checkout HEAD~2; up; second`,
  "a missing revert on a branch": `${trial}; b=2; save; push origin try; b=1; edit Pulumi.x.yaml; up; fresh -b try`,
  "a part of a branch": `${trial}; b=2; save; up; switch main; cherry-pick try; push; fresh`,
  "a shallow clone that is behind": "save; push; a=2; save; up; fresh --depth 1",
  "the deploying clone without a colleague's merged commit":
    "second; b=2; save; push; first; pull; a=2; save; up; reset --hard HEAD~2",
  "the deploying clone without a colleague's deployed branch": `${trial}; push origin try; second; fetch; switch try; b=2; save; up; up; switch main`,
  "the deploying clone without its own pushed commit": "a=2; up; save; push; switch -c old HEAD~1",
  "a runner that reuses its clone for an older commit": `${trial}; checkout HEAD~1`,
  "another user of the deploying clone": "a=2; up; save; -c user.name=Other checkout -B main HEAD~1",
  "a missing change of a patch": "edit patch.yaml; up; second",
  "a missing change of the shared file": "edit Pulumi.shared.yaml; save; push; up; second",
  "a missing change of the program": "edit index.ts; save; up; second",
  "a missing change of what an add-on imports": "edit addons/_helper.ts; up; second",
  "a missing new template": "edit chart/templates/new.yaml; up; second",
  "a missing template that had existed before":
    "rm */old.yaml; edit chart/x.yaml; save; rm */x.yaml; save; push; edit chart/x.yaml; up; second; pull",
  "a missing deletion of a template": "rm */old.yaml; save; up; second",
};

describe("the Git history of a site", () => {
  let original: GitTeam;
  let team: GitTeam;
  async function resultOf(steps: string): Promise<string> {
    await team.play(steps);
    return team.up();
  }

  before(() => {
    original = new GitTeam("infra [ä]");
  });
  beforeEach(() => {
    team = new GitTeam(original);
  });
  afterEach(() => team.remove());
  after(() => original.remove());

  for (const [result, table] of Object.entries({ allowed: harmless, warned, refused: harmful }))
    for (const [name, steps] of Object.entries(table))
      it(`is ${result} with ${name}`, async () => assert.equal(await resultOf(steps), result));

  it("does not block `shared` after a trial in a cluster", async () => {
    team.stack = "shared";
    assert.equal(await resultOf(`edit addons/own.ts; ${trial}; second; edit README.md; save`), "allowed");
  });

  for (const deployment of ["up; save", "save; up"]) {
    it(`finds the deployed lines of a program after ${deployment} and a rebase`, async () => {
      team.write("index.ts", "one\ntwo\nthree\n");
      await team.play("save; push; second; pull; edit index.ts; save; push; first; config core.autocrlf true");
      team.write("index.ts", "new\r\ntwo\r\nthree\r\n");
      assert.equal(await resultOf(`${deployment}; pull --rebase; push; second`), "refused");
      assert.equal(await resultOf("pull"), "allowed");
    });
  }

  for (const [file, deployed, formatted, other] of [
    ["patch.yaml", "machine:  {a: '1'}", 'machine:\n  a: "1"\n', "machine: {a: 1}"],
    ["addons/_helper.ts", "f({a:'b c'})", 'f({\n  a: "b c",\n});\n', "f({a:'bc'})"],
    ["chart/templates/old.yaml", "a:\n  b: {{ .c }} ", "a:\n  b: {{ .c }}\n", "a:\nb: {{ .c }}"],
  ]) {
    it(`finds ${file} after a formatter has changed it for the commit`, async () => {
      team.write(file, deployed);
      await team.play("up; second");
      team.write(file, other);
      assert.equal(await resultOf("save"), "refused");
      team.write(file, formatted);
      assert.equal(await resultOf(`save; edit ${file}; save`), "allowed");
    });
  }

  it("finds the settings of a new stack file that was extended before its first commit", async () => {
    const text = team.read("Pulumi.x.yaml");
    team.stack = "y";
    team.write("Pulumi.y.yaml", text);
    await team.play("up; second");
    team.write("Pulumi.y.yaml", text.replace("count: 1", "count: 2"));
    assert.equal(await team.up(), "refused");
    team.write("Pulumi.y.yaml", `${text}    owner: ops\n`);
    assert.equal(await resultOf("save"), "allowed");
  });

  it("sees neither a pull nor an edit that follows the start of a run", async () => {
    await team.play("second; b=2; save; push; up; first; edit patch.yaml");
    const compare = (git?: GitHistory) => compareCheckout("x", team.site, team.stored, { env: {}, git });
    const [expected, pinned] = [await compare(), await pinCheckout(team.site, ["x"])];
    await team.play("checkout .; pull; a=2; rm */patch.yaml");
    assert.deepEqual(await compare(pinned), expected);
  });

  it("warns the job for `shared` after Renovate has raised a tried branch again", async () => {
    team.stack = "shared";
    const raise = (talos: string, steps: string) => {
      team.write("Pulumi.shared.yaml", `config: { orrery:shared: { releases: { stable: { talos: ${talos} } } } }\n`);
      return team.play(steps);
    };
    await raise("v1.14.0", "save; push; second; pull; first; switch -c renovate");
    await raise("v1.14.1", "save; up; second; switch -c renovate");
    await raise("v1.14.2", "save; switch main; merge --no-ff --no-edit renovate; push; fresh");
    const env = { GITHUB_ACTIONS: "true" };
    const { verdicts, warnings, needsRecord } = await compareCheckout("shared", team.site, team.stored, { env });
    assert.deepEqual([verdicts.map(({ kind }) => kind), needsRecord], [["allowed", "allowed"], true]);
    assert.match(
      warnings.join(),
      /, and the default branch replaces the deployed changes of Pulumi\.shared\.yaml with its own$/,
    );
  });

  it("names the way out if a deployed edit was discarded", async () => {
    await team.play("a=2; up; checkout .; b=2; save; push; fresh");
    const { verdicts } = await compareCheckout("x", team.site, team.stored, { env: {} });
    assert.match(JSON.stringify(verdicts), /run `up` in the clone that has deployed them/);
    await team.play("first; up");
    assert.equal(await resultOf("second; pull"), "allowed");
  });

  it("records the files of a partial clone that lacks the blobs for a comparison", async () => {
    await team.play(
      "-C ../origin config uploadpack.allowFilter true; a=2; up; b=2; save; push; fresh --filter=blob:none",
    );
    const { own, warnings } = await compareCheckout("x", team.site, team.stored, { env: {} });
    assert.equal(warnings.length, 1);
    team.stored = own;
    assert.equal(await team.up(), "allowed");
  });

  it("ignores the salt that Pulumi adds", async () => {
    team.append("Pulumi.x.yaml", "encryptionsalt: v1:abc\n");
    assert.equal(await resultOf("up; second; a=2; save"), "allowed");
  });

  it("applies line endings and filters", async () => {
    await team.play("config core.autocrlf true; config filter.turn.clean rev; config filter.turn.smudge rev");
    team.write(".gitattributes", "_helper.ts filter=turn\n");
    for (const file of ["patch.yaml", "Pulumi.x.yaml"])
      team.write(file, `${team.read(file)}# a\n`.replaceAll("\n", "\r\n"));
    assert.equal(await resultOf("edit addons/_helper.ts; a=2; up; b=2; save; push; fresh"), "allowed");
  });

  it("reads the settings of a stack file through its filter", async () => {
    team.write(".gitattributes", "/Pulumi.x.yaml filter=turn\n");
    await team.play(
      "config filter.turn.clean rev; config filter.turn.smudge rev; a=2; save; push; a=3; up; b=2; save; push",
    );
    assert.equal(await resultOf("fresh -c filter.turn.clean=rev -c filter.turn.smudge=rev"), "allowed");
  });

  it("follows a site into another folder", async () => {
    await team.play("a=2; save; up; a=3; save");
    renameSync(team.site, join(team.site, "../moved"));
    team.folder = "moved";
    assert.equal(await resultOf("save; push; fresh"), "allowed");
    team.folder = original.folder;
    assert.equal(await resultOf("second"), "refused");
  });

  it("follows a link to a file outside of the site", async () => {
    renameSync(join(team.site, "patch.yaml"), join(team.site, "../common.yaml"));
    symlinkSync("../common.yaml", join(team.site, "patch.yaml"));
    assert.equal(await resultOf("save; push; edit patch.yaml; up; second; pull"), "refused");
    assert.equal(await resultOf("first; save; push; second; pull"), "allowed");
  });

  it("recognizes a renamed clone, but not its copies and worktrees", async () => {
    await team.play("a=2; up; checkout .; worktree add ../tree");
    cpSync(join(team.root, "first"), join(team.root, "copy"), { recursive: true });
    for (team.name of ["copy", "tree"]) assert.equal(await team.up(), "refused");
    team.name = "renamed";
    renameSync(join(team.root, "first"), join(team.root, team.name));
    assert.equal(await team.up(), "allowed");
  });

  it("records neither the edits nor the clone of a CI job", async () => {
    team.env = { GITHUB_ACTIONS: "true" };
    assert.equal(await resultOf("a=2; up; second"), "allowed");
    assert.equal(await resultOf("a=2; save; up; reset --hard HEAD~1"), "refused");
  });

  it("stores no hash of an untracked or ignored file", async () => {
    team.write(".gitignore", "ignored.yaml\n");
    const edits = "edit chart/ignored.yaml; edit chart/new.yaml; up";
    await team.play(edits);
    const files = team.stored?.content?.files;
    await team.play(edits);
    assert.deepEqual(team.stored?.content?.files, files);
  });

  it("needs an `up` if the deployed content will never be committed", async () => {
    const needsRecord = async () => (await compareCheckout("x", team.site, team.stored, { env: {} })).needsRecord;
    await team.play("edit patch.yaml; up");
    assert.equal(await needsRecord(), false);
    await team.play("edit patch.yaml; save");
    assert.equal(await needsRecord(), true);
  });

  describe("after Orrery 1.4 has stored only a commit", () => {
    const rows = [
      ["a=2; save; up", "a=3; save; push; fresh", "allowed"],
      ["a=2; save; up; push", "second; b=2; save", "refused"],
      ["a=2; save; up; push", "second; b=2; save; fetch", "refused"],
      ["a=2; save; up", "b=2; commit -a --amend --no-edit; push; fresh", "warned"],
      ["a=2; save; up", "a=3; save; push; fresh --depth 1", "warned"],
      ["a=2; up", "second", "warned"],
      [reverted, "second", "refused"],
      [trial, `switch main; ${squash}`, "allowed"],
      [trial, `switch main; b=2; save; ${squash}`, "warned"],
      [trial, "second; edit README.md; save", "refused"],
      ["switch -c try; edit Pulumi.y.yaml; save; up", "second", "allowed"],
    ];
    for (const [earlier, later, result] of rows) {
      it(`is ${result} with ${earlier}; ${later}`, async () => {
        await team.play(earlier);
        const files = team.git("diff --name-only -z main HEAD").match(/[^\0]+/g);
        const commit = {
          ...team.stored.commit,
          base: team.git("rev-parse main"),
          ...(files && { changes: { files, hash: "" } }),
        };
        team.stored = { version: "1.4.0", commit };
        assert.equal(await resultOf(later), result);
      });
    }
  });
});

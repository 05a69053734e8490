import assert from "node:assert/strict";
import { join } from "node:path";
import { withClone } from "../../../../../../src/features/gitops/cli/render/repository.ts";
import { pullWarning, trialWarning } from "../../../../../../src/features/gitops/cli/render/single-repository.ts";
import { git } from "../../../../../support/dated-git.ts";
import { userSettings } from "../../../../../support/user-settings.ts";

describe("a push to the site's own repository", function () {
  this.timeout(120_000);
  const user = userSettings();
  const url = "https://git.example.net/site.git";
  const site = () => join(user.folder, "site");
  const run = (...lines: string[]) => lines.map((line) => git(site(), line));
  const edit = (file = "Pulumi.x.yaml") => user.write(`site/${file}`, "edited");
  const warnings = (branch = "HEAD") =>
    withClone(
      { url, branch },
      async (clone) => [await trialWarning(site(), "x", clone), await pullWarning(site(), clone)].filter(Boolean),
      { folder: site() },
    );
  const pull =
    "your branch main lacks the rendered files; before you push it, run `git pull --rebase --autostash origin main`";
  const trial = (text: string) =>
    `branch main of git.example.net/site gets files that are rendered with ${text} these edits, or to undo them, deploy again without them`;

  beforeEach(() => {
    const bare = join(user.folder, "git.example.net/site.git");
    user.set({ ORRERY_LAB_REPOSITORIES: user.folder, GITHUB_ACTIONS: "", GIT_CONFIG_GLOBAL: "/dev/null" });
    for (const file of ["Pulumi.x.yaml", "README.md", "vendor/charts.json"]) user.write(`site/${file}`, "");
    run("init -b main", "add .", "commit -m first");
    for (const line of ["clone --bare .", "remote add -f origin"]) git(site(), line, bare);
  });

  it("only names the pull for a commit on the branch, and edits that render nothing", async () => {
    edit();
    run("commit -am edit");
    for (const file of ["README.md", "vendor/charts.json", "notes.txt"]) edit(file);
    assert.deepEqual(await warnings(), [pull]);
    assert.deepEqual(await warnings("deployed"), []);
  });

  it("warns of a new add-on file, except in a workflow", async () => {
    edit("addons/shop.ts");
    assert.deepEqual(await warnings(), [trial("uncommitted edits; commit and push"), pull]);
    user.set({ GITHUB_ACTIONS: "true" });
    assert.deepEqual(await warnings(), []);
  });

  it("warns of another branch once that has edits", async () => {
    run("switch -c trial");
    assert.deepEqual(await warnings(), [pull]);
    edit();
    assert.deepEqual(await warnings(), [trial("uncommitted edits on branch trial; commit and merge"), pull]);
    run("commit -am edit");
    assert.deepEqual(await warnings(), [trial("edits on branch trial; merge"), pull]);
  });

  it("names no pull from the real server in the lab, and ignores a separate repository", async () => {
    edit();
    run(`remote set-url origin ${url}`);
    assert.deepEqual(await warnings(), [trial("uncommitted edits; commit and push")]);
    run("remote set-url origin https://git.example.net/other.git");
    assert.deepEqual(await warnings(), []);
  });
});

import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Repositories } from "../../../../src/lab/git/repositories.ts";
import { git } from "../../../support/dated-git.ts";

describe("a Git repository of the lab", () => {
  const url = "https://git.example.net/clusters.git";
  let root: string;
  before(() => {
    root = mkdtempSync(join(tmpdir(), "orrery-git-"));
  });
  after(() => rmSync(root, { recursive: true }));

  it("resolves revisions like Git: after a push, with a tag named like the branch, and with packed refs", () => {
    const repositories = new Repositories(root);
    const bare = repositories.create(url);
    const clone = join(root, "clone");
    assert.throws(() => repositories.commitOf(url, "main"), /unable to resolve 'main'/);
    git(root, "clone", bare, "clone");
    for (const line of ["log", "log", "tag main HEAD~", "pack-refs --all", "log"]) {
      git(clone, "commit --allow-empty -m change");
      git(clone, "push origin HEAD:refs/heads/main");
      git(bare, line);
      for (const revision of ["main", "refs/heads/main", "HEAD"]) {
        assert.equal(repositories.commitOf(url, revision), git(bare, `rev-parse ${revision}`), `${line}: ${revision}`);
      }
    }
  });
});

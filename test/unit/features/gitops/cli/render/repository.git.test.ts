import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Clone, withClone } from "../../../../../../src/features/gitops/cli/render/repository.ts";
import { tokenVariableFor } from "../../../../../../src/features/gitops/cli/render/routes.ts";
import { repositoryName } from "../../../../../../src/model/repository-name.ts";

describe("the clone of a cluster's repository", function () {
  this.timeout(120_000);
  let url: string;
  const git = (...args: string[]) => execFileSync("git", ["--git-dir", url, ...args], { encoding: "utf8" }).trim();
  const open = <T>(work: (clone: Clone) => Promise<T>, branch = "HEAD") => withClone({ url, branch }, work);
  const push = (clone: Clone, path: string, text?: string) => clone.push(new Map([[path, text]]), path, ["luna"]);

  beforeEach(async () => {
    url = mkdtempSync(join(tmpdir(), "orrery-git-"));
    git("init", "--quiet", "--bare", "--initial-branch=main");
    await open((clone) => push(clone, "luna/a.yaml", "1"));
  });
  afterEach(() => rmSync(url, { recursive: true }));

  it("pushes after another merge, and accepts later commits with the same files", () =>
    open(async (clone) => {
      const before = await open((other) => push(other, "sol/a.yaml", "1"));
      await clone.requireWritable();
      await push(clone, "luna/a.yaml");
      const later = await open((other) => push(other, "README.md", "1"));
      assert.equal(git("ls-tree", "-r", "--name-only", "main"), "README.md\nsol/a.yaml");
      assert.equal(await clone.hasSameFiles(later, ["luna"]), true);
      assert.equal(await clone.hasSameFiles(before, ["luna"]), false);
    }));

  it("does not overwrite what another run has rendered meanwhile", () =>
    open(async (clone) => {
      await open((other) => push(other, "luna/a.yaml", "3"));
      await assert.rejects(push(clone, "luna/a.yaml", "2"), /another commit has changed the rendered files/);
      assert.equal(git("show", "main:luna/a.yaml"), "3");
    }));

  it("shows why a protected branch rejects the push", async () => {
    writeFileSync(join(url, "hooks/pre-receive"), "#!/bin/sh\necho protected branch; exit 1\n", { mode: 0o755 });
    await assert.rejects(
      open((clone) => push(clone, "luna/a.yaml", "2")),
      /protected branch.*ORRERY_GIT_TOKEN/,
    );
  });

  it("creates a missing branch, and refuses a tag", async () => {
    await open((clone) => push(clone, "luna/b.yaml", "1"), "rendered");
    assert.equal(git("ls-tree", "-r", "--name-only", "rendered"), "luna/b.yaml");
    git("tag", "v1", "main");
    await assert.rejects(
      open((clone) => clone.requireWritable(), "v1"),
      /follows v1, which is not a branch/,
    );
  });

  it("logs in with the token, and shows no password in its errors", async () => {
    const logins: string[] = [];
    const server = createServer(({ headers: { authorization } }, response) => {
      if (authorization) logins.push(atob(authorization.replace("Basic ", "")));
      response.writeHead(401, { "WWW-Authenticate": 'Basic realm="git"' }).end();
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    process.env.ORRERY_GIT_TOKEN = "hidden $token";
    try {
      for (const user of ["", "admin:hidden@"]) {
        const remote = { url: `http://${user}127.0.0.1:${server.address().port}/clusters.git`, branch: "main" };
        await assert.rejects(
          withClone(remote, async () => {}),
          /^(?!.*hidden).*cannot read 127.0.0.1\/clusters: /,
        );
      }
    } finally {
      delete process.env.ORRERY_GIT_TOKEN;
      server.close();
    }
    assert.deepEqual([...new Set(logins)], ["x-access-token:hidden $token", "admin:hidden"]);
  });

  it("uses the token of a GitHub job only for its own repository", () => {
    const env = { GITHUB_SERVER_URL: "https://github.com", GITHUB_REPOSITORY: "Acme/site", GITHUB_TOKEN: "a" };
    assert.equal(tokenVariableFor(repositoryName("git@github.com:acme/site.git"), env), "GITHUB_TOKEN");
    assert.equal(tokenVariableFor("git.example.net/acme/site", env), undefined);
    assert.equal(tokenVariableFor("github.com/acme/site", { ...env, ORRERY_GIT_TOKEN: "b" }), "ORRERY_GIT_TOKEN");
  });
});

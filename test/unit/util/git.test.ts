import assert from "node:assert/strict";
import { createCipheriv } from "node:crypto";
import { globSync, readdirSync, readFileSync, renameSync } from "node:fs";
import { join } from "node:path";
import { realProbes } from "../../../src/cli/doctor/probes.ts";
import { derivedKey } from "../../../src/cli/state/passphrase.ts";
import { hasEarlierPassphrase } from "../../../src/features/backups/cli/recovery-file/earlier-passphrase.ts";
import { withClone } from "../../../src/features/gitops/cli/render/repository.ts";
import { Repositories } from "../../../src/lab/git/repositories.ts";
import { GitHistory } from "../../../src/program/read/git-history.ts";
import { projectFolder } from "../../../src/setup/places.js";
import { git } from "../../support/dated-git.ts";
import { userSettings } from "../../support/user-settings.ts";

describe("Git", () => {
  it("is only started in one file", () => {
    const cwd = projectFolder;
    const folders = readdirSync(cwd).filter((name) => !/^(test|node_modules|dist)$|\./.test(name));
    const exclude = (path: string) => /(^|\/)(node_modules|dist)$/.test(path);
    const start = /\b(run|spawn|exec)\w*\)?\(\s*\[?\s*["'`]git["'` ]/;
    const files = globSync(`{${folders}}/**/*.{ts,js,mjs}`, { cwd, exclude });
    assert.deepEqual(
      files.filter((file) => start.test(readFileSync(join(cwd, file), "utf8"))),
      ["src/util/git.ts"],
    );
  });
});

describe("the user's settings of Git", function () {
  this.timeout(120_000);
  const user = userSettings();
  const at = (path: string) => join(user.folder, path);
  const configure = (text: string) => user.set({ GIT_CONFIG_GLOBAL: user.write("gitconfig", text) });
  const push = (path: string, text: string, url = at("remote")) =>
    withClone({ url, branch: "main" }, (clone) => clone.push(new Map([[path, text]]), "render", []));
  const cloned = (path: string) =>
    withClone({ url: at("remote"), branch: "main" }, async ({ folder }) => readFileSync(join(folder, path), "utf8"));
  const subject = async () => (await new GitHistory(at("work/site")).head())?.subject;
  const enterHook = () => user.set({ GIT_DIR: at("work/.git"), GIT_INDEX_FILE: at("work/.git/index") });

  beforeEach(() => {
    configure("");
    user.write("work/site/Pulumi.yaml", "name: orrery\n");
    for (const line of ["init -b main", "add .", "commit -m grün", "clone --bare . ../remote"]) git(at("work"), line);
  });

  it("do not make a push from a hook overwrite the user's index", async () => {
    enterHook();
    await push("a.yaml", "1");
    assert.equal(git(at("work"), "status --porcelain"), "");
  });

  it("do not make the doctor or the lab change the repository of a hook", async () => {
    enterHook();
    await realProbes.files({ url: at("remote"), revision: "main" });
    new Repositories(at("lab")).create("https://git.example.net/a.git", at("work/site"));
    assert.equal(git(at("work"), "rev-parse --is-bare-repository --is-shallow-repository"), "false\nfalse");
    assert.equal(git(at("work"), "status --porcelain"), "");
  });

  for (const [setting, apply] of Object.entries({
    "the variables of a hook": enterHook,
    "literal pathspecs": () => user.set({ GIT_LITERAL_PATHSPECS: "1" }),
    "another encoding": () => configure("[i18n]\nlogOutputEncoding=ISO-8859-1"),
    "a repository outside its work tree": () => {
      renameSync(at("work/.git"), at("elsewhere"));
      git(user.folder, "init");
      user.set({ GIT_DIR: at("elsewhere"), GIT_WORK_TREE: at("work") });
    },
  })) {
    it(`do not hide the site's commit, with ${setting}`, async () => {
      apply();
      assert.equal(await subject(), "grün");
    });
  }

  it("do not hide an earlier passphrase", async () => {
    const cipher = createCipheriv("aes-256-gcm", await derivedKey("old", "v1:AAAA"), Buffer.alloc(12));
    const proof = Buffer.concat([cipher.update("pulumi"), cipher.final(), cipher.getAuthTag()]);
    const salt = `v1:AAAA:v1:${"A".repeat(16)}:${proof.toString("base64")}`;
    user.write("work/site/Pulumi.luna.yaml", `encryptionsalt: ${salt}\n`);
    user.write("work/.gitattributes", "*.yaml -diff\n");
    for (const line of ["add .", "commit --amend --no-edit"]) git(at("work"), line);
    configure("[log]\nshowRoot=false");
    const stacks = { luna: { state: { deployment: { secrets_providers: { state: { salt } } } } } };
    assert.equal(await hasEarlierPassphrase({ passphrase: "old", stacks } as never, at("work/site")), true);
  });

  it("do not filter rendered files", async () => {
    configure(`[core]\nattributesFile=${user.write("attributes", "* filter=a")}\n[filter "a"]\nclean=tr 1 2`);
    await push("a.yaml", "1");
    assert.equal(git(at("remote"), "show main:a.yaml"), "1");
  });

  it("do not change the line endings in a clone", async () => {
    configure("[core]\neol=crlf");
    await push(".gitattributes", "* text=auto\n");
    assert.equal(await cloned("site/Pulumi.yaml"), "name: orrery\n");
  });

  it("do not omit files from a repository of the lab", () => {
    configure(`[core]\nexcludesFile=${user.write("ignore", "*.yaml")}`);
    const bare = new Repositories(at("lab")).create("https://git.example.net/a.git", at("work/site"));
    assert.equal(git(bare, "ls-tree --name-only main"), "Pulumi.yaml");
  });

  it("rewrite URLs, name the author, and sign", async () => {
    const gpg = user.write("gpg", "#!/bin/sh\ncat >/dev/null\nprintf '\\n[GNUPG:] SIG_CREATED \\n' >&2\necho signed\n");
    const signing = `[commit]\ngpgSign=true\n[gpg]\nprogram=${gpg}\n[user]\nname=Admin\nemail=admin@example.net`;
    configure(`${signing}\n[url "${at("remote")}"]\ninsteadOf=${at("alias")}`);
    user.set({ GIT_CONFIG: "/dev/null" });
    await push("a.yaml", "1", at("alias"));
    assert.match(git(at("remote"), "cat-file commit main"), /author Admin .*gpgsig signed/s);
  });

  it("can stop a push with a hook", async () => {
    user.write("hooks/pre-push", "#!/bin/sh\necho found a secret >&2\nexit 1\n");
    configure(`[core]\nhooksPath=${at("hooks")}`);
    await assert.rejects(push("a.yaml", "1"), /found a secret/);
  });

  it("give the doctor its SSH command", async () => {
    user.write("bin/ssh", "#!/bin/sh\nexit 1\n");
    user.set({ PATH: `${at("bin")}:${process.env.PATH}`, GIT_SSH_VARIANT: "simple" });
    configure(`[core]\nsshCommand='${user.write("own-ssh", `#!/bin/sh\nexec git upload-pack '${at("remote")}'\n`)}'`);
    assert.deepEqual(await realProbes.files({ url: "git@git.invalid:a", revision: "main" }), ["site/Pulumi.yaml"]);
  });
});

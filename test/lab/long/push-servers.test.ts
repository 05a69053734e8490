/** The lab simulates the cluster. The command runs without `--lab`, so that it pushes to the servers. */
import assert from "node:assert/strict";
import { copyFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { readStackFiles } from "../../../src/config/load.ts";
import { type Lab, openLab, siteOf } from "../../../src/lab/lab.ts";
import { inTests } from "../../../src/setup/in-tests.ts";
import { toolsFolder } from "../../../src/setup/places.js";
import { run } from "../../../src/util/run-tool.ts";
import { git } from "../../support/dated-git.ts";
import { type GitServers, passphrase, password, recordPusher, startGitServers } from "../../support/git-servers.ts";
import { inTerminal } from "../../support/terminal.ts";
import { orreryCommand } from "../support/runner.ts";
import { TestSite } from "../support/site.ts";

describe("`up --push` for a site in its cluster's repository", function () {
  this.timeout(900_000);
  const cwd = process.cwd();
  const up = `${orreryCommand} up x --push`;
  let [root, bare] = ["", ""];
  let site: TestSite;
  let lab: Lab;
  let servers: GitServers;
  let env: NodeJS.ProcessEnv;
  let pusher: () => string;

  const setVersion = (version: string) =>
    site.edit("x", (config) => Object.assign(config.addons.reloader.chart, { version }));

  async function shell(line: string, expected = 0): Promise<string> {
    const { code, stdout, stderr } = await run("sh", ["-c", line], { cwd: site.folder, env, timeoutSeconds: 800 });
    assert.equal(code, expected, stdout + stderr);
    return stdout + stderr;
  }

  before(async () => {
    root = mkdtempSync(join(tmpdir(), "orrery-push-"));
    bare = join(root, "lab/repositories/127.0.0.1/site.git");
    servers = await startGitServers(join(root, "keys"), join(bare, ".."));
    servers.isPublic = true;
    site = new TestSite(["shared", "x"], "../test/lab/cases/merged-version-never-reaches-git");
    const url = `${servers.https}/site.git`;
    site.edit("x", (config) => Object.assign(config.addons.argocd.settings.repository, { url }));
    writeFileSync(join(site.folder, ".gitignore"), ".orrery\n");
    for (const line of [
      "init -b main",
      "add .",
      "commit -m first",
      `clone --bare . ${bare}`,
      `remote add origin ${url}`,
    ])
      git(site.folder, line);
    pusher = recordPusher(bare);
    // The lab serves the catalogue's charts, and those that the stack files name when it opens.
    setVersion("2.2.17");
    lab = await openLab({ folder: join(root, "lab"), site: siteOf(readStackFiles(site.folder)) });
    setVersion("2.2.16");
    const { ORRERY_LAB_REPOSITORIES, PULUMI_HOME, ...others } = lab.env;
    env = {
      ...others,
      ...servers.home(root),
      PATH: `${root}/bin:${others.PATH}`,
      TERM: "xterm",
      ORRERY_TOOLS: toolsFolder(process.env),
      [inTests]: "1",
      PULUMI_BACKEND_URL: `file://${root}`,
      PULUMI_CONFIG_PASSPHRASE: "of the state",
    };
    // The lab's providers run in this process, and real ones in the engine's folder.
    mkdirSync(join(site.folder, ".orrery/work"), { recursive: true });
    process.chdir(join(site.folder, ".orrery/work"));
  });

  after(async () => {
    process.chdir(cwd);
    servers?.close();
    await lab?.close();
    site?.remove();
    rmSync(root, { recursive: true });
  });

  it("changes nothing, not even `shared`, if Git needs a password and there is no terminal", async () => {
    assert.match(await shell(up, 1), /cannot push to 127.0.0.1\/site.*nothing was changed.*x: skipped/s);
  });

  it("pushes by HTTPS with a password that is typed once, and never shown", async () => {
    const answers = ["admin", password];
    const { code, screen } = await inTerminal(up, { cwd: site.folder, env }, () => answers.shift() ?? "");
    assert.equal(code, 0, screen);
    assert.match(screen, /Username for '\S+': admin\n.*Password for '\S+': \n/s);
    assert.ok(!screen.includes(password));
    assert.equal(pusher(), "admin");
  });

  it("warns of a trial before it deploys, and lists no version that a protected branch has rejected", async () => {
    git(site.folder, "remote set-url origin work:site.git");
    copyFileSync(servers.key, join(root, "identity"));
    setVersion("2.2.17");
    writeFileSync(join(bare, "hooks/pre-receive"), "#!/bin/sh\necho protected; exit 1\n", { mode: 0o755 });
    const output = await shell(`${up} --only`, 1).finally(() => rmSync(join(bare, "hooks/pre-receive")));
    assert.match(output, /x: warning: branch main .* uncommitted edits.*deploying/s);
    assert.match(output, /not pushed to 127.0.0.1\/site:\n +clusters\/x\/apps\/platform\/reloader.yaml/);
    assert.doesNotMatch(output, /2\.2\.17 by argocd|git pull|resources: 0/);
  });

  it("pushes by SSH with a passphrase, and names the command after which the user's own push works", async () => {
    git(site.folder, "commit -am upgrade");
    copyFileSync(servers.lockedKey, join(root, "identity"));
    const { code, screen } = await inTerminal(`${up} --only`, { cwd: site.folder, env }, () => passphrase);
    assert.equal(code, 0, screen);
    assert.equal(screen.match(/Enter passphrase for key '\S+': \n/g)?.length, 1, screen);
    assert.match(screen, /reloader 2\.2\.17 by argocd/);
    assert.doesNotMatch(screen, /uncommitted edits/);
    assert.equal(pusher(), "ssh");
    copyFileSync(servers.key, join(root, "identity"));
    await shell("git push origin main", 1);
    await shell(`${/`(git pull.*)`/.exec(screen)?.[1]} && git push origin main`);
    assert.equal(
      git(bare, "grep -l 2.2.17 main -- *.yaml"),
      "main:Pulumi.x.yaml\nmain:clusters/x/apps/platform/reloader.yaml",
    );
  });
});

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import {
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { passphraseHint } from "../../../src/cli/backend/local-backend.ts";
import { saveToken } from "../../../src/cli/project/saved-access.ts";
import { projectFolder } from "../../../src/setup/places.js";
import { checkOutput } from "../support/unexpected-output.ts";

describe("a site with the local backend", function () {
  this.timeout(180_000);
  let home: string;
  let site: string;

  function orrery(line: string, more: NodeJS.ProcessEnv = {}, folder = site) {
    const { PATH, ORRERY_TOOLS, ORRERY_IN_TESTS, GOGC, GOMEMLIMIT } = process.env;
    // With ORRERY_LAB, the tools of the lab are enough.
    const env = {
      PATH,
      ORRERY_TOOLS,
      ORRERY_IN_TESTS,
      GOGC,
      GOMEMLIMIT,
      ORRERY_LAB: "",
      HOME: home,
      PULUMI_HOME: join(home, ".pulumi"),
      ...more,
    };
    const args = [join(projectFolder, "src/cli/main.ts"), "--folder", folder, ...line.split(" ")];
    const { status, stdout, stderr } = spawnSync(process.execPath, args, { env, encoding: "utf8" });
    checkOutput(stdout + stderr);
    return `${status} ${stdout}${stderr}`;
  }

  before(() => {
    home = mkdtempSync(join(tmpdir(), "orrery-home-"));
    site = join(home, "site");
    assert.match(orrery("init --backend local"), /^0 /);
  });
  after(() => rmSync(home, { recursive: true }));

  it("stores a secret without a login or a stack, always with its own passphrase", () => {
    assert.equal(
      orrery("exec pulumi config set --secret orrery:key value -s luna", { PULUMI_CONFIG_PASSPHRASE: "other" }),
      "0 ",
    );
    assert.equal(orrery("exec pulumi config get orrery:key -s luna"), "0 value\n");
    assert.equal(statSync(globSync(join(home, ".orrery/sites/*/passphrase"))[0]).mode & 0o777, 0o600);
    assert.equal(existsSync(join(home, ".pulumi/credentials.json")), false, "other sites would use this login");
  });

  it("creates the stack for the first plain `pulumi up`", () => {
    // Without --yes, the CLI stops before it runs the program.
    assert.match(orrery("exec pulumi up -s shared"), /--yes/);
    assert.match(orrery("exec pulumi -C . stack ls"), /^shared/m);
  });

  it("does not give its backend to another project", () => {
    assert.match(orrery("exec pulumi -C ../other stack ls"), /^2 error: pulumi would run in \.\.\/other .* --folder/);
  });

  it("passes a saved token on, unless the environment has credentials", () => {
    saveToken(site, "PROXMOX_VE_API_TOKEN", "a@pve!b=c");
    assert.equal(orrery("exec printenv PROXMOX_VE_API_TOKEN"), "0 a@pve!b=c\n");
    assert.equal(
      orrery("exec printenv PROXMOX_VE_API_TOKEN", { PROXMOX_VE_USERNAME: "a", PROXMOX_VE_PASSWORD: "b" }),
      "1 ",
    );
  });

  it("starts no second state", () => {
    assert.match(orrery("status", { HOME: join(home, "colleague") }), /^1 error: .* this machine does not have it/);
    assert.match(orrery("status", { PULUMI_BACKEND_URL: `file://${home}` }), /^1 error: .* would get a second state/);
  });

  it("names a way out if the stacks have another passphrase than the saved one", () => {
    const [file] = globSync(join(home, ".orrery/sites/*/passphrase"));
    const PULUMI_CONFIG_PASSPHRASE = readFileSync(file, "utf8").trim();
    const hint = passphraseHint({ PULUMI_CONFIG_PASSPHRASE_FILE: file });
    assert.ok(hint.includes(`rename ${file}`), hint);
    renameSync(file, `${file}.unused`);
    const result = orrery("exec pulumi config get orrery:key -s luna", { PULUMI_CONFIG_PASSPHRASE });
    renameSync(`${file}.unused`, file);
    assert.equal(result, "0 value\n");
  });

  it("names a damaged state before Pulumi runs", () => {
    const [stacks] = globSync(".orrery/sites/*/state/.pulumi/stacks/site", { cwd: home });
    writeFileSync(join(home, stacks, "mars.json"), "");
    const result = orrery("exec pulumi config -s luna");
    rmSync(join(home, stacks, "mars.json"));
    assert.match(result, /^1 error: the state of stack mars is damaged: .*\nnext: make room/);
  });

  it("names exec in hints", () => {
    const file = join(site, "Pulumi.luna.yaml");
    writeFileSync(file, readFileSync(file, "utf8").replace(/^config:\n/m, "$&  orrery:routerKey: plain\n"));
    assert.match(
      orrery("status luna"),
      /npx orrery exec --stack \S+ --folder \S+ pulumi config set --secret orrery:routerKey/,
    );
  });

  it("is not the default of a script or of an existing site, where status names the lab", () => {
    const other = join(home, "other");
    orrery("init", {}, other);
    assert.doesNotMatch(readFileSync(join(other, "Pulumi.yaml"), "utf8"), /backend/);
    const stacks = join(other, ".orrery/lab/state/.pulumi/stacks/other");
    mkdirSync(stacks, { recursive: true });
    writeFileSync(join(stacks, "luna.json"), JSON.stringify({ checkpoint: { latest: { resources: [{}] } } }));
    assert.match(orrery("status", {}, other), /^1 error: .* in the lab, run .* status --lab --folder \S+\n$/);
    rmSync(join(other, "Pulumi.yaml"));
    mkdirSync(join(other, ".orrery/work"));
    assert.match(orrery("init --backend local", {}, other), /^2 error: --backend local would start an empty state/);
  });
});

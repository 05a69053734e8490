/** Backups that only plain `pulumi up` has set up, with a real backend and passphrase, against the lab's servers. */
import assert from "node:assert/strict";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { generateX25519Identity, identityToRecipient } from "age-encryption";
import { deployedOf } from "../../../src/cli/state/deployed.ts";
import { readStackFiles } from "../../../src/config/load.ts";
import { unseal } from "../../../src/features/backups/cli/recovery-file/archive.ts";
import { type Lab, openLab, siteOf } from "../../../src/lab/lab.ts";
import { LabBucket } from "../../../src/lab/s3/buckets.ts";
import { projectFolder } from "../../../src/setup/places.js";
import { run } from "../../../src/util/run-tool.ts";
import { addProgram } from "../../support/add-program.ts";
import { TestSite } from "../support/site.ts";
import { checkOutput } from "../support/unexpected-output.ts";

const key = await generateX25519Identity();
const publicKey = await identityToRecipient(key);

describe("backups that plain `pulumi up` sets up", function () {
  this.timeout(900_000);
  this.bail(true);
  const [site, outside] = [new TestSite(), new TestSite([])];
  const backend = join(outside.folder, "backend");
  const bucket = new LabBucket(outside.folder, "backups");
  const files = () => bucket.list("recovery/").flatMap((each) => (each.key.endsWith(".age") ? each.key : []));
  const latest = () => unseal("", bucket.read(files().at(-1) ?? "") ?? assert.fail(), [key]);
  const passphrase = { PULUMI_CONFIG_PASSPHRASE: "only on the laptop" };
  let lab: Lab;

  async function call(code: number, program: string, args: string[], more: NodeJS.ProcessEnv): Promise<string> {
    const own = { PULUMI_BACKEND_URL: `file://${backend}`, PULUMI_SKIP_CHECKPOINTS: "false" };
    const env = { ...process.env, ...lab.env, ...own, ...more };
    const answer = await run(program, args, { cwd: site.folder, env, timeoutSeconds: 800 });
    assert.equal(answer.code, code, answer.stdout + answer.stderr);
    checkOutput(answer.stdout + answer.stderr);
    return answer.stdout + answer.stderr;
  }
  const pulumi = (code: number, line: string, more = {}) =>
    call(code, "pulumi", [...line.split(" "), "--non-interactive", "--color", "never"], { ...passphrase, ...more });
  const orrery = (line: string, more: NodeJS.ProcessEnv) =>
    call(
      0,
      process.execPath,
      [join(projectFolder, "src/cli/main.ts"), "--folder", site.folder, ...line.split(" ")],
      more,
    );
  const up = "up --yes --skip-preview --stack";

  before(async () => {
    const backup = { endpoint: "https://s3.example.net", bucket: "backups", accessKeyId: "orrery", publicKey };
    site.edit("shared", (config) => Object.assign(config, { backup }));
    site.edit("luna", (config) => Object.assign(config, { controlPlanes: { count: 1 }, workers: {}, addons: {} }));
    addProgram(site.folder);
    mkdirSync(backend);
    process.chdir(site.folder);
    lab = await openLab({ folder: outside.folder, site: siteOf(readStackFiles(site.folder)) });
    for (const stack of ["shared", "luna"]) await pulumi(0, `stack init ${stack}`);
    await pulumi(0, "config set --secret orrery:backupSecretKey of-the-bucket --stack shared");
    await pulumi(0, `${up} shared`);
  });
  after(async () => {
    process.chdir(projectFolder);
    await lab.close();
    for (const each of [site, outside]) each.remove();
  });

  it("are refused before any change if only Pulumi has the passphrase, as after its prompt", async () => {
    const forget = join(outside.folder, "forget.cjs");
    writeFileSync(forget, "delete process.env.PULUMI_CONFIG_PASSPHRASE;");
    assert.match(
      await pulumi(1, `${up} luna`, { NODE_OPTIONS: `--require=${forget}` }),
      /cannot set up backups, because the recovery file with their keys cannot be saved: the passphrase of the states is missing/,
    );
    assert.deepEqual(lab.world.state.parts.proxmox?.vms ?? {}, {});
  });

  it("have the cluster's keys in the bucket although the first run fails", async () => {
    lab.world.faults.add({ provider: "kubernetes", operation: "create", kind: "error" });
    await pulumi(1, `${up} luna`);
    lab.world.faults.clear();
    assert.ok(deployedOf((await latest()).stacks.luna?.state ?? {}).hasSecrets);
  });

  it("have a current recovery file after a run, also after one without changes", async () => {
    for (const _ of ["creates", "changes nothing"]) {
      assert.doesNotMatch(await pulumi(0, `${up} luna`), /recovery file/);
      assert.match(await orrery("status", passphrase), /^recovery file: s3:/m);
    }
    assert.doesNotMatch(files().join(), /unrelated/);
  });

  it("warn if the backend only gets the state after the run", async () => {
    assert.match(
      await pulumi(0, `${up} shared`, { PULUMI_SKIP_CHECKPOINTS: "1" }),
      /no recovery file is saved; afterwards/,
    );
  });

  it("open with the age key alone", async () => {
    const password = () => pulumi(0, "stack output snapshotPassword --show-secrets --stack luna");
    const before = await password();
    for (const folder of [backend, join(site.folder, ".orrery")]) rmSync(folder, { recursive: true });
    assert.match(await orrery("recover --yes", { ORRERY_BACKUP_KEY: key }), /restored the state of luna, shared/);
    assert.equal(await password(), before);
    await pulumi(0, "preview --expect-no-changes --stack luna");
  });
});

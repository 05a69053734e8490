/** The recovery file with real backends and passphrases. The commands run without --lab, against the lab's servers. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import {
  cpSync,
  existsSync,
  globSync,
  mkdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { Decrypter, generateX25519Identity, identityToRecipient } from "age-encryption";
import { fitsSalt } from "../../../src/cli/backend/any-salt.ts";
import { savedTokens, saveToken } from "../../../src/cli/project/saved-access.ts";
import { saltOf } from "../../../src/cli/state/passphrase.ts";
import { readStackFiles } from "../../../src/config/load.ts";
import { type RecoveryFile, seal, unseal } from "../../../src/features/backups/cli/recovery-file/archive.ts";
import { type Lab, openLab, siteOf } from "../../../src/lab/lab.ts";
import { LabBucket } from "../../../src/lab/s3/buckets.ts";
import { projectFolder } from "../../../src/setup/places.js";
import { run } from "../../../src/util/run-tool.ts";
import { TestSite } from "../support/site.ts";
import { checkOutput } from "../support/unexpected-output.ts";

const key = await generateX25519Identity();
const publicKey = await identityToRecipient(key);

describe("a site whose laptop is lost", function () {
  this.timeout(600_000);
  const [site, outside] = [new TestSite(), new TestSite([])];
  const home = join(outside.folder, "home");
  const backend = join(home, ".orrery/sites/orrery-0a1b2c3d");
  const bucket = new LabBucket(outside.folder, "backups");
  const files = () => bucket.list("recovery/").flatMap((each) => (each.key.endsWith(".age") ? each.key : []));
  const latest = () => bucket.read(files().at(-1) ?? "") ?? assert.fail();
  const given = { ORRERY_BACKUP_KEY: key };
  let lab: Lab;

  async function orrery(code: number, line: string, more: NodeJS.ProcessEnv = {}, typed = ""): Promise<string> {
    const { PROXMOX_VE_API_TOKEN: _, ...servers } = lab.env;
    const { ORRERY_TOOLS, ORRERY_IN_TESTS, GOGC, GOMEMLIMIT } = process.env;
    const variables = Object.entries({
      ...servers,
      ORRERY_TOOLS,
      ORRERY_IN_TESTS,
      GOGC,
      GOMEMLIMIT,
      HOME: home,
      ...more,
    }).map(([name, value = ""]) => `${name}=${value}`);
    const args = [
      process.execPath,
      join(projectFolder, "src/cli/main.ts"),
      "--folder",
      site.folder,
      ...line.split(" "),
    ];
    const answer = await run("sh", ["-c", 'echo "$0" | env -i "$@"', typed, ...variables, ...args], {
      timeoutSeconds: 500,
    });
    assert.equal(answer.code, code, answer.stdout + answer.stderr);
    checkOutput(answer.stdout + answer.stderr);
    return answer.stdout + answer.stderr;
  }

  function loseLaptop(): void {
    for (const folder of [home, join(site.folder, ".orrery")]) rmSync(folder, { recursive: true, force: true });
  }

  function useBackend(url: string): void {
    writeFileSync(
      join(site.folder, "Pulumi.yaml"),
      JSON.stringify({ name: "orrery", runtime: "nodejs", backend: { url } }),
    );
  }

  before(async () => {
    const backup = { endpoint: "https://s3.example.net", bucket: "backups", accessKeyId: "orrery", publicKey };
    site.edit("shared", (config) => Object.assign(config, { backup }));
    site.edit("luna", (config) => Object.assign(config, { controlPlanes: { count: 1 }, workers: {}, addons: {} }));
    useBackend("file://~/.orrery/sites/orrery-0a1b2c3d/state");
    mkdirSync(join(backend, "state"), { recursive: true });
    writeFileSync(join(backend, "passphrase"), "only on the laptop\n");
    // The lab's providers run in this process, and read charts and scripts from the site.
    symlinkSync(join(projectFolder, "components"), join(site.folder, "components"));
    process.chdir(site.folder);
    lab = await openLab({ folder: outside.folder, site: siteOf(readStackFiles(site.folder)) });
    saveToken(site.folder, "PROXMOX_VE_API_TOKEN", lab.env.PROXMOX_VE_API_TOKEN ?? "");
    await orrery(0, "exec pulumi config set --secret orrery:backupSecretKey of-the-bucket -s shared");
  });
  after(async () => {
    process.chdir(projectFolder);
    await lab.close();
    for (const each of [site, outside]) each.remove();
  });

  it("has a recovery file after a failed `up`, and another one after the next", async () => {
    lab.world.faults.add({ provider: "talos", operation: "create", token: "ConfigurationApply", kind: "error" });
    await orrery(1, "up");
    assert.match((await unseal("", latest(), [key])).stacks.luna?.talosconfig ?? "", /context: luna/);
    lab.world.faults.clear();
    assert.doesNotMatch(await orrery(0, "up"), /recovery file/);
    assert.equal(files().length, 2);
  });

  it("can open the file with age and tar", async () => {
    const decrypter = new Decrypter();
    decrypter.addIdentity(key);
    const input = await decrypter.decrypt(latest());
    const read = (path: string) => execFileSync("tar", ["-xOf", "-", path], { input, encoding: "utf8" });
    assert.equal(read("passphrase"), "only on the laptop");
    assert.equal(read("luna/talosconfig"), site.read(".orrery/luna/talosconfig"));
  });

  it("keeps its latest file while one stack has another passphrase", async () => {
    const copy = join(outside.folder, "one-passphrase");
    const [before, earlier] = [site.read("Pulumi.luna.yaml"), files()];
    cpSync(backend, copy, { recursive: true });
    await orrery(0, "exec pulumi stack change-secrets-provider passphrase -s luna", {}, "another one");
    assert.match(
      await orrery(1, "backup"),
      /-unrelated.tar.age does not replace the latest recovery file, because its passphrase does not open the stack luna/,
    );
    for (const name of files().filter((each) => !earlier.includes(each))) bucket.delete(name);
    cpSync(copy, backend, { recursive: true });
    writeFileSync(join(site.folder, "Pulumi.luna.yaml"), before);
  });

  it("changes nothing with a wrong key, a damaged or foreign file, or without a confirmation", async () => {
    loseLaptop();
    assert.match(
      await orrery(1, "recover --yes", { ORRERY_BACKUP_KEY: await generateX25519Identity() }),
      /it was encrypted for another key/,
    );
    const changed = async (change: Partial<RecoveryFile>) =>
      seal({ ...(await unseal("", latest(), [key])), ...change }, publicKey);
    for (const [content, message] of [
      [latest().subarray(0, -100), /it is damaged/],
      [await changed({ site: "orrery-ffffffff" }), /another site: it is from orrery-ffffffff/],
      [await changed({ passphrase: "other" }), /another site: it does not have the passphrase of the stack files/],
    ] as const) {
      writeFileSync(join(outside.folder, "given"), content);
      assert.match(await orrery(1, `recover --yes --from ${join(outside.folder, "given")}`, given), message);
    }
    assert.match(
      await orrery(2, "recover", given),
      /state of luna: restore\n[\s\S]*cluster luna: change no node[\s\S]*add --yes/,
    );
    assert.deepEqual([existsSync(backend), savedTokens(site.folder)], [false, {}]);
  });

  it("gets its states and credentials back, and no node changes although Git is ahead", async () => {
    const [mark, deployed] = [lab.world.state.records.length, site.read("Pulumi.luna.yaml")];
    site.edit("luna", (config) => Object.assign(config, { controlPlanes: { count: 3 } }));
    assert.match(
      await orrery(0, "recover --yes", given),
      /luna.yaml differs from the deployed version in controlPlanes.count/,
    );
    assert.deepEqual(
      lab.world.state.records.slice(mark).filter(({ kind }) => /^(node|vm|etcd)\./.test(kind)),
      [],
    );
    assert.equal(statSync(join(backend, "passphrase")).mode & 0o777, 0o600);
    writeFileSync(join(site.folder, "Pulumi.luna.yaml"), deployed);
    assert.match(await orrery(0, "preview"), /luna: no changes/);
    assert.match(await orrery(0, "status"), /^recovery file: s3:/m);
  });

  it("names the secrets that have never reached Git", async () => {
    const [file, deployed] = [join(site.folder, "Pulumi.shared.yaml"), site.read("Pulumi.shared.yaml")];
    writeFileSync(file, deployed.replace(/ *orrery:backupSecretKey:\n.*\n/, ""));
    assert.match(
      await orrery(0, "recover --state-only --dry-run", given),
      /lacks the deployed secrets orrery:backupSecretKey/,
    );
    writeFileSync(file, deployed);
  });

  it("reports a file that plain Pulumi has outdated, and keeps the newer state", async () => {
    await orrery(0, "exec pulumi refresh --yes --skip-preview -s shared");
    const [file = ""] = globSync(join(backend, "state/.pulumi/stacks/*/shared.json"));
    const newer = readFileSync(file, "utf8");
    assert.match(
      await orrery(0, "status"),
      /the recovery file is outdated: it lacks the last changes of shared; run .* backup/,
    );
    assert.match(await orrery(0, "recover --state-only", given), /state of shared: keep, because it is newer/);
    assert.equal(readFileSync(file, "utf8"), newer);
    await orrery(0, "backup");
    assert.doesNotMatch(await orrery(0, "status"), /outdated/);
  });

  it("does not let a state from before a rotation hide the file, and replaces that state", async () => {
    cpSync(backend, join(outside.folder, "stale"), { recursive: true });
    await orrery(0, "rotate luna --talos");
    rmSync(backend, { recursive: true });
    cpSync(join(outside.folder, "stale"), backend, { recursive: true });
    assert.match(await orrery(1, "backup"), /-unrelated.tar.age does not replace .* luna comes from an older one/);
    const journal = { etcd: "none", hasEtcd: true, lostNodes: [], backups: {} };
    writeFileSync(join(site.folder, ".orrery/luna/recovering.json"), JSON.stringify(journal));
    assert.match(
      await orrery(0, "recover --yes", given),
      /state of luna: replace an outdated one.*no node was changed/s,
    );
    await orrery(0, `backup --to ${join(outside.folder, "exported")}`);
  });

  it("does not deploy from a stale state, and replaces it", async () => {
    const [file = ""] = globSync(join(backend, "state/.pulumi/stacks/*/shared.json"));
    const state = JSON.parse(readFileSync(file, "utf8"));
    state.checkpoint.latest.manifest.time = "2020-01-01T00:00:00Z";
    state.checkpoint.latest.resources.at(-1).protect = false;
    writeFileSync(file, JSON.stringify(state));
    assert.match(await orrery(1, "up shared --refresh"), /shared lacks changes that the latest recovery file has/);
    assert.match(await orrery(0, "recover --state-only --yes", given), /state of shared: replace an outdated one/);
  });

  it("recovers from a path into another backend with an empty stack, and prefers a given token", async () => {
    loseLaptop();
    mkdirSync(join(outside.folder, "team"));
    useBackend(`file://${join(outside.folder, "team")}`);
    await orrery(0, "exec pulumi stack init shared", { PULUMI_CONFIG_PASSPHRASE: "only on the laptop" });
    const line = `recover --yes --from ${join(outside.folder, "exported")}`;
    assert.match(await orrery(1, line, { ...given, PULUMI_CONFIG_PASSPHRASE: "other" }), /has another passphrase/);
    assert.match(
      await orrery(0, line, { ...given, PROXMOX_VE_API_TOKEN: "new@pve!a=b" }),
      /restored the state of luna, shared/,
    );
    assert.deepEqual(savedTokens(site.folder), {});
    assert.equal(
      await orrery(0, "exec pulumi stack output backupSecretKey --show-secrets -s shared"),
      "of-the-bucket\n",
    );
  });

  it("follows the manual for a stolen laptop, after which the old keys open nothing new", async () => {
    const git = (...args: string[]) =>
      execFileSync("git", ["-C", site.folder, "-c", "user.name=a", "-c", "user.email=a@example.net", ...args]);
    const commit = () => [git("add", "Pulumi.shared.yaml", "Pulumi.luna.yaml"), git("commit", "-m", "a")];
    loseLaptop();
    useBackend("file://~/.orrery/sites/orrery-0a1b2c3d/state");
    git("init", "--quiet");
    commit();
    const earlier = files();
    const lastOld = earlier.findLast((name) => !name.includes("unrelated")) ?? assert.fail();
    const stolen = await unseal("", bucket.read(lastOld) ?? assert.fail(), [key]);
    const newKey = await generateX25519Identity();
    const newPublicKey = await identityToRecipient(newKey);
    const withNewKey = { ORRERY_BACKUP_KEY: newKey };

    site.edit("shared", ({ backup }) => Object.assign(Object(backup), { publicKey: newPublicKey }));
    await orrery(0, "recover --state-only --yes", given);
    for (const stack of ["shared", "luna"])
      await orrery(0, `exec pulumi stack change-secrets-provider passphrase -s ${stack}`, {}, "new passphrase");
    writeFileSync(join(backend, "passphrase"), "new passphrase\n");
    await orrery(0, "exec pulumi config set --secret orrery:backupSecretKey -s shared", {}, "new-secret");
    await orrery(0, "up");
    commit();
    assert.match(await orrery(0, "recover luna --new-keys --yes", withNewKey), /luna: recovered with new keys/);

    const added = files().filter((name) => !earlier.includes(name));
    for (const name of added)
      await assert.rejects(unseal("", bucket.read(name) ?? assert.fail(), [key]), /encrypted for another key/);
    const snapshot = bucket.list("etcd/luna/luna-").findLast((each) => each.key.endsWith(".age")) ?? assert.fail();
    const decrypter = new Decrypter();
    decrypter.addIdentity(key);
    await assert.rejects(decrypter.decrypt(bucket.read(snapshot.key) ?? assert.fail()), /no identity matched/);
    const { stacks } = await unseal("", latest(), [newKey]);
    for (const { state } of Object.values(stacks))
      assert.ok(!(await fitsSalt(stolen.passphrase ?? "", saltOf(state) ?? "")));
    writeFileSync(join(outside.folder, "stolen"), stolen.stacks.luna?.talosconfig ?? assert.fail());
    const version = "exec --stack luna talosctl version -n fd00:102::11";
    await orrery(0, version);
    assert.match(await orrery(1, `${version} --talosconfig ${join(outside.folder, "stolen")}`), /certificate/);

    rmSync(join(backend, "state/.pulumi"), { recursive: true });
    const line = `recover --state-only --yes --from ${lastOld.split("/").at(-1)}`;
    assert.match(await orrery(0, line, given), /has an earlier passphrase of this site.*restored the state of luna/s);
    assert.equal(
      await orrery(0, "exec pulumi stack output backupSecretKey --show-secrets -s shared"),
      "of-the-bucket\n",
    );
  });
});

/** Types the commands of docs/leave-orrery.md into a shell, for a cluster with backups. */
import assert from "node:assert/strict";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Decrypter } from "age-encryption";
import { parse } from "yaml";
import { ownBackupSettings } from "../../support/backup-settings.ts";
import { commandsOf } from "../../support/page-commands.ts";
import { oneNodeSite } from "../support/common-sites.ts";
import { linkOrrery, typeCommands } from "../support/follow-page.ts";
import { runInLab } from "../support/lab-command.ts";

describe("leaving Orrery", function () {
  this.timeout(600_000);
  const site = oneNodeSite();
  const home = mkdtempSync(join(tmpdir(), "orrery-home-"));
  const saved = (name: string) => readFileSync(join(home, "luna", name), "utf8");
  const states = () => site.files().filter((file) => /\/stacks\/.*\/luna\.json(\.gz)?$/.test(file));
  let mark: number;

  before(async () => {
    const { endpoint, region, bucket, accessKeyId, publicKey } = ownBackupSettings as Record<string, string>;
    site.edit("shared", (config) => (config.backup = { endpoint, region, bucket, accessKeyId, publicKey }));
    site.edit("luna", (config) => (config.addons = { "cert-manager": true }));
    await site.deploy("luna");
    const { code, stderr } = await runInLab(site.folder, ["backup", "luna"]);
    assert.equal(code, 0, stderr);
    assert.equal(states().length, 1);
    mark = site.mark();

    linkOrrery(site.folder);
    const commands = commandsOf("docs/leave-orrery.md").map((command) =>
      command
        .replace(/orrery \w+/, "$& --lab")
        .replace("192.168.1.11", "10.102.0.11")
        .replaceAll("~", `'${home}'`),
    );
    await typeCommands(site.folder, commands);
  });
  after(() => {
    site.remove();
    rmSync(home, { recursive: true, force: true });
  });

  it("deletes the state, and no VM", () => {
    assert.deepEqual([states(), existsSync(join(site.folder, "Pulumi.luna.yaml"))], [[], false]);
    assert.deepEqual(
      site.recordsSince(mark).filter(({ kind }) => /delete|stop|reset/.test(kind)),
      [],
    );
  });

  it("lets the rest of the site save its recovery file", async () => {
    const { code, stderr } = await runInLab(site.folder, ["backup"]);
    assert.equal(code, 0, stderr);
  });

  it("has saved the password that opens the backup of a Secret", async () => {
    const file = site.files().find((each) => /buckets\/.*cluster-ca.*\.age$/.test(each));
    const decrypter = new Decrypter();
    decrypter.addPassphrase(JSON.parse(saved("outputs.json")).backupPassword);
    assert.match(await decrypter.decrypt(readFileSync(file ?? assert.fail("no backup")), "text"), /tls\.key/);
  });

  it("has saved the credentials and the keys in plain text", () => {
    const { secrets, certs } = parse(saved("secrets.yaml"));
    assert.ok(saved("state.json").includes(secrets.bootstraptoken));
    assert.equal(parse(saved("talosconfig")).contexts.luna.ca, certs.os.crt);
    assert.equal(parse(saved("kubeconfig")).clusters[0].cluster["certificate-authority-data"], certs.k8s.crt);
    assert.equal(JSON.parse(saved("config.json"))["orrery:cluster"].objectValue.id, 102);
  });
});

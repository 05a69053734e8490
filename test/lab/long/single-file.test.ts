/**
 * Types the commands of "Restore a single file" in docs/backups.md. The lab's cluster has the Secret that `up` has
 * created, and the real Restic fills its repository in SeaweedFS, like VolSync's mover-restic/entry.sh.
 */
import assert from "node:assert/strict";
import { globSync, mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { run } from "../../../machines/tools/run-tool.ts";
import { testTool } from "../../../tools/test-tools.js";
import { commandsIn, sectionOf, stepsIn } from "../../support/page-commands.ts";
import { startS3 } from "../../support/s3.ts";
import { linkOrrery, typeCommands } from "../support/follow-page.ts";
import { runInLab } from "../support/lab-command.ts";
import { deployShop } from "../support/shop-site.ts";
import { TestSite } from "../support/site.ts";

describe("a single file from the backup of a volume", function () {
  this.timeout(600_000);
  const [site, home] = [new TestSite(), new TestSite([])];
  const section = () => sectionOf("docs/backups.md#restore-a-single-file");
  let s3: Awaited<ReturnType<typeof startS3>>;
  let secret: Record<string, string>;

  before(async () => {
    await deployShop(site);
    linkOrrery(site.folder);
    const { data } = Object.values(Object.values(site.world().parts.kubernetes.clusters)[0].objects).find(
      ({ kind, metadata }) => kind === "Secret" && metadata.name === "orrery-backup-files",
    );
    secret = Object.fromEntries(Object.entries(data).map(([name, value]) => [name, atob(String(value))]));
    const key = { accessKey: secret.AWS_ACCESS_KEY_ID, secretKey: secret.AWS_SECRET_ACCESS_KEY };
    s3 = await startS3(join(home.folder, "s3"), "backups", key);
  });
  after(async () => {
    await s3?.stop();
    for (const each of [site, home]) each.remove();
  });

  it("is restored in its latest version, without the other files", async () => {
    const volume = join(home.folder, "data");
    const repository = secret.RESTIC_REPOSITORY.replace("https://s3.example.net", s3.endpoint);
    assert.ok(repository.startsWith(`s3:${s3.endpoint}/backups/data/luna/volume/shop/files/`), repository);
    const restic = async (...args: string[]) => {
      const env = { ...secret, RESTIC_REPOSITORY: repository, HOME: home.folder };
      const { code, stderr } = await run(testTool("restic"), args, { cwd: volume, env, timeoutSeconds: 120 });
      assert.equal(code, 0, stderr);
    };
    mkdirSync(join(volume, "2026"), { recursive: true });
    await restic("init");
    for (const text of ["earlier", "latest"]) {
      for (const name of ["2026/beach.jpg", "2026/hill.jpg", "beach.jpg"]) writeFileSync(join(volume, name), text);
      await restic("backup", "--host", "volsync", ".");
    }

    const [load = "", restore = ""] = stepsIn(section());
    await typeCommands(site.folder, [
      commandsIn(load).join("\n").replace("orrery exec", "$& --lab").replace("photos -n photos", "files -n shop"),
      // Without a key, Restic would search for one in a cloud's metadata service.
      ...Object.entries(secret).map(([name, value]) => `test "$${name}" = '${value}'`),
      `export RESTIC_REPOSITORY='${repository}' HOME='${home.folder}' PATH='${dirname(testTool("restic"))}':$PATH`,
      ...commandsIn(restore),
    ]);
    const files = globSync(join(home.folder, "restored/**")).filter((path) => statSync(path).isFile());
    assert.deepEqual(
      files.map((path) => [path, readFileSync(path, "utf8")]),
      [[join(home.folder, "restored/2026/beach.jpg"), "latest"]],
    );
  });

  it("has the password that the page derives from the stack's output", async () => {
    const words = "exec pulumi stack output backupPassword --show-secrets -s luna".split(" ");
    const { stdout } = await runInLab(site.folder, words);
    const [, command = ""] = /`(printf .*?)`/.exec(section()) ?? [];
    const filled = command.replace("<namespace>", "shop").replace("<backupPassword>", stdout.trim());
    assert.ok((await typeCommands(site.folder, [filled])).endsWith(`\n${secret.RESTIC_PASSWORD}  -\n`));
  });
});

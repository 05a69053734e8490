/**
 * Types the commands of "Restore a single file" in docs/backups.md. The real Restic fills a repository in SeaweedFS like
 * VolSync's mover-restic/entry.sh, with the location and the password that `up` has given to the lab's cluster.
 */
import assert from "node:assert/strict";
import { globSync, mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { withoutSecrets } from "../../../src/lab/kubernetes/api.ts";
import { sha256 } from "../../../src/util/checksums.ts";
import { run } from "../../../src/util/run-tool.ts";
import { testTool } from "../../../tools/test-tools.ts";
import { commandsIn, sectionOf, stepsIn } from "../../support/page-commands.ts";
import { startS3 } from "../../support/s3.ts";
import { runCommand } from "../support/command-line.ts";
import { linkOrrery, typeCommands } from "../support/follow-page.ts";
import { runInLab } from "../support/lab-command.ts";
import { deployShop, writeShop } from "../support/shop-site.ts";
import { TestSite } from "../support/site.ts";

describe("a single file from the backup of a volume", function () {
  this.timeout(600_000);
  const [site, home] = [new TestSite(), new TestSite([])];
  let s3: Awaited<ReturnType<typeof startS3>>;

  /** Returns the variables of the cluster's backup job. The lab only keeps the digest of its password. */
  async function jobVariables(): Promise<Record<string, string>> {
    const secret = Object.values(Object.values(site.world().parts.kubernetes.clusters)[0].objects).find(
      ({ kind, metadata }) => kind === "Secret" && metadata.name === "orrery-backup-files",
    );
    const words = "exec pulumi stack output backupPassword --show-secrets -s luna".split(" ");
    const stringData = { RESTIC_PASSWORD: sha256(`shop ${(await runInLab(site.folder, words)).stdout.trim()}`) };
    assert.deepEqual(withoutSecrets({ ...secret, stringData }).data, secret.data);
    const repository = secret.metadata.annotations["orrery/repository"].replace("https://s3.example.net", s3.endpoint);
    assert.ok(repository.startsWith(`s3:${s3.endpoint}/`), repository);
    return { ...stringData, RESTIC_REPOSITORY: repository, AWS_ACCESS_KEY_ID: "test", AWS_SECRET_ACCESS_KEY: "test" };
  }

  before(async () => {
    await deployShop(site);
    await writeShop(site, "text");
    await runCommand(site, 0, "backup", "luna");
    linkOrrery(site.folder);
    s3 = await startS3(join(home.folder, "s3"), "backups");

    const options = { cwd: join(home.folder, "data"), env: await jobVariables(), timeoutSeconds: 120 };
    const restic = async (...args: string[]) => {
      const { code, stderr } = await run(testTool("restic"), ["--no-cache", ...args], options);
      assert.equal(code, 0, stderr);
    };
    mkdirSync(join(options.cwd, "2026"), { recursive: true });
    await restic("init");
    for (const text of ["earlier", "latest"]) {
      for (const name of ["2026/beach.jpg", "2026/hill.jpg", "beach.jpg"]) writeFileSync(join(options.cwd, name), text);
      await restic("backup", "--host", "volsync", ".");
    }
  });
  after(async () => {
    await s3?.stop();
    for (const each of [site, home]) each.remove();
  });

  it("is restored in its latest version, without the other files", async () => {
    const [list = [], ...others] = stepsIn(sectionOf("docs/backups.md#restore-a-single-file")).map((step) =>
      commandsIn(step).map((command) =>
        command
          .replace(/orrery \w+/, "$& --lab")
          .replace("photos/photos", "shop/files")
          .replace(" photos ", " shop ")
          .replace("https://s3.example.net", s3.endpoint)
          .replace(/<key ID>|<secret>/g, "test")
          .replace("~", `'${home.folder}'`),
      ),
    );
    const listed = await typeCommands(site.folder, list);
    const folder = /"folder": ?"(.*?)"/.exec(listed)?.[1] ?? assert.fail(listed);
    await typeCommands(site.folder, [
      `export PATH='${dirname(testTool("restic"))}':$PATH RESTIC_CACHE_DIR='${home.folder}/cache'`,
      ...others.flat().map((command) => command.replace("<folder>", folder)),
    ]);
    const files = globSync(join(home.folder, "restored/**")).filter((path) => statSync(path).isFile());
    assert.deepEqual(
      files.map((path) => [path, readFileSync(path, "utf8")]),
      [[join(home.folder, "restored/2026/beach.jpg"), "latest"]],
    );
  });
});

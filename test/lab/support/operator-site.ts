/** A deployed site with the local backend, a real passphrase and a bucket. Its commands run without --lab, against the lab's servers. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { saveToken } from "../../../src/cli/project/saved-access.ts";
import { readStackFiles } from "../../../src/config/load.ts";
import { type Lab, openLab, siteOf } from "../../../src/lab/lab.ts";
import { LabBucket } from "../../../src/lab/s3/buckets.ts";
import { projectFolder } from "../../../src/setup/places.js";
import { run } from "../../../src/util/run-tool.ts";
import { testTool } from "../../../tools/test-tools.ts";
import { linkOrrery } from "./follow-page.ts";
import { TestSite } from "./site.ts";
import { checkOutput } from "./unexpected-output.ts";

export class OperatorSite {
  readonly site = new TestSite();
  private readonly outside = new TestSite([]);
  readonly home = join(this.outside.folder, "home");
  readonly backend = join(this.home, ".orrery/sites/orrery-0a1b2c3d");
  readonly bucket = new LabBucket(this.outside.folder, "backups");
  private lab?: Lab;

  /** Creates `~/<name>` with the real age, and returns its public key. */
  createKey(name: string): string {
    const [keygen, file] = [join(dirname(testTool("age")), "age-keygen"), join(this.home, name)];
    mkdirSync(this.home, { recursive: true });
    execFileSync(keygen, ["-o", file], { stdio: "pipe" });
    return execFileSync(keygen, ["-y", file], { encoding: "utf8" }).trim();
  }

  /** Decrypts an object of the bucket with the real age. @throws Error if the key in `~/<name>` does not fit */
  decrypt(object: string, name: string): Buffer {
    // With a wrong key, age would close a pipe before its end, and EPIPE would hide its error.
    const file = join(this.home, "download.age");
    writeFileSync(file, this.bucket.read(object) ?? assert.fail(`${object} does not exist`));
    return execFileSync(testTool("age"), ["-d", "-i", join(this.home, name), file], {
      stdio: "pipe",
      maxBuffer: 2 ** 28,
    });
  }

  /** Returns the encrypted objects in a folder of the bucket, oldest first. */
  objects(prefix: string): string[] {
    return this.bucket.list(prefix).flatMap(({ key }) => (key.endsWith(".age") ? key : []));
  }

  /** Extracts a recovery file, and returns the new folder. */
  extract(object: string, name: string): string {
    const folder = join(this.home, name.replace(".txt", ""), object.replaceAll(":", ""));
    mkdirSync(folder, { recursive: true });
    execFileSync("tar", ["-x", "-C", folder], { input: this.decrypt(object, name) });
    return folder;
  }

  async deploy(publicKey: string[], passphrase: string): Promise<void> {
    const { site } = this;
    const backup = { endpoint: "https://s3.example.net", bucket: "backups", accessKeyId: "orrery", publicKey };
    site.edit("shared", (config) => Object.assign(config, { backup }));
    site.edit("luna", (config) => Object.assign(config, { controlPlanes: { count: 1 }, workers: {}, addons: {} }));
    const backend = { url: "file://~/.orrery/sites/orrery-0a1b2c3d/state" };
    writeFileSync(join(site.folder, "Pulumi.yaml"), JSON.stringify({ name: "orrery", runtime: "nodejs", backend }));
    mkdirSync(join(this.backend, "state"), { recursive: true });
    writeFileSync(join(this.backend, "passphrase"), `${passphrase}\n`);
    linkOrrery(site.folder);
    // The lab's providers run in this process, and read charts and scripts from the site.
    symlinkSync(join(projectFolder, "components"), join(site.folder, "components"));
    process.chdir(site.folder);
    this.lab = await openLab({ folder: this.outside.folder, site: siteOf(readStackFiles(site.folder)) });
    saveToken(site.folder, "PROXMOX_VE_API_TOKEN", this.lab.env.PROXMOX_VE_API_TOKEN ?? "");
    await this.type("npx orrery exec pulumi config set --secret orrery:backupSecretKey of-the-bucket -s shared");
    await this.type("npx orrery up --yes");
  }

  /** Runs a command line in a shell, checks its exit code, and returns its output. */
  async type(line: string, expected = 0): Promise<string> {
    const { PROXMOX_VE_API_TOKEN: _, ...servers } = this.lab?.env ?? assert.fail("the site is not deployed");
    const { ORRERY_TOOLS, ORRERY_IN_TESTS, GOGC, GOMEMLIMIT } = process.env;
    const env = { ...servers, ORRERY_TOOLS, ORRERY_IN_TESTS, GOGC, GOMEMLIMIT, HOME: this.home };
    const variables = Object.entries(env).map(([name, value = ""]) => `${name}=${value}`);
    const options = { cwd: this.site.folder, timeoutSeconds: 900 };
    const { code, stdout, stderr } = await run("env", ["-i", ...variables, "bash", "-c", line], options);
    assert.equal(code, expected, `${line}\n${stdout}${stderr}`);
    checkOutput(stdout + stderr);
    return stdout + stderr;
  }

  async remove(): Promise<void> {
    process.chdir(projectFolder);
    await this.lab?.close();
    for (const each of [this.site, this.outside]) each.remove();
  }
}

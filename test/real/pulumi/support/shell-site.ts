/** A site with `npx orrery`, in which a test types the commands of a guide. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { stringify } from "yaml";
import { exampleFolder, projectFolder } from "../../../../src/setup/places.js";
import { linkOrrery } from "../../../lab/support/follow-page.ts";
import { userShell } from "../../../support/package.ts";

export class ShellSite {
  readonly folder = realpathSync(mkdtempSync(join(tmpdir(), "orrery-guide-")));
  readonly env: NodeJS.ProcessEnv = { ...userShell, PULUMI_SKIP_CONFIRMATIONS: "true" };

  async init(): Promise<void> {
    linkOrrery(this.folder);
    symlinkSync(join(projectFolder, "node_modules/@pulumi"), join(this.folder, "node_modules/@pulumi"));
    await this.type("npx orrery init --yes --endpoint none");
    // Set-up has installed the `talosctl` of this file's release.
    copyFileSync(join(exampleFolder, "Pulumi.shared.yaml"), join(this.folder, "Pulumi.shared.yaml"));
  }

  write(file: string, content: string, mode?: number): void {
    writeFileSync(join(this.folder, file), content, { mode });
  }

  /** @param top keys next to `config` */
  writeLuna(settings: object, top: object = {}): void {
    const cluster = { id: 102, release: "stable", network: { mode: "vlan" }, controlPlanes: { count: 1 }, ...settings };
    this.write("Pulumi.luna.yaml", stringify({ ...top, config: { "orrery:cluster": cluster } }));
  }

  /** Runs a script, asserts its exit code, and returns its output. */
  async type(script: string, expected = 0): Promise<string> {
    const options = { cwd: this.folder, env: this.env };
    const shell = spawn("bash", ["-ec", `exec 2>&1 </dev/null\n${script}`], options);
    const [output, [code]] = await Promise.all([text(shell.stdout), once(shell, "close")]);
    assert.equal(code, expected, `$ ${script}\n${output}`);
    return output;
  }

  remove(): void {
    rmSync(this.folder, { recursive: true, force: true });
  }
}

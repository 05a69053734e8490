/**
 * Runs the Orrery CLI for a management cluster whose machines are in the lab, and whose API server is real. It uses the
 * real Kubernetes provider and `kubectl`. Requests for downstream nodes go to the real `talosctl`.
 */
import assert from "node:assert/strict";
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { text } from "node:stream/consumers";
import { pathToFileURL } from "node:url";
import { promisify } from "node:util";
import { readStackFiles } from "../../../../config/load.ts";
import { Repositories } from "../../../../lab/git/repositories.ts";
import { type Lab, openLab, siteOf } from "../../../../lab/lab.ts";
import { talosctlPath } from "../../../../machines/tools/required-tools.ts";
import { nodeFlags } from "../../../../tools/node-flags.js";
import type { Open } from "../../proxmox/support/client.ts";
import { gateway, planOf, repositoryUrl } from "./downstream-site.ts";
import { shellWords } from "./plugins.ts";

const program = join(import.meta.dirname, "../../../../cli/main.ts");

export class ManagementSite {
  readonly lab: Lab;
  private readonly folder: string;
  private readonly env: NodeJS.ProcessEnv;

  static async open(folder: string): Promise<ManagementSite> {
    const kubeconfig = readFileSync(join(folder, "kubeconfig"), "utf8");
    const site = siteOf(readStackFiles(folder));
    return new ManagementSite(folder, await openLab({ folder: join(folder, "data-center"), site, kubeconfig }));
  }

  private constructor(folder: string, lab: Lab) {
    this.folder = folder;
    this.lab = lab;
    const [state, bin] = [join(folder, "state"), join(folder, "bin")];
    for (const each of [state, bin]) mkdirSync(each, { recursive: true });
    const tools = { kubectl: "kubectl", talosctl: talosctlPath(planOf(folder).facts.release.talos, true) };
    for (const [name, real] of Object.entries(tools)) {
      writeFileSync(join(bin, name), wrapper(name, real, `${lab.env.PATH}`), { mode: 0o755 });
    }
    const { ORRERY_POLL_INTERVAL_MS: _virtualTime, ...services } = lab.env;
    this.env = {
      ...{ ...process.env, ...services, PATH: [bin, lab.env.PATH].join(delimiter) },
      ...{ PULUMI_BACKEND_URL: pathToFileURL(state).href, PULUMI_CONFIG_PASSPHRASE: "test" },
      // The same server of the lab also has charts without templates.
      ORRERY_CHART_MIRROR: lab.env.ORRERY_IMAGE_MIRROR,
    };
  }

  /** Runs a command, and returns its JSON. Its progress goes to the terminal. */
  async run(line: string, env: NodeJS.ProcessEnv = {}): Promise<Open> {
    const args = [...nodeFlags, program, ...line.split(" "), "--json", "--folder", this.folder];
    const child = spawn(process.execPath, args, { env: { ...this.env, ...env }, stdio: ["ignore", "pipe", "inherit"] });
    const [output, [code]] = await Promise.all([text(child.stdout), once(child, "close")]);
    return { ...JSON.parse(output || "{}"), code };
  }

  async succeed(line: string, env?: NodeJS.ProcessEnv): Promise<Open> {
    const result = await this.run(line, env);
    assert.equal(result.code, 0, reasonsIn(result));
    return result;
  }

  /** Runs a command that must fail. Returns its reasons. */
  async fail(line: string): Promise<string> {
    const result = await this.run(line);
    assert.notEqual(result.code, 0, `${line} has succeeded`);
    return reasonsIn(result);
  }

  /** Commits a folder to the lab's repository, which `up` and `status` compare with the stack file. */
  async commit(folder: string): Promise<void> {
    const repository = new Repositories(`${this.env.ORRERY_LAB_REPOSITORIES}`).create(repositoryUrl);
    const settings = ["user.name=test", "user.email=test@example.net", "commit.gpgSign=false"];
    const options = [`--git-dir=${repository}`, `--work-tree=${folder}`, ...settings.flatMap((each) => ["-c", each])];
    const git = (...args: string[]) => promisify(execFile)("git", [...options, ...args]);
    await git("add", "--all");
    await git("commit", "--no-verify", "--allow-empty", "--message=render");
  }

  async setSecret(key: string, value: string): Promise<void> {
    const args = ["config", "set", "--secret", "--stack=sol", `orrery:${key}`];
    const running = promisify(execFile)("pulumi", args, { cwd: this.folder, env: this.env });
    running.child.stdin?.end(value);
    await running;
  }
}

function reasonsIn(result: Open): string {
  const causes: Open[] = result.stacks?.flatMap(({ failure }: Open) => failure?.causes ?? []) ?? [];
  return causes.map(({ message }) => message).join("\n") || JSON.stringify(result);
}

function wrapper(name: string, real: string, labPath: string): string {
  return `#!/bin/sh
case "$*" in
  *${gateway.replace(/\d+$/, "")}*) PATH=${shellWords([`${process.env.PATH}`])} exec ${shellWords([real])} "$@" ;;
esac
PATH=${shellWords([labPath])} exec ${name} "$@"
`;
}

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { StackOutcome } from "../../../../src/cli/summary/outcome.ts";
import { projectFolder } from "../../../../src/setup/places.js";
import { nodeFlags } from "../../../../tools/node-flags.ts";
import { TestSite } from "../../../lab/support/site.ts";

export interface Output {
  stdout: string;
  /** Both streams. */
  text: string;
}

/** A site in the lab that is only used through the command line. Its cluster luna has one node, and no optional add-on. */
export class CommandSite extends TestSite {
  /** The temporary folder of all commands. */
  readonly temporary = join(this.folder, "tmp");
  readonly env: NodeJS.ProcessEnv = { ...process.env, TMPDIR: this.temporary, PULUMI_SKIP_UPDATE_CHECK: "true" };

  constructor() {
    super();
    mkdirSync(this.temporary);
    this.write("package.json", JSON.stringify({ type: "module" }));
    // Pulumi.yaml imports the compile cache from `tools`.
    for (const name of ["node_modules", "tools"]) symlinkSync(join(projectFolder, name), join(this.folder, name));
    this.edit("luna", (config) => {
      const machine = { scheduleOnControlPlanes: true };
      Object.assign(config, { controlPlanes: { count: 1 }, workers: {}, machine, addons: {} });
    });
  }

  setRelease(versions: object): void {
    this.edit("shared", ({ releases }) => Object.assign((releases as { stable: object }).stable, versions));
  }

  /** Replaces these entries of `addons`, and keeps the others. */
  setAddons(addons: object): void {
    this.edit("luna", (config) => Object.assign(config.addons as object, addons));
  }

  /**
   * Writes an `index.ts` with the user's own resources.
   * @param code can use `k8s`, `cluster`, `platform`, and the resource options `options`
   */
  setResources(code: string): void {
    const orrery = JSON.stringify(join(projectFolder, "src/program/public.ts"));
    this.write(
      "index.ts",
      `import * as k8s from "@pulumi/kubernetes";
import { Network, PlatformAddons, program, type StackPlan, TalosCluster, TalosImage } from ${orrery};

function compose(plan: StackPlan) {
  const image = new TalosImage(plan.name, { plan });
  const network = new Network(plan.name, { plan });
  const cluster = new TalosCluster(plan.name, { plan, image, network });
  const platform = new PlatformAddons(plan.name, { plan, cluster });
  const options = { provider: platform.kubernetes, dependsOn: platform, deletedWith: cluster };
  ${code}
}

export default () => program({ folder: import.meta.dirname, compose });
`,
    );
  }

  write(path: string, text: string | Buffer): void {
    mkdirSync(dirname(join(this.folder, path)), { recursive: true });
    writeFileSync(join(this.folder, path), text);
  }

  /** Runs a command of Orrery, and asserts its exit code. */
  orrery(line: string, code = 0): Promise<Output> {
    const [command = "", ...words] = line.split(" ");
    const args = [join(projectFolder, "src/cli/main.ts"), command, "--lab", "--folder", this.folder, ...words];
    return this.program(process.execPath, [...nodeFlags, ...args], code);
  }

  /** Runs plain `pulumi`, and asserts its exit code. Behind `env`, Orrery only keeps the lab open for it. */
  pulumi(line: string, code = 0): Promise<Output> {
    return this.orrery(`exec env pulumi ${line} --non-interactive`, code);
  }

  /** Runs `up` or `preview`, and returns the result for the cluster. */
  async outcome(line: string, code = 0): Promise<StackOutcome> {
    const { stacks }: { stacks: StackOutcome[] } = JSON.parse((await this.orrery(`${line} --json`, code)).stdout);
    return stacks.find(({ stack }) => stack === "luna") ?? assert.fail("the result has no cluster");
  }

  /** Runs a program with access to the cluster, such as `kubectl`, as a user does by hand. */
  async tool(line: string): Promise<string> {
    return (await this.orrery(`exec --stack luna ${line}`)).stdout;
  }

  /** `commands.log` in the site has the output of all commands of Orrery and Pulumi. */
  protected async program(file: string, args: string[], code = 0, env = {}): Promise<Output> {
    const child = spawn(file, args, { cwd: this.folder, env: { ...this.env, ...env } });
    const output = { stdout: "", text: "" };
    child.stdin.on("error", () => {}).end();
    child.stdout.on("data", (text) => (output.stdout += text));
    for (const stream of [child.stdout, child.stderr]) {
      stream.setEncoding("utf8").on("data", (text) => {
        output.text += text;
        if (file === process.execPath) writeFileSync(join(this.folder, "commands.log"), text, { flag: "a" });
      });
    }
    const [found] = await once(child, "close");
    assert.equal(found, code, `${args.join(" ")}\n${output.text.slice(-6000)}`);
    return output;
  }
}

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { archiveFile, chartsFolder } from "../../../../catalogue/charts/archive.ts";
import { packManifests } from "../../../../catalogue/charts/repository.ts";
import type { StackOutcome } from "../../../../cli/summary/outcome.ts";
import { allDefaults } from "../../../../config/defaults.ts";
import { projectFolder } from "../../../../setup/places.js";
import { releasedCharts } from "../../../../stacks/plan/charts.ts";
import { nodeFlags } from "../../../../tools/node-flags.js";
import { TestSite } from "../../../lab/support/site.ts";
import { requestOf } from "../../../support/run-request.ts";
import { install } from "../../../tools/bench/installation.ts";
import { localSource } from "../../servers/support/controllers.ts";
import { Api } from "./api.ts";
import { Controllers } from "./controllers.ts";
import { definitionOf } from "./definitions.ts";
import { refuseUsedCluster } from "./kubelet.ts";
import { apiServersOf, planOf } from "./site.ts";

export interface Output {
  stdout: string;
  /** Both streams. */
  text: string;
}

/** The cluster luna with a real Kubernetes API, used only through the command line. */
export class CommandSite extends TestSite {
  readonly api: Api;
  /** The temporary folder of all commands. */
  readonly temporary: string;
  readonly env: NodeJS.ProcessEnv;
  private controllers?: Controllers;

  /** @param folder of the site; an earlier run can have left it. @default a new one */
  constructor(kubeconfig: string, folder?: string) {
    const isNew = !folder || !existsSync(join(folder, "Pulumi.luna.yaml"));
    super(isNew ? undefined : [], undefined, folder);
    this.api = new Api(kubeconfig);
    this.temporary = join(this.folder, "tmp");
    mkdirSync(this.temporary, { recursive: true });
    this.env = { ...process.env, ORRERY_LAB_KUBECONFIG: kubeconfig, TMPDIR: this.temporary };
    // Only the repository has this module.
    this.write("Pulumi.yaml", this.read("Pulumi.yaml").replace(" --import=./tools/compile-cache.js", ""));
    if (!isNew) return;
    this.write("package.json", JSON.stringify({ type: "module" }));
    this.setRelease({ kubernetes: "1.34.3", cilium: "1.19.5", gatewayApi: "1.4.1" });
    this.edit("luna", (config) => {
      const machine = { scheduleOnControlPlanes: true };
      Object.assign(config, { controlPlanes: { count: 1 }, workers: {}, machine, addons: {} });
    });
  }

  /** Starts the stand-ins for kubelets and controllers, except for those of some API groups. */
  async start(realGroups: string[] = []): Promise<void> {
    await refuseUsedCluster(this.api);
    const { facts, addons } = planOf(this, "luna");
    const definitions = addons
      .flatMap(({ objects }) => objects)
      .filter(({ apiVersion }) => apiVersion.startsWith("cilium.io/"))
      .map(({ apiVersion, kind }) => definitionOf(apiVersion, kind, "Cluster"));
    this.controllers = new Controllers(this.api, definitions);
    await this.controllers.start(facts, () => apiServersOf(this), realGroups);
  }

  async stop(): Promise<void> {
    await this.controllers?.stop();
  }

  setRelease(versions: object): void {
    this.edit("shared", ({ releases }) => Object.assign((releases as { stable: object }).stable, versions));
  }

  /** Replaces these entries of `addons`, and keeps the others. */
  setAddons(addons: object): void {
    this.edit("luna", (config) => Object.assign(config.addons as object, addons));
  }

  write(path: string, text: string | Buffer): void {
    mkdirSync(dirname(join(this.folder, path)), { recursive: true });
    writeFileSync(join(this.folder, path), text);
  }

  /** Runs a command, and asserts its exit code. */
  orrery(line: string, code = 0): Promise<Output> {
    this.copyLocalCharts();
    const [command = "", ...words] = line.split(" ");
    const args = [join(projectFolder, "cli/main.ts"), command, "--lab", "--folder", this.folder, ...words];
    return this.program(process.execPath, [...nodeFlags, ...args], { code });
  }

  /** Runs `up` or `preview`, and returns the result for the cluster. */
  async outcome(line: string, code = 0): Promise<StackOutcome> {
    const { stacks }: { stacks: StackOutcome[] } = JSON.parse((await this.orrery(`${line} --json`, code)).stdout);
    return stacks.find(({ stack }) => stack === "luna") ?? assert.fail("the result has no cluster");
  }

  /** Deploys the site with the package of an earlier release. */
  async upWith(tarball: string): Promise<void> {
    const folder = join(this.folder, "previous");
    mkdirSync(join(folder, "tmp"), { recursive: true });
    install(folder, tarball);
    this.copyLocalCharts();
    const words = ["up", "luna", "--lab", "--folder", this.folder];
    const args = existsSync(join(this.installed, "dist/bundle.cjs"))
      ? [join(this.installed, "dist/cli/main.js"), ...words]
      : [join(import.meta.dirname, "previous-up.ts"), this.installed, JSON.stringify(requestOf(words))];
    await this.program(process.execPath, args, { env: { TMPDIR: join(folder, "tmp") } });
  }

  /** Folder of the package that {@link upWith} installs. */
  private get installed(): string {
    return join(this.folder, "previous/node_modules/orrery");
  }

  /** Runs a command of 1.6 or earlier, which {@link upWith} has installed. It cannot reach the cluster. */
  previous(line: string): Promise<Output> {
    const main = join(this.installed, "dist/fleet/main.js");
    return this.program(process.execPath, [main, ...line.split(" "), "--folder", this.folder], {});
  }

  /** Runs the real `kubectl`, `helm` or `git`, as a user does by hand. */
  async tool(line: string): Promise<string> {
    const [name = "", ...args] = line.split(" ");
    const program = name === "helm" ? (process.env.ORRERY_HELM ?? name) : name;
    return (await this.program(program, args, { env: { KUBECONFIG: this.env.ORRERY_LAB_KUBECONFIG } })).stdout;
  }

  private async program(file: string, args: string[], { code = 0, env = {} }): Promise<Output> {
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

  /** Copies the archives that `ORRERY_TEST_SOURCES` has. The program downloads the others. */
  private copyLocalCharts(): void {
    const folder = join(this.folder, ".orrery/lab/work", chartsFolder);
    mkdirSync(folder, { recursive: true });
    for (const { chart } of allDefaults.flatMap((defaults) => releasedCharts(planOf(this, "luna", defaults)))) {
      const [file, target] = [chart.manifests?.file, join(folder, archiveFile(chart))];
      const source = localSource(file ?? archiveFile(chart));
      if (!source || existsSync(target)) continue;
      if (file) writeFileSync(target, packManifests(chart, file, readFileSync(source, "utf8")));
      else copyFileSync(source, target);
    }
  }
}

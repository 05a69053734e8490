import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { chartsFolder } from "../../../../src/addons/charts/archive.ts";
import { toolsFolder } from "../../../../src/setup/places.js";
import { copyToRepository, installArguments, npmLine, userShell } from "../../../support/package.ts";
import type { RealCluster } from "./cluster.ts";

/**
 * A user's machine: a home folder with the state and its passphrase, and a clone of the site with Orrery as a package.
 * The Git repository, the installed tools and npm's cache are outside it.
 */
export class Laptop {
  /** Folder of the site. */
  readonly site: string;
  private readonly cluster: RealCluster;
  private readonly home: string;
  private readonly origin: string;

  constructor(cluster: RealCluster) {
    this.cluster = cluster;
    this.home = join(cluster.site.folder, "home");
    this.site = join(this.home, "clusters");
    this.origin = join(cluster.site.folder, "clusters.git");
  }

  /** Creates the site as the README does, with the stack files and charts of the cluster. */
  async createSite(tarball = process.env.ORRERY_TEST_TARBALL): Promise<void> {
    const { folder } = this.cluster.site;
    mkdirSync(this.site, { recursive: true });
    await this.run(["git", "init", "--quiet", "--bare", "--initial-branch=main", this.origin]);
    await this.run(["git", "clone", "--quiet", this.origin, "."]);
    const spec = tarball || copyToRepository(join(folder, "orrery"));
    await this.run(npmLine(folder, installArguments(spec)));
    await this.orrery("init --yes --endpoint none --backend local");
    for (const name of ["Pulumi.shared.yaml", "Pulumi.luna.yaml", chartsFolder]) {
      cpSync(join(folder, name), join(this.site, name), { recursive: true });
    }
  }

  edit(stack: string, change: (text: string) => string): void {
    const file = join(this.site, `Pulumi.${stack}.yaml`);
    writeFileSync(file, change(readFileSync(file, "utf8")));
  }

  async push(): Promise<void> {
    const git = ["git", "-c", "user.name=Test", "-c", "user.email=test@example.net"];
    for (const line of ["add --all", "commit --quiet --allow-empty --message site", "push --quiet origin HEAD:main"]) {
      await this.run([...git, ...line.split(" ")]);
    }
  }

  lose(): void {
    rmSync(this.home, { recursive: true, force: true });
  }

  async cloneSite(): Promise<void> {
    mkdirSync(this.site, { recursive: true });
    await this.run(["git", "clone", "--quiet", this.origin, "."]);
    await this.run(npmLine(this.cluster.site.folder, ["ci"]));
  }

  /** Runs a command of Orrery, which must succeed. Returns its standard output. */
  orrery(line: string, variables: NodeJS.ProcessEnv = {}): Promise<string> {
    return this.run(["npx", "--no-install", "orrery", ...line.split(" ")], variables);
  }

  private async run([program = "", ...args]: string[], variables: NodeJS.ProcessEnv = {}): Promise<string> {
    const env = {
      ...{ ORRERY_TOOLS: toolsFolder(process.env), npm_config_cache: join(homedir(), ".npm") },
      ...{ ...userShell, ...this.cluster.dataCenter.env, ...variables, HOME: this.home },
      ...{ PULUMI_BACKEND_URL: undefined, PULUMI_CONFIG_PASSPHRASE: undefined, npm_config_update_notifier: "false" },
    };
    const child = spawn(program, args, { cwd: this.site, env, stdio: ["ignore", "pipe", "inherit"] });
    const isShown = !args.includes("--json") && !args.includes("--show-secrets");
    let output = "";
    child.stdout.setEncoding("utf8").on("data", (part: string) => {
      output += part;
      if (isShown) process.stderr.write(part);
    });
    const [code] = await once(child, "close");
    assert.equal(code, 0, `${program} ${args.join(" ")} failed\n${isShown ? "" : output}`);
    return output;
  }
}

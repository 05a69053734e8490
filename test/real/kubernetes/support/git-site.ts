import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Chart } from "../../../../catalogue/charts/archive.ts";
import { Repositories } from "../../../../lab/git/repositories.ts";
import { Servers } from "../../servers/servers.ts";
import { runArgo } from "../../servers/support/argocd.ts";
import { runFlux } from "../../servers/support/flux.ts";
import { CommandSite } from "./command-site.ts";
import { startControlPlane } from "./control-plane.ts";
import { serveSources } from "./sources.ts";

export type Engine = "argocd" | "flux";

export const url = "https://git.example.net/site.git";

/** A site with its own control plane. It is a checkout of the repository that the cluster's Argo CD or Flux reads. */
export class GitSite extends CommandSite {
  private readonly servers: Servers;
  private engine?: Promise<void>;
  private isStopped = false;

  private constructor(servers: Servers, kubeconfig: string) {
    super(kubeconfig);
    this.servers = servers;
  }

  /** @param charts that the engine can download */
  static async open(engine: Engine, charts: Chart[]): Promise<GitSite> {
    const servers = new Servers();
    try {
      const site = new GitSite(servers, await startControlPlane(servers));
      console.log(`    site: ${site.folder}`);
      const addons = { cilium: false, "gateway-api": false };
      site.edit("luna", (config) => Object.assign(config, { provided: ["cni"], addons }));
      const archives = await serveSources(servers, { url, folder: await site.createRepository() }, charts);
      // Orrery renders the same archives for its checks.
      for (const project of [".", ".orrery/lab/work"]) {
        cpSync(archives, join(site.folder, project, ".orrery/charts"), { recursive: true });
      }
      await site.start(["argoproj.io", "helm.toolkit.fluxcd.io"]);
      site.engine = site.runWhenInstalled(engine);
      return site;
    } catch (error) {
      await servers.stop();
      throw error;
    }
  }

  override async stop(): Promise<void> {
    this.isStopped = true;
    await Promise.allSettled([this.engine, super.stop()]);
    await this.servers.stop();
  }

  /** Adds all changes to the branch as one commit. */
  async merge(): Promise<void> {
    for (const line of ["add --all", "commit --allow-empty -m change", "pull --rebase", "push"])
      await this.tool(`git ${line}`);
  }

  /** Runs the command of the generated workflow for a stack. */
  async job(stack = "luna"): Promise<void> {
    await this.orrery(`up --only --exclusive --push -- ${stack}`);
  }

  /** Returns the UIDs of all objects, except for those that Kubernetes and Helm's hooks replace all the time. */
  async uids(): Promise<Record<string, string>> {
    const types = (await this.tool("kubectl api-resources --verbs list,delete --output name")).trim().split("\n");
    const lasting = types.filter((type) => !/^(events|leases)\b/.test(type));
    const { items } = JSON.parse(await this.tool(`kubectl get ${lasting.join()} --all-namespaces --output json`));
    const uids: Record<string, string> = {};
    for (const { kind, metadata } of items) {
      if (metadata.deletionTimestamp || metadata.annotations?.["helm.sh/hook"] || metadata.labels?.["job-name"])
        continue;
      uids[`${kind} ${metadata.namespace ?? ""}/${metadata.name}`] = metadata.uid;
    }
    return uids;
  }

  /** Creates the lab's repository, to which `up --push` writes. Returns its folder. */
  private async createRepository(): Promise<string> {
    const folder = new Repositories(join(this.folder, ".orrery/lab/repositories")).create(url);
    this.write(".gitignore", [".orrery", "commands.log", "previous", "tmp", ""].join("\n"));
    for (const line of [
      "init --initial-branch main",
      "config user.name test",
      "config user.email test@example.net",
      "config commit.gpgSign false",
      `remote add origin ${folder}`,
      "commit --allow-empty -m start",
      "push --set-upstream origin main",
    ]) {
      await this.tool(`git ${line}`);
    }
    return folder;
  }

  /** Starts the programs of an engine when Pulumi has created their workloads. */
  private async runWhenInstalled(engine: Engine): Promise<void> {
    const [workloads, count] = engine === "argocd" ? ["argocd/statefulsets", 1] : ["flux-system/deployments", 4];
    while (!this.isStopped) {
      const found = await this.api.list(`/apis/apps/v1/namespaces/${workloads}`).catch(() => []);
      if (found.length >= count) {
        if (engine === "argocd") return runArgo(this.servers);
        return runFlux(
          this.servers,
          found.map((each) => ({ ...each, kind: "Deployment" })),
          "flux-system",
        );
      }
      await sleep(1000);
    }
  }
}

/** Waits for a result that no command waits for. Argo CD can pause for five minutes between two attempts. */
export async function until(what: string, isReached: () => Promise<unknown>): Promise<void> {
  for (let attempt = 1; !(await isReached()); attempt++) {
    assert.ok(attempt < 450, `timed out waiting until ${what}`);
    await sleep(2000);
  }
}

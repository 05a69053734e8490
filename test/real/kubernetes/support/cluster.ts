import assert from "node:assert/strict";
import { killEngines } from "../../../../src/lab/world/kill-engines.ts";
import type { Api } from "./api.ts";
import { Controllers } from "./controllers.ts";
import { removeLeftovers } from "./reactions.ts";
import { RealSite } from "./site.ts";

/** A simulated cluster with the API of a real Kubernetes cluster. */
export class RealCluster {
  readonly site: RealSite;
  private readonly api: Api;
  private readonly stack: string;
  private namespaces: string[] = [];
  private controllers?: Controllers;

  /** @param example folder in `examples`. @default fleet */
  constructor(api: Api, stack: string, example?: string) {
    this.api = api;
    this.stack = stack;
    this.site = new RealSite(api, [stack], example);
  }

  async start(): Promise<void> {
    const { site, stack } = this;
    this.namespaces = await this.listNamespaces();
    await removeLeftovers(this.api);
    this.controllers = new Controllers(this.api, await site.definitionsOf(stack));
    await this.controllers.start(site.previewStack(stack).facts, () => site.apiServers());
  }

  async stop(): Promise<void> {
    await this.controllers?.stop();
    this.site.remove();
  }

  async up(): Promise<void> {
    const started = performance.now();
    const { [this.stack]: outcome } = await this.site.succeed(`up ${this.stack}`);
    const seconds = Math.round((performance.now() - started) / 1000);
    console.log(`      ${outcome?.changes.length} changes in ${seconds} s`);
    for (const warning of outcome?.warnings ?? []) console.log(`      warning: ${JSON.stringify(warning)}`);
  }

  async expectNoChanges(): Promise<void> {
    const { [this.stack]: outcome } = await this.site.succeed(`preview ${this.stack}`);
    assert.deepEqual(outcome?.changes, []);
  }

  /**
   * Kills the engine while Helm waits for the pods of a release.
   * @param deployed number of releases to wait for first. @default 0
   */
  async kill(status: "pending-install" | "pending-upgrade", deployed = 0): Promise<void> {
    const run = this.site.run(`up ${this.stack}`);
    const ended = run.then(({ stacks }) => {
      throw new Error(`up ended before it was killed: ${JSON.stringify(stacks.map(({ failure }) => failure))}`);
    });
    await Promise.race([ended, this.waitForReleases("deployed", deployed)]);
    this.controllers?.pause();
    await Promise.race([ended, this.waitForReleases(status, 1)]);
    ended.catch(() => {});
    assert.ok(killEngines());
    assert.equal((await run).ok, false);
    await this.controllers?.resume();
  }

  private async waitForReleases(status: string, count: number): Promise<void> {
    const records = `/api/v1/secrets?labelSelector=owner=helm,status=${status}`;
    while ((await this.api.list(records)).length < count) await new Promise((resolve) => setTimeout(resolve, 500));
  }

  /** Returns the UIDs of all workloads; recreated objects have another one. */
  async workloads(): Promise<Record<string, string>> {
    const lists = ["deployments", "daemonsets", "statefulsets"].map((type) => this.api.list(`/apis/apps/v1/${type}`));
    const objects = (await Promise.all(lists)).flat();
    return Object.fromEntries(objects.map(({ metadata }) => [`${metadata.namespace}/${metadata.name}`, metadata.uid]));
  }

  /** Removes everything except the network, which a cluster needs for its nodes. */
  async removeAll(): Promise<void> {
    const { addons, downstream } = this.site.previewStack(this.stack);
    const removed = addons.map(({ name }) => name).filter((name) => !["cilium", "gateway-api"].includes(name));
    this.site.edit(this.stack, (config) => {
      delete config.downstream;
      config.addons = Object.fromEntries(removed.map((name) => [name, false]));
      config.allowDataLoss = [...removed, ...(downstream?.clusters ?? []).map(({ name }) => `downstream/${name}`)];
    });
    await this.up();
    assert.deepEqual(await this.listNamespaces(), this.namespaces);
  }

  private async listNamespaces(): Promise<string[]> {
    const names = (await this.api.list("/api/v1/namespaces")).map(({ metadata }) => metadata.name);
    return names.filter((name) => name !== "cilium-secrets");
  }
}

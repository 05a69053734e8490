/** The downstream cluster `media`, as its user sees it. */
import assert from "node:assert/strict";
import { existsSync, globSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parseAllDocuments } from "yaml";
import { type Kubectl, kubectlFor } from "../../../../operations/clients/kubectl.ts";
import { type Machine, machinesOf } from "../../../../operations/downstream/machines.ts";
import { readCredentials } from "../../../../operations/downstream/running-cluster.ts";
import { TestSite } from "../../../lab/support/site.ts";
import type { Open } from "../../proxmox/support/client.ts";
import { within } from "./wait.ts";

export class DownstreamCluster {
  readonly name = "media";
  readonly site = new TestSite([]);
  readonly management: Kubectl;

  /** @param folder of a run whose management cluster still runs */
  constructor(folder?: string) {
    if (folder) {
      this.site.remove();
      Object.assign(this.site, { folder });
    }
    this.management = kubectlFor(join(this.site.folder, "kubeconfig"));
  }

  edit(change: (config: Open) => void): void {
    this.site.edit("sol", (config: Open) => change(config.downstream.clusters[this.name]));
  }

  /** Applies the rendered objects of Cluster API all at once, as a GitOps engine does. It prunes nothing. */
  async sync(repository: string): Promise<void> {
    const objects = globSync(join(repository, "**/*.yaml"))
      .flatMap((file) => parseAllDocuments(readFileSync(file, "utf8")).map((document) => document.toJS()))
      .filter((object) => object?.metadata?.namespace === this.name);
    const flags = ["--server-side", "--force-conflicts", "--field-manager=argocd-controller"];
    await this.management("apply", ...flags, "--filename", this.listOf(objects));
  }

  /** Returns the control plane and the worker. */
  machines(): Promise<Machine[]> {
    return machinesOf(this.management, this.name);
  }

  /** Uses the VIP, which can take a minute to move. */
  async kubectl(...args: string[]): Promise<string> {
    const file = await this.saveKubeconfig();
    let output = "";
    await within(60, async () => {
      output = await kubectlFor(file)(...args);
    });
    return output;
  }

  async get(line: string): Promise<Open[]> {
    return JSON.parse(await this.kubectl("get", ...line.split(" "), "--output=json")).items;
  }

  async create(items: object[], verb: "create" | "apply" = "create"): Promise<void> {
    await this.kubectl(verb, "--filename", this.listOf(items));
  }

  /** Waits until there are only two machines, both ready, and exactly their nodes. */
  assertComplete(kubernetes: string): Promise<void> {
    return within(300, async () => {
      const machines = await this.machines();
      const roles = machines.map(({ controlPlane, ready }) => `${controlPlane ? "control plane" : "worker"} ${ready}`);
      assert.deepEqual(roles, ["control plane true", "worker true"]);
      const nodes = (await this.get("nodes")).map(({ metadata, status }) => [
        metadata.name,
        status.nodeInfo.kubeletVersion,
        status.conditions.find(({ type }: Open) => type === "Ready").status,
      ]);
      assert.deepEqual(
        nodes,
        machines.map(({ node }) => [node, `v${kubernetes}`, "True"]),
      );
    });
  }

  private async saveKubeconfig(): Promise<string> {
    const file = join(this.site.folder, `${this.name}.kubeconfig`);
    if (existsSync(file)) return file;
    writeFileSync(file, await readCredentials(this.management, this.name, "kubeconfig"), { mode: 0o600 });
    return file;
  }

  private listOf(items: object[]): string {
    const file = join(this.site.folder, `objects-${process.pid}.json`);
    writeFileSync(file, JSON.stringify({ apiVersion: "v1", kind: "List", items }));
    return file;
  }
}

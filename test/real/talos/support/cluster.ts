import assert from "node:assert/strict";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { StackOutcome } from "../../../../src/cli/summary/outcome.ts";
import { newestDefaults } from "../../../../src/config/defaults.ts";
import { readStackFiles } from "../../../../src/config/load.ts";
import { type ClusterPlan, planCluster } from "../../../../src/program/plan/plan.ts";
import { ProxmoxApi } from "../../../../src/proxmox/api.ts";
import { talosctlPath } from "../../../../src/util/required-tools.ts";
import { run } from "../../../../src/util/run-tool.ts";
import { TestSite } from "../../../lab/support/site.ts";
import { type DataCenter, openDataCenter } from "./data-center.ts";
import { type Description, driver, type Extra } from "./driver.ts";
import { localCniPatch } from "./local-cni.ts";
import { within } from "./wait.ts";

// biome-ignore lint/suspicious/noExplicitAny: stack files and Kubernetes objects
type Open = any;

/** `luna` on real nodes. It observes them with `talosctl` and `kubectl`, never with the program's own clients. */
export class RealCluster {
  readonly site = new TestSite();
  readonly driver: Description;
  readonly extras: readonly Extra[];
  dataCenter!: DataCenter;

  /** @param folder of an earlier run, whose nodes still run */
  constructor(driver: Description, extras: readonly Extra[], folder?: string) {
    this.driver = driver;
    this.extras = extras;
    if (folder) {
      this.site.remove();
      Object.assign(this.site, { folder });
      return;
    }
    this.editRelease((release) => {
      Object.assign(release, driver.release, { kubernetes: driver.kubernetes[0] });
      if (driver.factory) release.image.url = driver.factory;
      // A container has no extensions, so a refresh would plan its upgrade.
      else release.extensions = [];
    });
    this.edit((config) => {
      const machine: Open = { ...driver.machine };
      const cni = localCniPatch(extras.includes("addons"));
      if (!extras.includes("cilium")) machine.patches = [...(machine.patches ?? []), cni];
      Object.assign(config, { workers: { wk: { count: 2 } }, addons: {}, machine });
    });
    this.setHealthTimeout();
  }

  get plan(): ClusterPlan {
    return planCluster("luna", readStackFiles(this.site.folder), { kept: { defaults: newestDefaults } });
  }

  get facts() {
    return this.plan.facts;
  }

  async open(): Promise<void> {
    this.dataCenter = await openDataCenter(this.site.folder, this.facts.release.talos, this.extras);
  }

  /** Deletes all nodes and their disks, and continues with empty hosts. */
  async loseHosts(): Promise<void> {
    await this.dataCenter.close();
    for (const node of this.dataCenter.nodes()) await driver("remove", node);
    rmSync(join(this.site.folder, "data-center"), { recursive: true, force: true });
    await this.open();
  }

  edit(change: (config: Open) => void): void {
    this.site.edit("luna", change);
  }

  editRelease(change: (release: Open) => void): void {
    this.site.edit("shared", (config: Open) => change(config.releases.stable));
  }

  /** @param seconds for nodes that are not slowed down. @default that of the stack file */
  setHealthTimeout(seconds = 900): void {
    this.edit((config) => Object.assign(config, { rollout: { healthTimeoutSeconds: seconds * this.driver.slowdown } }));
  }

  /** Runs the Orrery CLI, which must succeed. */
  async succeed(line: string): Promise<StackOutcome> {
    const outcome = await this.dataCenter.orrery(line);
    assert.equal(outcome.failure ?? outcome.skipped, undefined, JSON.stringify(outcome.failure ?? outcome.skipped));
    return outcome;
  }

  /** Runs the Pulumi CLI, which must succeed. Returns its output. */
  async pulumi(line: string): Promise<string> {
    const { ok, output } = await this.dataCenter.pulumi(line);
    assert.ok(ok, `pulumi ${line} has failed`);
    return output;
  }

  /** Runs the Orrery CLI, which must fail. Returns its reasons. */
  async fail(line: string): Promise<string> {
    const { failure } = await this.dataCenter.orrery(line);
    assert.ok(failure, `${line} has succeeded`);
    return failure.causes.map(({ message }) => message).join("\n");
  }

  /** Saves the outputs `talosconfig` and `kubeconfig` in the site's folder. */
  async saveCredentials(): Promise<void> {
    for (const name of ["talosconfig", "kubeconfig"]) {
      writeFileSync(join(this.site.folder, name), await this.dataCenter.output("luna", name), { mode: 0o600 });
    }
  }

  addressOf(name: string): string {
    return this.facts.nodes.find((node) => node.name === name)?.addresses[0] ?? name;
  }

  /** @param node name or address */
  talosctl(node: string, ...args: string[]): Promise<string> {
    const address = this.addressOf(node);
    const target = ["--talosconfig", join(this.site.folder, "talosconfig"), "-n", address, "-e", address];
    return this.output(talosctlPath(this.facts.release.talos, true), [...target, ...args]);
  }

  /** Wipes the configuration and the data of a node, as a user does. It reboots into maintenance mode. */
  async reset(name: string): Promise<void> {
    const labels = ["--system-labels-to-wipe", "STATE", "--system-labels-to-wipe", "EPHEMERAL"];
    await this.talosctl(name, "reset", "--graceful=false", "--reboot", "--wait=false", ...labels);
  }

  /** Uses the VIP, which can take a minute to move. */
  async kubectl(...args: string[]): Promise<string> {
    let output = "";
    await within(180, async () => {
      output = await this.kubectlOnce(...args);
    });
    return output;
  }

  kubectlOnce(...args: string[]): Promise<string> {
    const options = ["--kubeconfig", join(this.site.folder, "kubeconfig"), "--request-timeout=10s"];
    return this.output("kubectl", [...options, ...args]);
  }

  /** Returns the names of the VMs in Proxmox VE. */
  async vms(): Promise<string[]> {
    const api = new ProxmoxApi({ insecure: false }, this.dataCenter.env);
    return (await api.call<{ name: string }[]>("GET", "/cluster/resources?type=vm")).map(({ name }) => name).sort();
  }

  /** Returns the nodes in Kubernetes, by name. */
  async nodes(): Promise<Record<string, Open>> {
    const { items } = JSON.parse(await this.kubectl("get", "nodes", "-o", "json"));
    return Object.fromEntries(items.map((node: Open) => [node.metadata.name, node]));
  }

  /** Returns the members of etcd: `lunacp01`, or `lunacp01 (learner)`. */
  async members(): Promise<string[]> {
    // Only a voting member answers.
    const controlPlanes = this.facts.nodes.filter(({ role }) => role === "controlplane");
    const table = await Promise.any(controlPlanes.map(({ name }) => this.talosctl(name, "etcd", "members")));
    const [, ...rows] = table.trim().split("\n");
    return rows.map((row) => `${row.split(/\s+/)[2]}${row.trim().endsWith("true") ? " (learner)" : ""}`).sort();
  }

  /** Returns the nodes whose output of a `talosctl` command contains a text. */
  async nodesWith(text: string, ...command: string[]): Promise<string[]> {
    const names = this.facts.nodes.map(({ name }) => name);
    const outputs = await Promise.all(names.map((name) => this.talosctl(name, ...command)));
    return names.filter((_, index) => outputs[index]?.includes(text));
  }

  configurationOf(name: string): Promise<string> {
    return this.talosctl(name, "get", "machineconfig", "v1alpha1", "-o", "jsonpath={.spec}");
  }

  bootOf(name: string): Promise<string> {
    return this.talosctl(name, "read", "/proc/sys/kernel/random/boot_id");
  }

  /** Returns the boot IDs of all nodes. */
  boots(): Promise<string[]> {
    return Promise.all(this.facts.nodes.map(({ name }) => this.bootOf(name)));
  }

  async holderOfVip(): Promise<string> {
    await this.kubectl("get", "--raw", "/readyz");
    const [holder, ...others] = await this.nodesWith(`${this.facts.addresses.vip}/`, "get", "addresses");
    assert.ok(holder && others.length === 0);
    return holder;
  }

  /** Returns the result of `kubectl get`: `pods --namespace=kube-system`. */
  async get(line: string): Promise<Open> {
    return JSON.parse(await this.kubectl("get", ...line.split(" "), "-o", "json"));
  }

  /** Creates objects in Kubernetes. @param verb is `apply` if they can exist */
  async create(items: object[], verb: "create" | "apply" = "create"): Promise<void> {
    const file = join(this.site.folder, `objects-${process.pid}.json`);
    writeFileSync(file, JSON.stringify({ apiVersion: "v1", kind: "List", items }));
    await this.kubectl(verb, "-f", file);
  }

  async createSecret(name: string): Promise<void> {
    await this.kubectl("create", "secret", "generic", name, `--from-literal=a=${name}`);
  }

  /** Returns the values of the test's Secrets, which the API server must decrypt. */
  async secrets(): Promise<string[]> {
    const values = await this.kubectl("get", "secrets", "-o", "jsonpath={.items[*].data.a}");
    return values.split(" ").flatMap((value) => atob(value) || []);
  }

  /** Asserts that etcd and Kubernetes have exactly the planned nodes, and that all become ready for pods. */
  async assertComplete(): Promise<void> {
    const names = this.facts.nodes.map(({ name }) => name).sort();
    const controlPlanes = this.facts.nodes.filter(({ role }) => role === "controlplane").map(({ name }) => name);
    assert.deepEqual(await this.members(), controlPlanes.sort());
    await within(180, async () => {
      const states = Object.entries(await this.nodes()).map(([name, { spec, status }]) => {
        const isReady = status.conditions.some((each: Open) => each.type === "Ready" && each.status === "True");
        return `${name}${isReady ? "" : " (not ready)"}${spec.unschedulable ? " (cordoned)" : ""}`;
      });
      assert.deepEqual(states.sort(), names);
    });
  }

  /** Asserts the version of all kubelets, and of the three pods of each control plane node. */
  assertKubernetes(version: string): Promise<void> {
    const count = this.facts.nodes.reduce((sum, { role }) => sum + (role === "controlplane" ? 4 : 1), 0);
    return within(120, async () => {
      const kubelets = Object.values(await this.nodes()).map(({ status }) => status.nodeInfo.kubeletVersion);
      const path = "jsonpath={..spec..image}";
      const images = await this.kubectl("get", "pods", "-A", "-l", "tier=control-plane", "-o", path);
      const pods = images.split(" ").map((image) => image.split(":").at(-1));
      assert.deepEqual([...kubelets, ...pods], Array(count).fill(`v${version}`));
    });
  }

  private async output(program: string, args: string[]): Promise<string> {
    const { code, stdout, stderr } = await run(program, args);
    assert.equal(code, 0, `${args.join(" ")}: ${stderr}`);
    return stdout;
  }
}

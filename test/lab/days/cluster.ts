/** The running cluster at the start of every day. */
import { cpSync, existsSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { extractSync } from "tar";
import { withCluster } from "../../../src/cli/context/with-cluster.ts";
import type { StackOutcome } from "../../../src/cli/summary/outcome.ts";
import { readStackFiles } from "../../../src/config/load.ts";
import { ConfigError } from "../../../src/config/problems.ts";
import { rebootNodes } from "../../../src/features/hosts/cli/reboot.ts";
import type { WorldState } from "../../../src/lab/world/state.ts";
import type { NodePlan } from "../../../src/model/facts.ts";
import type { Condition } from "../../../src/operations/conditions/conditions.ts";
import { Defragment } from "../../../src/operations/nodes/etcd/defragment.ts";
import type { Remaining } from "../../../src/operations/pending-settings/finding.ts";
import { planCluster } from "../../../src/program/plan/plan.ts";
import { withPulumi } from "../support/automation.ts";
import { importOf } from "../support/import.ts";
import { hooksEnded } from "../support/kill-engine.ts";
import { type PulumiCommand, runPulumi } from "../support/plain-pulumi.ts";
import { withPlainStack } from "../support/plain-stack.ts";
import { rotateLuna } from "../support/rotation.ts";
import { setClock } from "../support/set-clock.ts";
import { type Mishaps, neverStopped, silent, TestSite } from "../support/site.ts";
import { hasLostEtcd, restoreSnapshot, type Snapshot, takeSnapshot, writtenSnapshots } from "./backups.ts";
import { driftOf, runOnHosts } from "./conditions.ts";
import { ruleOf } from "./meanwhile.ts";
import { type Command, disasters, type Edit, pulumiState, rulesOf } from "./steps.ts";

const stack = "luna";
const stateFile = `.orrery/lab/state/.pulumi/stacks/orrery/${stack}.json`;

/** Everything that a run can change: the lab's state, the stacks' state and the user's files. */
const changing = [
  ".orrery/lab/world.json",
  ".orrery/lab/state",
  ".orrery/lab/work",
  `.orrery/lab/${stack}`,
  "Pulumi.shared.yaml",
  `Pulumi.${stack}.yaml`,
];

/** Result of a command. */
export interface Result {
  /** Reasons for the failure; absent after a success. */
  failure?: string;
  /** The phase in which a command of the Orrery CLI has failed. */
  during?: string;
  /** Names of the resources that changed. */
  changes: string[];
  /** Only of the Orrery CLI. */
  warnings?: string[];
}

interface Machine {
  state: string;
  files: Record<string, string>;
}

/** The running clusters at the start of days, by the names of their sites. Each is deployed when a day first needs it. */
export class PreparedClusters {
  private readonly clusters = new Map<string, DaysCluster>();

  /** @param origin edits of the usual stack files, or the name of an archive in test/lab/stored */
  async with<T>(
    site: string,
    origin: readonly Edit[] | string,
    play: (cluster: DaysCluster) => Promise<T>,
  ): Promise<T> {
    const known = this.clusters.get(site);
    const cluster = known ?? new DaysCluster();
    try {
      if (known) known.restore();
      else if (typeof origin === "string") cluster.open(origin);
      else await cluster.prepare(origin);
    } catch (error) {
      cluster.remove();
      throw error;
    }
    this.clusters.set(site, cluster);
    // The certificates in an archive expire.
    const restoreClock = typeof origin === "string" ? setClock(cluster.deployedMs + 3_600_000) : undefined;
    return play(cluster).finally(restoreClock);
  }

  remove(): void {
    for (const cluster of this.clusters.values()) cluster.remove();
  }
}

/** A small cluster with data, which can be reset within milliseconds. */
export class DaysCluster {
  readonly site = new TestSite(["shared", stack], "frr");
  /** The newest snapshot of etcd. */
  snapshot!: Snapshot;
  private firstSnapshot!: Snapshot;
  /** The cluster's state and the stack files on a second machine. */
  private other?: Machine;

  /** Creates the cluster. @param edits of the usual stack files */
  async prepare(edits: readonly Edit[] = []): Promise<void> {
    this.configure();
    for (const edit of edits) this.edit(edit);
    const { ok, stacks } = await this.site.run(`up ${stack}`, silent, { skipUpToDate: true, previewFirst: false });
    if (!ok) throw new Error(JSON.stringify(stacks.map(({ failure }) => failure)));
    this.site.changeWorld(bindClaim);
    this.firstSnapshot = await takeSnapshot(this.site, stack);
    this.copy(this.site.folder, this.beginning);
  }

  /** Takes the cluster from an archive in test/lab/stored. It has no snapshot. */
  open(archive: string): void {
    extractSync({ file: join(import.meta.dirname, "../stored", `${archive}.tgz`), cwd: this.site.folder });
    this.copy(this.site.folder, this.beginning);
  }

  get deployedMs(): number {
    const { checkpoint } = JSON.parse(this.site.read(stateFile));
    return Date.parse(checkpoint.latest.manifest.time);
  }

  private configure(): void {
    this.site.addCandidate();
    this.site.edit("shared", (config) => {
      const { releases } = config as { releases: Record<string, Record<string, unknown>> };
      // Uses images from the Image Factory, so that nothing must be built.
      for (const release of Object.values(releases)) {
        Object.assign(release, { image: { source: "factory" }, bgpSpeaker: "none", customExtensions: [] });
      }
    });
    this.site.edit(stack, (config) => {
      config.controlPlanes = { count: 3 };
      config.workers = { wk: { count: 2 } };
      config.addons = { minio: true };
      config.provided = ["default-storage-class"];
      config.rollout = { healthTimeoutSeconds: 120, drainTimeoutSeconds: 60 };
    });
  }

  /** Restores the prepared cluster. */
  restore(): void {
    rmSync(this.hiddenState, { recursive: true, force: true });
    rmSync(join(this.site.folder, "Pulumi.terra.yaml"), { force: true });
    this.copy(this.beginning, this.site.folder);
    this.snapshot = this.firstSnapshot;
    this.other = undefined;
    for (const file of this.newSnapshots) rmSync(file);
  }

  /** Saves the cluster as it is now, and returns a function that brings that back. */
  save(): () => void {
    const folder = mkdtempSync(join(this.beginning, "saved-"));
    this.copy(this.site.folder, folder);
    const { snapshot } = this;
    return () => {
      this.copy(folder, this.site.folder);
      this.snapshot = snapshot;
    };
  }

  /** Snapshots that Orrery has written during the day. */
  get newSnapshots(): string[] {
    return writtenSnapshots(this.site).filter((file) => file !== this.firstSnapshot?.file);
  }

  /** Deletes all files. */
  remove(): void {
    this.site.remove();
    rmSync(this.beginning, { recursive: true, force: true });
  }

  /** Changes a stack file. */
  edit({ set, to, file }: Edit): void {
    this.site.edit(file ?? stack, (config) => assign(config, set.split("."), to));
  }

  /** Deletes the VMs of a node or a disaster with their data outside of Pulumi, or hides Pulumi's state. */
  lose(node: string): void {
    if (node === pulumiState) {
      if (!existsSync(this.state)) return;
      rmSync(this.hiddenState, { recursive: true, force: true });
      renameSync(this.state, this.hiddenState);
      return;
    }
    this.site.changeWorld((world) => {
      const { parts } = world;
      for (const [key, { active }] of Object.entries(parts.talos?.machines ?? {})) {
        if (active?.nodeName !== node && !disasters[node]?.test(active?.nodeName ?? "")) continue;
        delete parts.talos?.machines[key];
        delete parts.proxmox?.vms[Number(key.slice("vm/".length))];
        delete parts.proxmox?.firewall[key];
      }
      // The lab only notices a deleted machine at the next change of another one.
      if (hasLostEtcd(world)) for (const etcd of Object.values(parts.talos?.etcd ?? {})) etcd.leader = undefined;
    });
  }

  /** Restores Pulumi's hidden state. */
  findState(): void {
    if (!existsSync(this.hiddenState)) return;
    rmSync(this.state, { recursive: true, force: true });
    renameSync(this.hiddenState, this.state);
  }

  /** Gives a second machine the state and the stack files. */
  copyState(): void {
    this.other = this.machine;
  }

  /** Runs a command on the second machine, which keeps the state that results. */
  async runOnCopy(command: Command): Promise<Result> {
    const own = this.machine;
    this.machine = this.other ?? own;
    try {
      return await this.run(command);
    } finally {
      this.other = this.machine;
      this.machine = own;
    }
  }

  private get machine(): Machine {
    return { state: this.site.read(stateFile), files: this.files };
  }

  private set machine({ state, files }: Machine) {
    writeFileSync(join(this.site.folder, stateFile), state);
    this.files = files;
    // Each machine has its own credentials, which a command writes again.
    rmSync(join(this.site.folder, `.orrery/lab/${stack}/kubeconfig`), { force: true });
  }

  /** Text of all stack files. */
  get files(): Record<string, string> {
    return Object.fromEntries(["shared", stack].map((name) => [name, this.site.read(`Pulumi.${name}.yaml`)]));
  }

  set files(files: Record<string, string>) {
    for (const [name, text] of Object.entries(files))
      writeFileSync(join(this.site.folder, `Pulumi.${name}.yaml`), text);
  }

  /** Advances the time while no command runs. */
  wait(seconds: number): Promise<void> {
    return this.site.pass(seconds);
  }

  get world(): WorldState {
    return this.site.world();
  }

  /** Returns the planned nodes by VM ID, and the problems of invalid stack files. */
  plan(): { nodes: Record<number, string>; allowDataLoss: string[]; problems?: string } {
    try {
      const { facts, config } = planCluster(stack, readStackFiles(this.site.folder));
      const nodes = facts.nodes.flatMap(({ vm, name }) => (vm ? [[vm.vmId, name]] : []));
      return { nodes: Object.fromEntries(nodes), allowDataLoss: config.allowDataLoss };
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error;
      return { nodes: {}, allowDataLoss: [], problems: error.message };
    }
  }

  plannedNodes(): NodePlan[] {
    return planCluster(stack, readStackFiles(this.site.folder)).facts.nodes;
  }

  /** Returns the settings that `status` shows as not in effect. */
  async remaining(): Promise<Remaining[]> {
    const { stacks } = await this.site.run(`status ${stack}`);
    return stacks.flatMap(({ summary }) => (summary?.kind === "cluster" && summary.remaining) || []);
  }

  /** Runs a command for the cluster's stack. */
  async run(command: Command, only = true): Promise<Result> {
    const event = command.meanwhile ? [ruleOf(command.meanwhile, this.site)] : [];
    const faults = [...rulesOf(command), ...event];
    // Most faults only affect the deployment.
    const mishaps = { faults, seed: 1, previewFirst: faults.length === 0 };
    const name = "PULUMI_SKIP_CHECKPOINTS";
    const usual = process.env[name];
    // The engine only needs to save its state after every step if it is killed, or if the cluster must learn of it.
    const isKilled = faults.some(({ kind }) => kind === "kill");
    if (isKilled || this.other) process.env[name] = "false";
    try {
      if (command.run === "orrery backup") this.snapshot = await takeSnapshot(this.site, stack, mishaps);
      if (command.run === "orrery restore") await restoreSnapshot(this.site, stack, this.snapshot, mishaps);
      if (command.run === "orrery defragment") await this.defragment();
      if (command.run === "orrery import") await this.importState(mishaps);
      if (command.run === "orrery rotate") await rotateLuna(this.site, { apis: ["talos", "kubernetes"] }, mishaps);
      if (command.run === "orrery reboot") await this.reboot(command.node ?? "", mishaps);
      if (command.run === "pulumi refresh --run-program") await this.withProgram("refresh");
      if (command.refresh && /^pulumi (up|destroy)$/.test(command.run))
        return await this.withProgram(command.run === "pulumi up" ? "up" : "destroy", true);
      if (command.run === "pulumi destroy --run-program") await this.withProgram("destroy");
      if (command.run === "orrery upgrade") await this.site.upgrade(stack, mishaps);
      if (command.run === "orrery drift") await this.drift();
      if (/ (maintain|update-hosts|resume|shutdown|power-on)$/.test(command.run))
        await runOnHosts(this.site, command, mishaps);
      if (command.run === "orrery destroy") return await this.orrery(`destroy ${stack}`, mishaps);
      const options = `${only ? " --only" : ""}${command.refresh ? " --refresh" : ""}`;
      if (command.run === "orrery up" || command.run === "orrery replace")
        return await this.orrery(`up ${stack}${options}`, { ...mishaps, replacedNode: command.node });
      if (/^orrery |program$/.test(command.run)) return { changes: [] };
      const verb = command.run.replace("pulumi ", "") as PulumiCommand;
      const { changes, failure } = await runPulumi(this.site.folder, command.stack ?? stack, verb, mishaps);
      return {
        changes: changes.map(({ operation, urn }) => `${operation} ${urn.split("::").at(-1)}`),
        failure,
      };
    } catch (error) {
      // Invalid stack files are rejected before anything starts.
      return { changes: [], failure: error instanceof Error ? error.message : String(error) };
    } finally {
      process.env[name] = usual;
      if (isKilled) await hooksEnded();
    }
  }

  /** Returns the preview of an `up`; undefined if it is skipped, or if the stack files are rejected. */
  async preview({ run, refresh }: Command, only: boolean): Promise<StackOutcome | undefined> {
    const options = `${only || run === "pulumi up" ? " --only" : ""}${refresh ? " --refresh" : ""}`;
    const outcome = await this.site.run(`preview ${stack}${options}`).catch((error: unknown) => {
      if (!(error instanceof ConfigError)) throw error;
    });
    return outcome?.stacks.find((each) => each.stack === stack && !each.skipped);
  }

  private async reboot(node: string, mishaps: Mishaps): Promise<void> {
    const request = { cluster: stack, nodes: [node], lab: true, folder: this.site.folder };
    const { error } = await rebootNodes(request, { display: () => silent, stop: neverStopped, ...mishaps }, () => {});
    if (error) throw new Error(error);
  }

  private async defragment(): Promise<void> {
    const terminal = { options: { display: () => silent, stop: neverStopped }, log() {} };
    const request = { lab: true, folder: this.site.folder, action: "defragment" } as const;
    await withCluster(stack, request, terminal, ({ cluster, config, log }) =>
      new Defragment({ ...config.rollout, cluster, log }).run(),
    );
  }

  private async withProgram(verb: "up" | "refresh" | "destroy", refresh = false): Promise<Result> {
    // Pulumi requires this after a killed run.
    await withPlainStack(this.site.folder, stack, {}, async (each) => {
      if ((await each.locks()).length > 0) await each.cancel();
    });
    const flags = { runProgram: true, ...(refresh && { refresh }) };
    const errors = await withPulumi(this.site, stack, (each, options) => each[verb]({ ...options, ...flags }));
    if (errors.length > 0) throw new Error(errors.join("\n"));
    return { changes: [] };
  }

  /** After an import, the hidden state is never found again. */
  private async importState({ faults }: Mishaps): Promise<void> {
    await importOf(this.site, stack, {}, faults);
    rmSync(this.hiddenState, { recursive: true, force: true });
  }

  private async drift(): Promise<void> {
    const { failures, skipped = [] } = await driftOf(this.site, stack);
    const unchecked = [...failures, ...skipped];
    if (unchecked.length > 0) throw new Error(unchecked.join("\n"));
  }

  /** Returns the conditions that `status` shows. */
  async conditions(): Promise<Condition[]> {
    return (await this.site.run(`status ${stack}`)).stacks.flatMap(({ conditions = [] }) => conditions);
  }

  private async orrery(line: string, mishaps: Mishaps): Promise<Result> {
    const { stacks } = await this.site.run(line, silent, mishaps);
    const failures = stacks.flatMap(({ failure, skipped }) => [
      ...(failure?.causes ?? []).map(({ resource, message }) => (resource ? `${resource}: ${message}` : message)),
      ...(skipped ? [skipped] : []),
    ]);
    return {
      changes: stacks.flatMap(({ changes }) =>
        changes.map(({ operation, urn }) => `${operation} ${urn.split("::").at(-1)}`),
      ),
      warnings: stacks.flatMap(({ warnings }) => warnings),
      ...(failures.length > 0 ? { failure: failures.join("\n"), during: stacks.at(-1)?.failure?.during } : {}),
    };
  }

  private get state(): string {
    return join(this.site.folder, ".orrery/lab/state");
  }

  private get hiddenState(): string {
    return `${this.state}-hidden`;
  }

  private get beginning(): string {
    return `${this.site.folder}-beginning`;
  }

  private copy(from: string, to: string): void {
    for (const path of changing) {
      rmSync(join(to, path), { recursive: true, force: true });
      cpSync(join(from, path), join(to, path), { recursive: true, verbatimSymlinks: true });
    }
  }
}

/** Adds the claim that Kubernetes creates from a chart's volume claim template. */
function bindClaim({ parts }: WorldState): void {
  const metadata = { name: "data-minio-0", namespace: "minio", uid: "claim", resourceVersion: "1" };
  for (const { objects } of Object.values(parts.kubernetes?.clusters ?? {})) {
    objects[`PersistentVolumeClaim./${metadata.namespace}/${metadata.name}`] = {
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      metadata,
      spec: { volumeName: "pvc-claim" },
      status: { phase: "Bound" },
    };
  }
}

function assign(target: Record<string, unknown>, path: string[], value: unknown): void {
  const [key = "", ...rest] = path;
  if (rest.length > 0) {
    const inner = target[key];
    // Replaces a value such as `true` with an object.
    if (typeof inner !== "object" || inner === null) target[key] = {};
    assign(target[key] as Record<string, unknown>, rest, value);
  } else if (value === null) delete target[key];
  else target[key] = value;
}

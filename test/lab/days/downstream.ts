/**
 * Random days of a downstream cluster with one control plane and a local volume. Whatever is edited, the cluster keeps
 * its etcd, its keys and its volume, a refused `up` changes nothing, and taking the edits back leads to a healthy cluster.
 */
import { cpSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import * as fc from "fast-check";
import { ConfigError } from "../../../src/config/problems.ts";
import { ClusterApi } from "../../../src/lab/kubernetes/api.ts";
import { parseClusterKey } from "../../../src/lab/kubernetes/cluster-keys.ts";
import type { WorldState } from "../../../src/lab/world/state.ts";
import { realCopies } from "../support/by-hand.ts";
import { startVms, stopVms, withLab } from "../support/outside-pulumi.ts";
import { runPulumi } from "../support/plain-pulumi.ts";
import { silent, TestSite } from "../support/site.ts";
import type { Result } from "./cluster.ts";
import type { Day, DayOptions } from "./day.ts";
import { falseAlarms } from "./drift.ts";
import { verdictErrors } from "./previews.ts";

type Settings = Record<string, unknown>;

export type DownstreamStep =
  | { media: Settings }
  | { shared: Settings }
  | { replace: "the control plane" | "the worker with the volume" | "the other worker" }
  | { run: "orrery up" | "pulumi up" }
  /** For longer than the health check waits. */
  | { stop: "the worker with the volume" | "the other worker" };

const mistypedFlag = { cluster: { apiServer: { extraArgs: { "event-tll": "2h" } } } };

const edits = fc.constantFrom<DownstreamStep>(
  ...[{ workers: 1 }, { workers: 3 }, { workers: { min: 1, max: 3 } }, { controlPlanes: 3 }, { controlPlanes: 1 }].map(
    (media) => ({ media }),
  ),
  ...[{ cores: 2 }, { renewal: 1 }, { patches: [mistypedFlag] }].map((media) => ({ media })),
  { shared: { ntpServers: ["ntp.example.net"] } },
  { replace: "the control plane" },
  { replace: "the worker with the volume" },
  { replace: "the other worker" },
);
const ups = fc.constantFrom<DownstreamStep>({ run: "orrery up" }, { run: "pulumi up" });
const outages = fc.constantFrom<DownstreamStep>({ stop: "the worker with the volume" }, { stop: "the other worker" });
const days = fc
  .array(fc.oneof({ arbitrary: fc.tuple(edits, ups), weight: 3 }, { arbitrary: fc.tuple(outages), weight: 1 }), {
    minLength: 1,
    maxLength: 3,
  })
  .map((parts): DownstreamStep[] => parts.flat());

export async function downstreamDayOf(seed: number, run: number): Promise<DownstreamStep[]> {
  const [steps = []] = await fc.sample(days, { seed: seed * 100_003 + run, numRuns: 1 });
  return steps;
}

const claim = "default/library";
const stackFiles = ["Pulumi.shared.yaml", "Pulumi.sol.yaml"];

/** The running clusters at the start of every such day. */
export class DownstreamDays {
  private readonly site = new TestSite(["shared", "sol"]).withoutBackups();
  private readonly beginning = `${this.site.folder}-beginning`;
  private prepared?: Promise<void>;
  private readonly checksDrift: boolean;

  constructor({ checksDrift = false }: DayOptions = {}) {
    this.checksDrift = checksDrift;
  }

  async play(steps: DownstreamStep[]): Promise<Day> {
    this.prepared ??= this.prepare();
    await this.prepared;
    copy(this.beginning, this.site.folder);
    const day: Day = { steps: [], broken: [], log: [] };
    const first = this.site.world();
    let accepted = this.files();
    for (const step of steps) {
      if (day.broken.length > 0) return day;
      day.log.push(JSON.stringify(step));
      if ("run" in step) {
        if ((await this.up(step.run, day)) === undefined) accepted = this.files();
      } else await this.change(step);
      day.broken.push(...losses(first, this.site.world()));
    }
    if (day.broken.length > 0) return day;
    day.log.push("take back what was refused");
    for (const [name, text] of accepted) writeFileSync(join(this.site.folder, name), text);
    const failure = await this.up("orrery up", day);
    if (failure !== undefined) day.broken.push(`taking an edit back does not help: ${failure}`);
    await this.site.pass(900);
    const { health } = (await this.site.run("status sol")).stacks.find(({ stack }) => stack === "sol") ?? {};
    day.broken.push(...losses(first, this.site.world()), ...(health?.problems ?? ["`status` has no health"]));
    if (this.checksDrift && day.broken.length === 0) day.broken.push(...(await falseAlarms(this.site, "sol")));
    return day;
  }

  remove(): void {
    this.site.remove();
    rmSync(this.beginning, { recursive: true, force: true });
  }

  private async prepare(): Promise<void> {
    const { site } = this;
    site.edit("sol", (config) => {
      Object.assign(config, { controlPlanes: { count: 1 }, workers: {}, overrides: {} });
      config.addons = { "cert-manager": true, "cluster-api-operator": true, sveltos: true };
      config.rollout = { healthTimeoutSeconds: 120, drainTimeoutSeconds: 60 };
      config.downstream = {
        proxmox: { url: "https://pve01.example.net:8006" },
        clusters: { media: { id: 1, workers: 2, addons: { openebs: true } } },
      };
    });
    await site.deploy("sol");
    await withLab(site, async ({ world }) => {
      await world.clock.sleep(300_000);
      const [namespace, name = ""] = claim.split("/");
      const spec = { storageClassName: "openebs-hostpath" };
      const api = new ClusterApi(world, insideOf(world.state));
      api.create({ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: { name, namespace }, spec });
      await world.clock.sleep(60_000);
    });
    if (realCopies(site.world())[claim]?.length !== 1) throw new Error(`${claim} has no volume`);
    copy(site.folder, this.beginning);
  }

  private files(): [name: string, text: string][] {
    return stackFiles.map((name) => [name, this.site.read(name)]);
  }

  private async change(step: Exclude<DownstreamStep, { run: string }>): Promise<void> {
    const { site } = this;
    if ("shared" in step) return site.edit("shared", (config) => Object.assign(config, step.shared));
    const vm = "media" in step ? undefined : vmOf(site.world(), "stop" in step ? step.stop : step.replace);
    if (!("stop" in step)) {
      const settings = "media" in step ? step.media : { replace: vm ? [vm.name] : [] };
      return site.edit("sol", ({ downstream }) => Object.assign(downstream.clusters.media, settings));
    }
    if (!vm) return;
    await withLab(site, async ({ env, world }) => {
      await stopVms(env, [vm.name]);
      await world.clock.sleep(1_500_000);
    });
    // A VM that is still there is started again, unless its ID belongs to another one now.
    if (site.world().parts.proxmox?.vms[vm.vmId]?.config.name !== vm.name) return;
    await withLab(site, async ({ env, world }) => {
      await startVms(env, [vm.name]);
      await world.clock.sleep(300_000);
    });
  }

  /** Returns why it has failed. */
  private async up(run: "orrery up" | "pulumi up", day: Day): Promise<string | undefined> {
    const { site } = this;
    try {
      await site.succeed("up shared");
      const preview = (await site.run("preview sol --only")).stacks.find(({ stack }) => stack === "sol");
      const mark = site.mark();
      const result = await (run === "orrery up" ? this.orreryUp() : this.pulumiUp());
      day.log.push(`  ${result.failure ?? "ok"}; ${result.changes.join(", ")}`);
      if (preview) day.broken.push(...verdictErrors(preview, result));
      const isAnnounced = preview?.effects?.some(({ kind }) => kind === "new-machine" || kind === "data-loss");
      const deleted = site.recordsSince(mark, "machine.delete").map(({ subject }) => subject);
      if (!isAnnounced && deleted.length > 0 && result.failure === undefined) {
        day.broken.push(`the preview does not name the deletion of ${deleted.join(", ")}`);
      }
      return result.failure;
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error;
      day.log.push(`  refused: ${error.message}`);
      return error.message;
    }
  }

  private async orreryUp(): Promise<Result> {
    const { stacks } = await this.site.run("up sol --only", silent, { previewFirst: false });
    const { failure, changes = [] } = stacks.find(({ stack }) => stack === "sol") ?? {};
    return { changes: changes.map(nameOf), failure: failure?.causes.map(({ message }) => message).join("\n") };
  }

  private async pulumiUp(): Promise<Result> {
    const { changes, failure } = await runPulumi(this.site.folder, "sol", "up", {});
    return { changes: changes.map(nameOf), failure };
  }
}

function nameOf({ operation, urn }: { operation: string; urn: string }): string {
  return `${operation} ${urn.split("::").at(-1)}`;
}

function copy(from: string, to: string): void {
  rmSync(to, { recursive: true, force: true });
  cpSync(from, to, { recursive: true, verbatimSymlinks: true });
}

function insideOf({ parts }: WorldState) {
  const found = Object.entries(parts.kubernetes?.clusters ?? {}).find(([key]) => parseClusterKey(key).downstream);
  if (!found) throw new Error("the downstream cluster does not exist");
  return found[1];
}

function vmOf(world: WorldState, which: string): { name: string; vmId: number } | undefined {
  const [holder] = realCopies(world)[claim] ?? [];
  const prefix = which === "the control plane" ? "media-control-plane-" : "media-workers-";
  const found = Object.values(world.parts.proxmox?.vms ?? {}).find(
    ({ vmId, config }) => config.name?.startsWith(prefix) && (holder === `vm/${vmId}`) === which.endsWith("volume"),
  );
  return found && { name: found.config.name, vmId: found.vmId };
}

/** Compares what the machines really have, whatever Cluster API reports. */
function losses(first: WorldState, now: WorldState): string[] {
  const records = now.records.slice(first.records.length);
  const keysOf = ({ parts }: WorldState) => String(Object.keys(parts.talos?.clusterKeys ?? {}));
  return [
    realCopies(now)[claim]?.length !== 1 && `the volume of ${claim} is lost`,
    keysOf(now) !== keysOf(first) && "the cluster has other keys",
    records.some(({ kind }) => kind === "etcd.bootstrap") && "etcd was bootstrapped again",
    records.some(({ kind, subject, details }) => kind === "etcd.quorum" && subject === "media" && !details?.quorum) &&
      "etcd lost its quorum",
  ].filter((problem) => problem !== false);
}

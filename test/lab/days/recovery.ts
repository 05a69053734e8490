/**
 * Random days that end in a loss: an application writes, Git gets ahead, and machines are lost, also in the middle of a
 * command. `recover` must then succeed, even after it was killed, and no data may be older than its last complete backup.
 */
import { cpSync, rmSync } from "node:fs";
import * as fc from "fast-check";
import { realCopies } from "../support/by-hand.ts";
import { runUntil } from "../support/command-line.ts";
import { runInLab } from "../support/lab-command.ts";
import { loseEverything } from "../support/recovery-site.ts";
import { deployShop, readShop, shopAddon, writeShop } from "../support/shop-site.ts";
import { TestSite } from "../support/site.ts";
import { hasLostEtcd } from "./backups.ts";
import type { Day, DayOptions } from "./day.ts";
import { falseAlarms } from "./drift.ts";

const losses = [
  "everything",
  "all VMs",
  "the control plane",
  "the control plane and the worker with the volume",
  "the control plane and the other worker",
  "the worker with the volume",
] as const;
type Loss = (typeof losses)[number];

const edits = {
  "a value of the application": (config) => Object.assign(config.addons, { shop: shopAddon("changed") }),
  "another add-on": (config) => Object.assign(config.addons, { reloader: true }),
  "a third worker": (config) => Object.assign(config, { workers: { wk: { count: 3 } } }),
  "a label": (config) => Object.assign(config.workers.wk, { labels: { tier: "shop" } }),
};

/** `killedAfter` counts events of the lab. */
export type RecoveryStep =
  | { write: true }
  | { edit: keyof typeof edits }
  | { run: "backup luna" | "up luna" | "recover"; killedAfter?: number }
  | { lose: Loss };

const work = fc.oneof<fc.Arbitrary<RecoveryStep>[]>(
  fc.constant({ write: true }),
  fc.record({ edit: fc.constantFrom(...(Object.keys(edits) as (keyof typeof edits)[])) }),
  fc.record({ run: fc.constantFrom("backup luna", "up luna") }),
);
const killed = (run: fc.Arbitrary<string>, most: number) =>
  fc.array(fc.record({ run, killedAfter: fc.integer({ min: 1, max: most }) }), { maxLength: 1 });
const days = fc
  .tuple(
    fc.array(work, { minLength: 1, maxLength: 4 }),
    killed(fc.constantFrom("backup luna", "up luna"), 6),
    fc.record({ lose: fc.constantFrom(...losses) }),
    killed(fc.constant("recover"), 40),
  )
  .map((parts) => parts.flat() as RecoveryStep[]);

export async function recoveryDayOf(seed: number, run: number): Promise<RecoveryStep[]> {
  const [steps = []] = await fc.sample(days, { seed: seed * 100_003 + run, numRuns: 1 });
  return steps;
}

export class RecoveryDays {
  private readonly site = new TestSite();
  private readonly beginning = `${this.site.folder}-beginning`;
  private key?: Promise<string>;
  private readonly checksDrift: boolean;

  constructor({ checksDrift = false }: DayOptions = {}) {
    this.checksDrift = checksDrift;
  }

  async play(steps: RecoveryStep[]): Promise<Day> {
    this.key ??= this.prepare();
    const recover = ["recover", "--key", await this.key];
    const { site } = this;
    copy(this.beginning, site.folder);
    const day: Day = { steps: [], broken: [], log: [] };
    // The data is a counter. `least` is the oldest value with which an item may come back.
    const data = { written: 0, least: { volume: 0, database: 0 } };
    for (const step of [...steps, { run: "recover" } as const]) {
      day.log.push(JSON.stringify(step));
      if ("write" in step) await writeShop(site, String(++data.written));
      else if ("edit" in step) site.edit("luna", edits[step.edit]);
      else if ("lose" in step) {
        if (!(await this.lose(step.lose))) data.least.volume = data.written;
      } else {
        const words = step.run === "recover" ? recover : step.run.split(" ");
        const { code, output } = await this.run(words, "killedAfter" in step ? step.killedAfter : undefined);
        if (code) return { ...day, broken: [`${step.run} exits with ${code}: ${output.slice(-1500)}`] };
        if (code === 0 && step.run === "backup luna") data.least = { volume: data.written, database: data.written };
      }
    }
    const found = await readShop(site);
    for (const [kind, least] of Object.entries(data.least)) {
      if (!(Number(found[kind]) >= least)) day.broken.push(`the ${kind} has ${found[kind]} instead of ${least}`);
    }
    if (this.checksDrift) day.broken.push(...(await falseAlarms(site, "luna")));
    const { stacks } = await site.run("up luna");
    const changes = stacks.flatMap(({ changes = [], failure }) => [...changes, ...(failure?.causes ?? [])]);
    if (changes.length > 0) day.broken.push(`recover has left work for up: ${JSON.stringify(changes).slice(0, 1500)}`);
    return day;
  }

  remove(): void {
    this.site.remove();
    rmSync(this.beginning, { recursive: true, force: true });
  }

  private async prepare(): Promise<string> {
    const key = await deployShop(this.site, { wk: { count: 2 } });
    await writeShop(this.site, "0");
    const { code, output } = await this.run(["backup", "luna"]);
    if (code !== 0) throw new Error(output);
    copy(this.site.folder, this.beginning);
    return key;
  }

  private run(words: string[], killedAfter = Number.POSITIVE_INFINITY): ReturnType<typeof runUntil> {
    if (!Number.isFinite(killedAfter)) {
      return runInLab(this.site.folder, words).then(({ code, stdout, stderr }) => ({ code, output: stdout + stderr }));
    }
    const events = (): number => {
      try {
        return this.site.mark();
      } catch {
        // After a total loss, the lab does not exist yet.
        return 0;
      }
    };
    const limit = events() + killedAfter;
    return runUntil(this.site, words, () => events() >= limit);
  }

  /** Returns whether the volume is lost. */
  private async lose(loss: Loss): Promise<boolean> {
    if (loss === "everything") return loseEverything(this.site).then(() => true);
    const [holder] = realCopies(this.site.world())["shop/files"] ?? [];
    const isLost = (key: string, name = ""): boolean =>
      loss === "all VMs" ||
      loss.includes(name.includes("cp") ? "control plane" : key === holder ? "with the volume" : "other worker");
    this.site.changeWorld((world) => {
      const { talos, proxmox } = world.parts;
      for (const [vmId, { config }] of Object.entries(proxmox?.vms ?? {})) {
        if (!config.name?.startsWith("luna") || !isLost(`vm/${vmId}`, config.name)) continue;
        delete talos?.machines[`vm/${vmId}`];
        delete proxmox?.vms[vmId];
        delete proxmox?.firewall[`vm/${vmId}`];
      }
      if (hasLostEtcd(world)) for (const etcd of Object.values(talos?.etcd ?? {})) etcd.leader = undefined;
    });
    return realCopies(this.site.world())["shop/files"]?.length !== 1;
  }
}

export function copy(from: string, to: string): void {
  rmSync(to, { recursive: true, force: true });
  cpSync(from, to, { recursive: true, verbatimSymlinks: true, preserveTimestamps: true });
}

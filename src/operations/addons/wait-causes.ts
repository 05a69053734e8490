/**
 * Reports why a chart or an object is not ready, while Pulumi's Kubernetes provider waits for it and when that wait
 * fails. Helm itself only reports "context deadline exceeded". All waits in a cluster share one health check.
 */

import { optionalDetail } from "../../model/observation.ts";
import { stopSignal } from "../../util/run-tool.ts";
import { causeLine, describeCause } from "../observed/platform/causes.ts";
import type { Cause, PlatformHealth } from "../observed/platform/types.ts";

/** Time before the first health check, and between two checks. Most charts are ready earlier, and cause no request. */
const intervalMs = 20_000;

/** Source: github.com/helm/helm, v3.20.2: pkg/action/install.go and upgrade.go. */
const hookFailure = /failed (pre|post)-install|(pre|post)-upgrade hooks failed|BackoffLimitExceeded/;

interface Wait {
  /** The resource's own add-on, followed by the add-ons that it depends on. */
  addons: readonly string[];
  shown?: string;
  /** The most recently seen Job failures. Helm can delete the Job of a hook as soon as it has failed. */
  ofJobs?: Cause[];
}

type Read = (addons: ReadonlySet<string>) => Promise<PlatformHealth>;
type Show = (text: string, urn: string) => void;

export class WaitCauses {
  private readonly read: Read;
  private readonly show: Show;
  private readonly waits = new Map<string, Wait>();
  private reading?: { waits: readonly Wait[]; result: Promise<PlatformHealth | undefined> };
  private isWatching = false;

  constructor(read: Read, show: Show) {
    this.read = read;
    this.show = show;
  }

  begin(urn: string, addons: Wait["addons"]): void {
    this.waits.set(urn, { addons });
    if (!this.isWatching) void this.watch();
  }

  end(urn: string): void {
    this.waits.delete(urn);
  }

  /** Ends a wait that has failed, and describes its causes. @param error of the wait */
  async fail(urn: string, error = ""): Promise<string[]> {
    const wait = this.waits.get(urn);
    this.end(urn);
    const health = wait && !stopSignal()?.aborted && (await this.tryRead([wait, ...this.waits.values()]));
    if (!health) return [];
    const causes = causesFor(wait, health);
    // Only report the failures of deleted Jobs if Helm's error is about a hook. Otherwise, the Job might have been
    // deleted because a retry succeeded.
    const earlier = hookFailure.test(error) ? (wait.ofJobs ?? []) : [];
    const kept = earlier.filter(({ object }) => !causes.some((each) => each.object === object && explainsJob(each)));
    const others = causes.filter(({ object }) => !kept.some((each) => each.object === object));
    return [...kept, ...others].map(describeCause);
  }

  private async watch(): Promise<void> {
    this.isWatching = true;
    while (this.waits.size > 0 && !stopSignal()?.aborted) {
      await new Promise((resolve) => setTimeout(resolve, intervalMs).unref());
      const waits = [...this.waits];
      const health = waits.length > 0 && (await this.tryRead([...this.waits.values()]));
      if (!health || stopSignal()?.aborted) continue;
      for (const [urn, wait] of waits) if (this.waits.has(urn)) this.report(urn, wait, health);
    }
    this.isWatching = false;
  }

  /**
   * Shows only the first cause, and only when it changes. The progress display has one line per resource, and Pulumi
   * repeats every message at the end of the run.
   */
  private report(urn: string, wait: Wait, health: PlatformHealth): void {
    const causes = causesFor(wait, health);
    if (causes.some(explainsJob)) wait.ofJobs = causes.filter(explainsJob);
    const [cause] = causes;
    if (!cause && !wait.shown) return;
    const text = cause ? progressText(cause) : `waiting for add-on ${wait.addons[0]}`;
    if (text !== wait.shown) this.show(text, urn);
    wait.shown = text;
  }

  /**
   * Reads the health of the add-ons, or joins a running request that covers the same waits. Returns undefined if that
   * fails, so that the user still sees the original error of the wait.
   */
  private tryRead(waits: readonly Wait[]): Promise<PlatformHealth | undefined> {
    const { reading } = this;
    if (reading && waits.every((wait) => reading.waits.includes(wait))) return reading.result;
    const result = optionalDetail(this.read(new Set(waits.flatMap(({ addons }) => addons)))).finally(() => {
      this.reading = undefined;
    });
    this.reading = { waits, result };
    return result;
  }
}

/** Returns why the awaited add-on isn't ready. If it has no cause itself, returns failed nodes and dependencies. */
function causesFor({ addons: needed }: Wait, { causes, addons }: PlatformHealth): Cause[] {
  const [name = ""] = needed;
  if (addons.find((each) => each.name === name)?.state === "ready") return [];
  const own = causes.filter((cause) => cause.addons.includes(name));
  const below = causes.filter(
    (cause) => cause.addons.length === 0 || cause.addons.some((each) => needed.includes(each)),
  );
  const failures = (all: Cause[]): Cause[] => all.filter(({ state }) => state === "failed");
  return [failures(own), own, failures(below)].find(({ length }) => length > 0) ?? [];
}

/** Returns whether a cause says why a Job fails. Once its pods are deleted, the Job only reports that it has ended. */
function explainsJob({ object, state, reason }: Cause): boolean {
  return object.startsWith("Job ") && state === "failed" && !/^(BackoffLimit|Deadline)Exceeded/.test(reason);
}

export function progressText(cause: Cause): string {
  const log = cause.log ? `; last line: ${cause.log.at(-1)}` : "";
  return `${causeLine(cause)}${log}${cause.state === "failed" ? `; ${cause.next}` : ""}`;
}

import { sha256 } from "../../util/checksums.ts";
import type { Clock } from "./clock.ts";
import { killEngines } from "./kill-engines.ts";

/** A rule that makes calls fail or delays them. All specified fields must match. */
export interface FaultRule {
  provider?: string;
  /** One operation, or several. */
  operation?: string | string[];
  /** Part of the token. */
  token?: string;
  /** Part of the subject. */
  subject?: string;
  /** Part of an argument of a tool. */
  argument?: string;
  /**
   * Probability that a matching call is affected, from 0 to 1. Depends on the seed, the rule and the call. @default 1
   */
  probability?: number;
  /** Number of matching calls to skip first. @default 0 */
  skip?: number;
  /** Maximum number of affected calls. @default all */
  times?: number;
  /**
   * `error` fails before the operation, `lost` after it (the response is lost), and `delay` only takes time. `kill`
   * kills the engine after the operation, like a power failure: the engine does not record the result. `meanwhile` runs
   * {@link happens} before the caller gets the response.
   */
  kind: "error" | "lost" | "delay" | "kill" | "meanwhile";
  /** Another event in the lab, such as an outage or a second command. @default nothing */
  happens?: (clock: Clock) => unknown;
  /** @default "injected fault" */
  message?: string;
  /** Delay in virtual milliseconds. @default 0 */
  delayMs?: number;
}

export type Faults = ReturnType<typeof openFaults>;

/** Determines which calls fail. The same seed and calls always produce the same faults. */
export function openFaults(initial: FaultRule[], seed: number) {
  const entryOf = (rule: FaultRule) => ({ rule, seen: 0, hits: 0, times: new Map<string, number>() });
  const entries = initial.map(entryOf);

  async function act(call: LabCall, clock: Clock, kinds: FaultRule["kind"][]): Promise<void> {
    for (const entry of entries) {
      const { rule, times } = entry;
      if (!kinds.includes(rule.kind) || !matches(rule, call)) continue;
      entry.seen += 1;
      if (entry.seen <= (rule.skip ?? 0) || entry.hits >= (rule.times ?? Number.POSITIVE_INFINITY)) continue;
      // Counted for each call separately, because the order of parallel calls is random.
      const described = describe(call);
      const time = (times.get(described) ?? 0) + 1;
      times.set(described, time);
      const chance = Number.parseInt(sha256(`${seed}/${described}/${time}`).slice(0, 8), 16) / 2 ** 32;
      if (chance >= (rule.probability ?? 1)) continue;
      entry.hits += 1;
      if (rule.delayMs) await clock.sleep(rule.delayMs);
      if (rule.kind === "kill") killEngines();
      if (rule.kind === "meanwhile") await rule.happens?.(clock);
      else if (rule.kind !== "delay") throw new Error(rule.message ?? `injected fault: ${described}`);
    }
  }

  return {
    add: (rule: FaultRule) => void entries.push(entryOf(rule)),
    clear: () => void entries.splice(0),
    /** @throws Error of the first matching `error` rule */
    before: (call: LabCall, clock: Clock) => act(call, clock, ["error", "delay"]),
    /** @throws Error of the first matching `lost` or `kill` rule */
    after: (call: LabCall, clock: Clock) => act(call, clock, ["meanwhile", "lost", "kill"]),
  };
}

function matches(rule: FaultRule, call: LabCall): boolean {
  return (
    (rule.provider === undefined || rule.provider === call.provider) &&
    (rule.operation === undefined || [rule.operation].flat().includes(call.operation)) &&
    (rule.token === undefined || call.token.includes(rule.token)) &&
    (rule.argument === undefined || (call.args ?? []).join(" ").includes(rule.argument)) &&
    (rule.subject === undefined || call.subject.includes(rule.subject))
  );
}

function describe(call: LabCall): string {
  return `${call.provider} ${call.operation} ${call.token} ${call.subject}`.replace(/ +/g, " ").trim();
}

/** A call to the lab from a provider or a command-line tool. */
export interface LabCall {
  /** `proxmoxve`, `talos`, `kubernetes`, `command`, `talosctl`, `kubectl`, `helm`. */
  provider: string;
  /** `check`, `diff`, `create`, `read`, `update`, `delete`, `invoke`, or the tool's verb. */
  operation: string;
  /** Token of the resource type or function; empty for tools. */
  token: string;
  /** Name of the resource, or target of the tool. */
  subject: string;
  /** @default the call is not from a tool */
  args?: readonly string[];
}

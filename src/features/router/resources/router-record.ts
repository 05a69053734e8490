/**
 * The script in the state is the record of the lines that Orrery has written to a router. A refresh cannot change it,
 * because the provider reads nothing.
 */
import { isDeepStrictEqual } from "node:util";
import type { RouterConfig } from "../../../config/index.ts";
import { types } from "../../../model/resource-types.ts";
import type { StoredResources } from "../../../model/stored-resources.ts";
import type { RouterConnection } from "../operations/router-ssh.ts";
import { removeCommand, routerScript, type ScriptPlan } from "./router-script.ts";
import type { VyosPlan } from "./router-vyos.ts";

/** The resource that configures one router. */
export interface RouterStep {
  name: string;
  config: RouterConfig;
  plan: VyosPlan;
}

interface StoredPlan extends Required<ScriptPlan> {
  /** Whether the script deletes everything below the paths in `own`. */
  deletesPaths: boolean;
}

export interface StoredRouter {
  urn: string;
  connection: RouterConnection;
  script: string;
  plan: StoredPlan;
}

/** Returns the router steps in a state by their names. */
export function storedRouters(state: StoredResources): Map<string, StoredRouter> {
  const steps = state.ofType(types.remoteCommand).filter(({ outputs }) => outputs.delete === removeCommand);
  return new Map(
    steps.map(({ urn, name, outputs }) => {
      const script = String(outputs.stdin);
      return [name, { urn, connection: outputs.connection as RouterConnection, script, plan: planIn(script) }];
    }),
  );
}

export function planIn(script: string): StoredPlan {
  const lines = (/<<'PLAN'\n([\s\S]*?)\nPLAN$/m.exec(script)?.[1] ?? "").split("\n");
  const of = (verb: string): string[] =>
    lines.flatMap((line) => (line.startsWith(`${verb} `) ? line.slice(verb.length + 1) : []));
  const plan = { own: of("own"), need: of("need"), prefer: of("prefer"), set: of("set") };
  return { ...plan, drop: of("drop"), new: of("new"), deletesPaths: of("format").length === 0 };
}

/** Returns whether the router or the VLAN changes, so that the stored script first removes its configuration. */
export function isReplaced({ config, plan }: RouterStep, stored: StoredRouter): boolean {
  return config.host !== stored.connection.host || plan.own[0] !== stored.plan.own[0];
}

/** Returns whether the stored script differs from the one that its plan gives now. */
export function isOutdated({ plan, script }: StoredRouter): boolean {
  return routerScript(plan) !== script;
}

/** Returns the stored script unless the step runs anyway, so that an update of Orrery changes no resource. */
export function nextScript(step: RouterStep, privateKey: string, stored: StoredRouter | undefined): string {
  const { config, plan } = step;
  if (!stored || !isSameRouter(step, stored)) return routerScript(plan);
  const isUnchanged =
    (["own", "need", "prefer", "set"] as const).every((verb) => isDeepStrictEqual(plan[verb], stored.plan[verb])) &&
    (["host", "port", "user", "hostKey"] as const).every((key) => config[key] === stored.connection[key]) &&
    privateKey === stored.connection.privateKey;
  if (isUnchanged && !(config.updateScript && isOutdated(stored))) return stored.script;
  // Without their settings, NAT and DHCP are no longer managed, and stay as they are.
  const released = without(stored.plan.own, plan.own).filter((path) => /^(nat|service) /.test(path));
  const drop = without(stored.plan.set, plan.set).filter(
    (line) => !released.some((path) => line.startsWith(`${path} `)),
  );
  return routerScript({ ...plan, drop, new: without(plan.set, stored.plan.set) });
}

/** Returns the lines that a router loses and gets with the next script: `+ set protocols bgp ...`. */
export function changedLines(step: RouterStep, stored: StoredRouter | undefined, script: string): string[] {
  const next = planIn(script);
  const before = stored?.connection.host === step.config.host ? stored.plan : undefined;
  const isRemoved = stored && isReplaced(step, stored);
  const lost = isRemoved
    ? without(stored.plan.set, before ? next.set : [])
    : script === stored?.script
      ? []
      : next.drop;
  const added = (["need", "prefer", "set"] as const).flatMap((verb) =>
    without(next[verb], before?.[verb] ?? []).map((line) => `+ ${verb} ${line}`),
  );
  return [...deletedLines(lost), ...added];
}

export function deletedLines(lines: readonly string[]): string[] {
  return lines.map((line) => `- set ${line}`);
}

/** A router can get another address or another host key. */
function isSameRouter({ config }: RouterStep, { connection }: StoredRouter): boolean {
  return config.host === connection.host || config.hostKey === connection.hostKey;
}

function without(lines: readonly string[], others: readonly string[]): string[] {
  const excluded = new Set(others);
  return lines.filter((line) => !excluded.has(line));
}

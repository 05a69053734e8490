/** Names the listeners of the gateway of envoy-gateway. Routes refer to these names. Pure functions. */
import { type Problem, problemIf } from "../config/problems.ts";

export interface Listener {
  name: string;
  protocol: string;
  port: number;
  /** @default all */
  hostname?: string;
}

/** Names of listeners, by hostname. */
export type ListenerNames = Readonly<Record<string, string>>;

type Unnamed = Omit<Listener, "name">;

/**
 * Names each listener. The first available name wins: the name in the stack file, the deployed name, the name of a
 * removed listener that this one replaces with a wildcard, the name for its position (`https`, `https-2`), or the first
 * free name.
 */
export function withNames<T extends Unnamed>(
  listeners: readonly T[],
  written: ListenerNames,
  deployed: readonly Listener[] = [],
): (T & Listener)[] {
  const names = new Map<T, string>();
  const removed = deployed.filter((old) => !listeners.some((each) => isSameListener(old, each)));
  const peersOf = ({ protocol }: T): T[] => listeners.filter((each) => each.protocol === protocol);
  const rules: ((listener: T) => (string | undefined)[])[] = [
    ({ hostname }) => [hostname && written[hostname]],
    (listener) => deployed.filter((old) => isSameListener(old, listener)).map(({ name }) => name),
    (listener) => removed.filter((old) => covers(listener, old)).map(({ name }) => name),
    (listener) => [nameAt(listener, peersOf(listener).indexOf(listener))],
    (listener) => listeners.map((_, index) => nameAt(listener, index)),
  ];
  for (const candidates of rules) {
    for (const listener of listeners.filter((each) => !names.has(each))) {
      const name = candidates(listener).find((each) => each && ![...names.values()].includes(each));
      if (name) names.set(listener, name);
    }
  }
  return listeners.map((listener) => Object.assign({ name: "" }, listener, { name: names.get(listener) }));
}

/** `https`, `https-2`, and so on. */
function nameAt({ protocol }: Unnamed, index: number): string {
  return `${protocol.toLowerCase()}${index === 0 ? "" : `-${index + 1}`}`;
}

export function isSameListener(one: Unnamed, other: Unnamed): boolean {
  return one.protocol === other.protocol && one.port === other.port && one.hostname === other.hostname;
}

/** Returns whether the wildcard of a listener matches the hostname of another one. */
export function covers(wide: Unnamed, { protocol, port, hostname = "" }: Unnamed): boolean {
  const [, suffix] = /^\*(.+)/.exec(wide.hostname ?? "") ?? [];
  return wide.protocol === protocol && wide.port === port && suffix !== undefined && hostname.endsWith(suffix);
}

export function listenerNameProblems(written: ListenerNames, hostnames: readonly string[]): Problem[] {
  const path = "gateway.listenerNames";
  return Object.entries(written).flatMap(([hostname, name], index, all) => [
    ...problemIf(!hostnames.includes(hostname), {
      path,
      value: hostname,
      message: "is not a hostname of the gateway",
      allowed: hostnames.join(" or "),
    }),
    ...problemIf(name === "http" || all.slice(0, index).some(([, other]) => other === name), {
      path,
      value: name,
      message: "is already the name of another listener",
    }),
  ]);
}

/** Memory and CPU requests of the add-ons' pods. */
import { valueAt } from "../config/schema-tree.ts";
import { toBytes } from "../config/units.ts";

export interface Requests {
  memoryMiB: number;
  cores: number;
}

/** A group of identical pods. The requests are per pod. */
export interface PodRequests extends Requests {
  /** A number of pods on any nodes, or the name of each pod's node. */
  pods: number | readonly string[];
}

/** Returns the requests in the `resources` of a container. @param otherwise defaults of the chart */
export function requestsIn(resources: unknown, otherwise: Requests = { memoryMiB: 0, cores: 0 }): Requests {
  const [memory, cpu] = ["memory", "cpu"].map((name) => quantityOf(valueAt(resources, ["requests", name])));
  return { memoryMiB: memory === undefined ? otherwise.memoryMiB : memory / 2 ** 20, cores: cpu ?? otherwise.cores };
}

export function sumOf(all: readonly Requests[]): Requests {
  const sum = (key: keyof Requests): number => all.reduce((total, each) => total + each[key], 0);
  return { memoryMiB: sum("memoryMiB"), cores: sum("cores") };
}

/** Converts a quantity such as `10Gi`, `500m` or `2`; undefined for other forms. */
export function quantityOf(quantity: unknown): number | undefined {
  const [, number, prefix, binary] = /^(\d*\.?\d+)(?:([mkKMGT])(i)?)?$/.exec(String(quantity)) ?? [];
  if (number === undefined) return undefined;
  const base = binary ? 1024 : 1000;
  return prefix === "m" ? Number(number) * base ** -1 : toBytes(Number(number), prefix, base);
}

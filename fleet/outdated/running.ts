import type { Deployed } from "../../facts/facts.ts";
import type { Part } from "./parts.ts";

/** Returns the version in the state of a stack; undefined if it has none. */
export function runningVersion({ name, chart, downstream }: Part, deployed: Deployed | undefined): string | undefined {
  if (!chart)
    return (downstream ? deployed?.downstream?.get(downstream) : deployed?.release)?.[name as "talos" | "kubernetes"];
  return downstream
    ? undefined
    : (deployed?.outputs?.().addons as { name: string; version: string }[] | undefined)?.find(
        (each) => each.name === name,
      )?.version;
}

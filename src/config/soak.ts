import { parseDuration } from "./units.ts";

/** Converts a soak time such as `24h` to milliseconds. */
export function soakMs(soak: string): number {
  return parseDuration(soak, "ms", ["m", "h", "d"]);
}

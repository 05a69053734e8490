/**
 * Returns whether a chart's values schema refers to a URL. Helm rejects that from 4.3.3 on, which affects Argo CD 3.6.6
 * and Sveltos 1.19.
 */
import type { Chart } from "../charts/archive.ts";
import { inRange } from "../charts/version-range.ts";

export function hasRemoteSchema({ name, version }: Chart): boolean {
  return name === "zitadel" && inRange(version, "9");
}

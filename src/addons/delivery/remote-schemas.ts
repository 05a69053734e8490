/** Charts whose schema of values refers to a URL, which Helm rejects from 4.3.3 on: in Argo CD 3.6.6 and Sveltos 1.19. */
import type { Chart } from "../charts/archive.ts";
import { inRange } from "../charts/version-range.ts";

export function hasRemoteSchema({ name, version }: Chart): boolean {
  return name === "zitadel" && inRange(version, "9");
}

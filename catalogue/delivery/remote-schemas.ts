/** Charts whose schema of values refers to a URL, which the Helm in Argo CD 3.6.6 and later rejects. */
import type { Chart } from "../charts/archive.ts";
import { inRange } from "../charts/version-range.ts";

/** Returns further keys for `helm` in the source of an Application. Source: argoproj/argo-cd, v3.6.7: upgrading/3.5-3.6.md. */
export function schemaOptions({ name, version }: Chart): { skipSchemaValidation?: true } {
  return name === "zitadel" && inRange(version, "9") ? { skipSchemaValidation: true } : {};
}

/**
 * Finds an external-dns that runs, but no longer updates its DNS records. It retries most errors of a DNS provider and
 * stays ready meanwhile, so only its log shows them.
 * Source: github.com/kubernetes-sigs/external-dns, v0.21.0 and v0.24.0: controller/controller.go (`Run`).
 */
import { cli, needsRealCluster } from "../../../config/command-name.ts";
import { redactor } from "../../../config/redaction.ts";
import { observe } from "../../../model/observation.ts";
import { mapConcurrently } from "../../../model/worker-pool.ts";
import type { Kubectl } from "../../clients/kubectl.ts";
import { readSecrets } from "./evidence.ts";
import type { PlatformFault } from "./findings.ts";
import type { Member } from "./members.ts";
import { labelOf, podCounts, unreadyOf } from "./readiness.ts";
import type { SeenPod } from "./types.ts";

/** Consecutive failures that count as a fault. A single one is usually a rate limit or a restart of the DNS server. */
const fewestFailures = 2;

/**
 * How far back the log is read: three usual sync intervals. An older error is no longer reported, which matters if the
 * log level hides the recovery.
 */
const recent = "--since=15m";

const logsAtOnce = 4;

/** Reads the log of each running external-dns. A healthy one costs a single request. */
export async function readDnsFaults(kubectl: Kubectl, members: readonly Member[]): Promise<PlatformFault[]> {
  const running = members
    .filter(isExternalDns)
    .filter(({ object }) => podCounts(object).ready > 0 && !unreadyOf(object));
  const faults = await mapConcurrently(running, logsAtOnce, async ({ addon, object }): Promise<PlatformFault[]> => {
    const { name, namespace } = object.metadata;
    const place = [`deployment/${name}`, `--namespace=${namespace}`];
    const logs = ["logs", ...place, "--container=external-dns"];
    const seen = await observe(async () => {
      const error = lastingError(await kubectl(...logs, recent, "--tail=500"));
      if (!error) return undefined;
      const { spec } = JSON.parse(await kubectl("get", ...place, "--output", "json")) as {
        spec: { template: SeenPod };
      };
      return redactor(await readSecrets(kubectl, { metadata: object.metadata, spec: spec.template.spec }))(error);
    });
    const command = `\`${needsRealCluster(`${cli("kubectl")} ${logs.join(" ")}`)}\``;
    const fault = { layer: "object", addon, object: labelOf(object) } as const;
    if (!seen.isKnown) {
      const reason = `cannot check that it updates its DNS records: ${seen.reason}`;
      return [{ ...fault, state: "unknown", reason, next: `read its log: ${command}` }];
    }
    const next = `check the DNS provider and its credentials; for the failed records, run ${command}`;
    return seen.value
      ? [{ ...fault, state: "failed", reason: `it cannot update its DNS records: ${seen.value}`, next }]
      : [];
  });
  return faults.flat();
}

/** With `downstream.dns`, the management cluster also runs one for each downstream cluster. */
function isExternalDns({ addon, object: { kind, metadata } }: Member): boolean {
  if (!addon?.isBuiltIn || kind !== "Deployment") return false;
  return addon.name === "downstream-services" ? metadata.name.endsWith("-dns") : addon.name.startsWith("external-dns-");
}

function lastingError(log: string): string | undefined {
  const last = log.split("\n").findLast((line) => /consecutive soft errors/.test(line)) ?? "";
  const [, error, count] = /Failed to do run once: (.*) \(consecutive soft errors: (\d+)\)/.exec(last) ?? [];
  if (!error || Number(count) < fewestFailures) return undefined;
  // Undo the escaping of quotes and line breaks, which both log formats (text and JSON) apply.
  return error.replace(/\\(["\\nt])/g, (_, sign) => (/[nt]/.test(sign) ? " " : sign)).replace(/^soft error /, "");
}

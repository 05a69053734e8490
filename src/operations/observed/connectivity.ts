/**
 * Probes whether a node can reach its DNS servers, NTP servers and registry. Talos' status doesn't show that: after one
 * successful time sync, the clock counts as synchronized, and any default route counts as connectivity.
 * Source: github.com/siderolabs/talos, v1.13.9 and v1.14.1: v1alpha1_time.go (`TimeCheck`), controllers/time/sync.go
 * and internal/pkg/dns.
 */
import { randomBytes } from "node:crypto";
import { errorBehind, observe } from "../../model/observation.ts";
import { reasonOf, type ToolResult, ToolTimeout } from "../../util/run-tool.ts";
import { parseResources } from "../clients/talos-resources.ts";
import { failure, type NodeAddress, type Talosctl } from "../clients/talosctl.ts";

/** Time limit for a probe. It must exceed the two attempts of five seconds after which a DNS lookup fails. */
const probeSeconds = 15;

/** A tag that no image has, so that a pull asks the registry and downloads nothing. */
export const probeTag = "orrery-probe";

/**
 * Returns why a node reaches no DNS server; undefined if it reaches one. The Talos API has no DNS lookup, so this
 * requests the time from a host name that cannot exist. The name is random, because the node caches responses.
 * @throws ToolError if the node itself does not answer
 */
export async function dnsProblem(node: NodeAddress, talosctl: Talosctl): Promise<string | undefined> {
  const error = await queryTime(node, `orrery-${randomBytes(4).toString("hex")}.invalid.`, talosctl);
  return error?.match(/\blookup (?!.*no such host).*/)?.[0].replace(/ orrery-\w+\.invalid\.?/, "");
}

/**
 * Returns why a node reaches no NTP server; undefined if it reaches one.
 * @throws ToolError if the node itself does not answer
 */
export async function timeProblem(node: NodeAddress, talosctl: Talosctl): Promise<string | undefined> {
  const { stdout } = await talosctl.call(node, ["get", "timeservers", "-o", "json"], { timeoutSeconds: 10 });
  const servers = parseResources<"timeservers">(stdout)[0]?.spec?.timeServers ?? [];
  const results = await Promise.all(servers.map((server) => observe(() => queryTime(node, server, talosctl))));
  const errors = results.flatMap((result) => (result.isKnown ? [result.value] : []));
  if (errors.includes(undefined)) return undefined;
  const unknown = results.find((result) => !result.isKnown);
  if (unknown) throw errorBehind(unknown);
  return errors[0];
}

/** Returns why the registry of an image does not answer a node; undefined if it does. The node uses its mirrors and its proxy. */
export async function registryProblem(
  node: NodeAddress,
  image: string,
  talosctl: Talosctl,
): Promise<string | undefined> {
  const missing = `${image.replace(/(:[^:/@]+)?(@.*)?$/, "")}:${probeTag}`;
  try {
    const { code, stderr } = await probe(node, ["image", "pull", "--namespace", "system", missing], talosctl);
    return code === 0 || /not found|NotFound|unexpected status|access denied/.test(stderr)
      ? undefined
      : reasonOf(stderr);
  } catch (error) {
    if (error instanceof ToolTimeout) return `no answer within ${probeSeconds} seconds`;
    throw error;
  }
}

async function queryTime(node: NodeAddress, server: string, talosctl: Talosctl): Promise<string | undefined> {
  const answer = await probe(node, ["time", "--check", server], talosctl);
  // A server that limits the rate of requests sends an invalid response, so the node has reached it.
  if (answer.code === 0 || answer.stderr.includes("error validating NTP response")) return undefined;
  const error = answer.stderr.match(/error querying (?:NTP server|PTP device) "[^"]*": (.*)/)?.[1];
  if (error === undefined) throw failure("talosctl time", node, answer);
  return error;
}

function probe(node: NodeAddress, args: string[], talosctl: Talosctl): Promise<ToolResult> {
  return talosctl.tryCall(node, args, { timeoutSeconds: probeSeconds });
}

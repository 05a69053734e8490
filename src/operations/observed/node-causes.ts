/**
 * Finds out from Talos why a node does not work. Its status lists the unmet conditions, but only its kernel log has the
 * errors behind them.
 * Source: github.com/siderolabs/talos, v1.13.9 and v1.14.1: controllers/runtime/machine_status.go,
 * internal/pkg/containers/image/pull.go and internal/pkg/ntp/ntp.go.
 */
import { cli } from "../../config/command-name.ts";
import { printable } from "../../config/printable.ts";
import { errorBehind, observe, optionalDetail } from "../../model/observation.ts";
import { failedWith } from "../clients/errors.ts";
import { parseResources } from "../clients/talos-resources.ts";
import type { MachineStatus, NodeAddress, Talosctl } from "../clients/talosctl.ts";
import { dnsProblem, probeTag, timeProblem } from "./connectivity.ts";

export interface NodeCause {
  node: string;
  /** `silent` means that the state of the node is unknown. Every node that starts is `silent`, and then `waiting`. */
  kind: "silent" | "waiting" | "dns" | "time" | "pull" | "installer" | "volume";
  /** A clause about the node, such as `it has no time`. */
  problem: string;
  /** The error in the words of Talos. @default none */
  error?: string;
  /** The user's next step. */
  hint: string;
}

/** Status and kernel log of a node. */
export interface NodeReport {
  status: Pick<MachineStatus, "stage" | "unmetConditions">;
  /** Output of `talosctl dmesg`. */
  log: string;
  hasTime: boolean;
}

interface DiagnosisOptions {
  /** The `talosctl` command to show in hints. @default the command for the current stack */
  command?: string;
  /** @default read from the node */
  status?: MachineStatus;
}

const quick = { timeoutSeconds: 10 };

/** Maximum number of nodes to diagnose. Further ones usually have the same cause. */
const mostNodes = 3;

/** Age at which an error counts as resolved, measured from the end of the log. Talos repeats lasting errors sooner. */
const lastingMs = { time: 120_000, pull: 1_200_000, volume: 360_000 };

const dnsHint = "check that the node can reach its DNS servers, which needs a route or NAT";
const apiServerHint = "; revert the last change of the API server, or give the node more memory if it has run out";

const timeError = /(?:time query error|failed looking up ).*"error": "(.*)"/;
/**
 * Matches failed pulls, except Orrery's own probes and canceled pulls: the bootstrap cancels one by restarting etcd.
 * A pull that is canceled while containerd stores a part of the image ends with EOF.
 */
const pullError = new RegExp(
  `retrying error: (failed to pull (?!.*(?:context canceled|commit failed: EOF|:${probeTag})).*)`,
);
/**
 * Matches the log line that names the volumes for which Talos waits before it locks the TPM.
 * Source: github.com/siderolabs/talos, v1.14.9: controllers/hardware/pcr_status.go.
 */
const volumeWait = /TPM is not locked yet.*"waiting_for": \[(.*)\]/;
const ntsError = /^NTS session (refresh )?for /;
const installerError = /(?:task install \(\d+\/\d+\): failed|failed to run installer): (.*)/;

/** Returns the root causes of why a node is not ready; empty if Talos knows no reason. Never throws. */
export async function diagnoseNode(
  node: NodeAddress,
  talosctl: Talosctl,
  { command, status }: DiagnosisOptions = {},
): Promise<NodeCause[]> {
  try {
    status ??= await talosctl.machineStatus(node, { timeoutSeconds: 5 });
  } catch (error) {
    return [silence(node, error)];
  }
  if (status.stage === "running" && status.ready) return [];
  const [log = "", hasTime] = await Promise.all([
    optionalDetail(readLog(node, talosctl)),
    isSynchronized(node, status, talosctl),
  ]);
  return causesIn(node, { status, log, hasTime }, command);
}

/** Like {@link diagnoseNode}, for the first few of these nodes. */
export async function diagnoseNodes(nodes: NodeAddress[], talosctl: Talosctl, command?: string): Promise<NodeCause[]> {
  const asked = nodes.slice(0, mostNodes).map((node) => diagnoseNode(node, talosctl, { command }));
  return (await Promise.all(asked)).flat();
}

/**
 * Returns a cause if a node that is ready has lost its DNS or NTP servers. It reads two logs, and only probes the
 * servers if a log shows such an error. Never throws.
 * @param unread receives a warning if a request fails and no cause is found
 */
export async function diagnoseUplink(
  node: NodeAddress,
  talosctl: Talosctl,
  unread?: (warning: string) => void,
): Promise<NodeCause[]> {
  const checks = await Promise.all([lostTime, lostDns].map((check) => observe(() => check(node, talosctl))));
  const causes = checks.flatMap((each) => (each.isKnown ? each.value : []));
  const failed = checks.find((each) => !each.isKnown);
  if (failed && causes.length === 0)
    unread?.(`cannot check whether ${node.name} reaches its DNS and NTP servers: ${readableError(failed.reason)}`);
  return causes.slice(0, 1);
}

/** Checks DNS separately, because a node whose NTP servers are IP addresses logs no time error when DNS fails. */
async function lostDns(node: NodeAddress, talosctl: Talosctl): Promise<NodeCause[]> {
  const log = await readLog(node, talosctl, ["logs", "dns-resolve-cache", "--tail", "20"]);
  const error = lastError(log, /error serving dns request.*"error": "(.*)"/);
  if (!error) return [];
  // The logged error can be old, so it only counts if a probe confirms it.
  if (!(await dnsProblem(node, talosctl))) return [];
  const hint = `${dnsHint}, or set \`dnsServers\``;
  return [{ node: node.name, kind: "dns", problem: "it reaches no DNS server", error: readableError(error), hint }];
}

async function lostTime(node: NodeAddress, talosctl: Talosctl): Promise<NodeCause[]> {
  const log = await readLog(node, talosctl);
  const logged = lastError(log, timeError, lastingMs.time);
  if (!logged) return [];
  // Confirm the error with a probe. Talos logs no success, and logs one server's error even while another one works.
  const probe = await observe(() => timeProblem(node, talosctl));
  if (probe.isKnown && probe.value) return [timeCause(node, "it reaches no NTP server", probe.value)];
  // The probe uses plain NTP, so it misses a blocked NTS key exchange. Check the log for a later successful one.
  const lacksSession = ntsError.test(logged) && log.lastIndexOf("established NTS session") < log.lastIndexOf(logged);
  if (lacksSession) return [timeCause(node, "its clock does not synchronize", logged)];
  if (!probe.isKnown) throw errorBehind(probe);
  return [];
}

/** Derives the causes from a node's status and kernel log. @param command the `talosctl` to show in hints */
export function causesIn(
  node: NodeAddress,
  { status, log, hasTime }: NodeReport,
  command: string = cli("talosctl"),
): NodeCause[] {
  const unmet = (name: string): string | undefined => status.unmetConditions.find((each) => each.name === name)?.reason;
  const canPull = status.stage !== "running" || unmet("services") !== undefined;
  const pull = canPull ? lastError(log, pullError, lastingMs.pull) : undefined;
  const time = hasTime ? undefined : lastError(log, timeError);
  const failure = installerCause(node, log);
  const causes: NodeCause[] = [];
  const add = (kind: NodeCause["kind"], problem: string, error: string | undefined, hint: string): void => {
    causes.push({ node: node.name, kind, problem, error: error && readableError(error), hint });
  };
  if (pull) add("pull", "its last pull has failed", pull, adviceFor(pull, "the registry"));
  if (time) causes.push(timeCause(node, "it has no time", time));
  if (failure && !pull) causes.push(failure);
  const volumes = canPull && lastError(log.split("TPM is locked to").at(-1) ?? "", volumeWait, lastingMs.volume);
  if (volumes) {
    const hint = `attach the volume's disk, or correct its selector; see \`${command} -n ${node.address} get volumestatus\``;
    add(
      "volume",
      "it starts no container until its volumes with TPM keys are ready",
      volumes.replace(/\\?"/g, ""),
      hint,
    );
  }
  // Report only the first unmet condition, because each one depends on those before it.
  const [name, verb] = Object.entries(inspections).find(([each]) => unmet(each) !== undefined) ?? [];
  if (causes.length === 0 && name) {
    const problem = `Talos reports "${readableError(unmet(name) || name)}"`;
    const advice = unmet(name)?.includes("/kube-apiserver-") ? apiServerHint : "";
    add("waiting", problem, undefined, `if that lasts, see \`${command} -n ${node.address} ${verb}\`${advice}`);
  }
  return causes;
}

/**
 * Returns why the installer has failed, if it has. Talos only reports the exit code, so the error is taken from the
 * last log line without the tag `[talos]`, which the installer has written.
 */
export function installerCause({ name }: NodeAddress, log: string): NodeCause | undefined {
  const failure = lastError(log, installerError);
  if (!failure) return undefined;
  const own = failure.includes("exit code")
    ? lastError(log, /\buser: +\w+: \[[^\]]+\]: (?!\[talos\])(\S.*)/)
    : undefined;
  const error = readableError(own ?? failure);
  return { node: name, kind: "installer", problem: "its installer has failed", error, hint: "check its install disk" };
}

/** Commands of `talosctl` that show more about a condition. For `nodeReady`, only Kubernetes has the reason. */
const inspections = { network: "get routes", time: "dmesg", services: "services", staticPods: "containers -k" };

/** Returns whether a cause is a real fault, and not a normal phase of a node's boot. */
export function isFault({ kind }: NodeCause): boolean {
  return kind !== "silent" && kind !== "waiting";
}

/** Describes a cause without the name of its node. */
export function describeCause({ problem, error, hint }: NodeCause): string {
  return `${problem}${error ? `: ${error}` : ""} (${hint})`;
}

/** Like {@link describeCause}, without the error, which is too long for a line of progress. */
export function summarizeCause(cause: NodeCause): string {
  return describeCause({ ...cause, error: undefined });
}

/** Removes repetitions of an image's name, and the parts of URLs that can contain credentials. */
export function readableError(error: string): string {
  return printable(
    error
      .replace(/^failed to pull image |failed to resolve reference "[^"]*": |failed to do request: /g, "")
      .replace(/([0-9a-f]{8})[0-9a-f]{56}/g, "$1...")
      .replace(/(?<=:\/\/)[^\s/"]*@|\?[^\s"]*[^\s":]/g, "")
      .slice(0, 500),
  );
}

function silence({ name, address }: NodeAddress, error: unknown): NodeCause {
  const [problem, check] = failedWith(error, "tls")
    ? [`the connection to Talos at ${address} fails with a TLS error`, "its clock and its configuration"]
    : [`Talos does not answer at ${address}`, "its power and its network"];
  return { node: name, kind: "silent", problem, hint: `if that lasts, check ${check} on its console` };
}

function timeCause({ name }: NodeAddress, problem: string, error: string): NodeCause {
  const setting = isDnsFailure(error) ? "dnsServers" : "ntpServers";
  const isBlocked = ntsError.test(error) && !/\blookup |x509|unreachable/.test(error);
  const advice = isBlocked
    ? "allow TCP port 4460 to its NTP servers, which NTS needs"
    : adviceFor(error, "its NTP servers");
  const hint = `${advice}, or set \`${setting}\``;
  return { node: name, kind: "time", problem, error: readableError(error), hint };
}

function isDnsFailure(error: string): boolean {
  return /\blookup \S+/.test(error) && !error.includes("no such host");
}

function adviceFor(error: string, server: string): string {
  if (isDnsFailure(error)) return dnsHint;
  if (error.includes("no such host")) return `check the name of ${server}`;
  if (/certificate has expired or is not yet valid/.test(error)) return "check the clock of the machine";
  if (/\b(dial|read|write) (tcp|udp)|deadline exceeded/.test(error)) {
    return `check that the node can reach ${server}, which needs a route or NAT`;
  }
  return `check ${server}`;
}

function lastError(log: string, pattern: RegExp, withinMs: number = Number.POSITIVE_INFINITY): string | undefined {
  const lines = log.trimEnd().split("\n");
  const line = lines.findLast((each) => pattern.test(each));
  const timeOf = (text = ""): number => Date.parse(text.match(/\[(\d{4}-[^\]]+)\]/)?.[1] ?? "");
  return timeOf(lines.at(-1)) - timeOf(line) > withinMs ? undefined : line?.match(pattern)?.[1];
}

async function readLog(node: NodeAddress, talosctl: Talosctl, command: string[] = ["dmesg"]): Promise<string> {
  return (await talosctl.call(node, command, quick)).stdout;
}

/**
 * Returns whether a node's clock is synchronized. During the installation, Talos reports no conditions, so that needs a
 * request. If the request fails, returns true, so that the clock is not blamed without evidence.
 */
async function isSynchronized(node: NodeAddress, status: MachineStatus, talosctl: Talosctl): Promise<boolean> {
  if (status.stage !== "installing") return !status.unmetConditions.some(({ name }) => name === "time");
  const seen = await observe(async () =>
    parseResources<"timestatus">((await talosctl.call(node, ["get", "timestatus", "-o", "json"], quick)).stdout),
  );
  return !seen.isKnown || seen.value[0]?.spec?.synced === true;
}

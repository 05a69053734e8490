/**
 * Requests to running Talos nodes with `talosctl`. Source for its output: `cmd/talosctl` of siderolabs/talos at
 * v1.11.5.
 */

import { minorsAhead } from "../../config/compatibility.ts";
import { talosHas } from "../../config/talos-versions.ts";
import { hostOfEndpoint } from "../../model/endpoint.ts";
import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { messageOf } from "../../model/message.ts";
import { observe } from "../../model/observation.ts";
import { documentsOf } from "../../talos/config/configuration-diff.ts";
import { ownPartitions } from "../../talos/nodes/system-partitions.ts";
import { withPrivateFile } from "../../util/private-folder.ts";
import { talosctlProgram } from "../../util/required-tools.ts";
import { type RunOptions, reasonOf, run, ToolError, type ToolResult, ToolTimeout } from "../../util/run-tool.ts";
import { commandOf } from "../../util/tool-errors.ts";
import { LastingError } from "../../util/wait.ts";
import { failedWith } from "./errors.ts";
import { etcdServiceState } from "./etcd-membership.ts";
import { type EtcdStatus, etcdStatusIn, isHealthyMember } from "./etcd-status.ts";
import type { SharedAnswers } from "./shared-answers.ts";
import { type Disk, parseResources, type TalosResource, type TalosType } from "./talos-resources.ts";
import { machineStages, serviceStates, UnknownAnswer } from "./unknown-answer.ts";

export interface NodeAddress {
  name: string;
  address: string;
  /** Its address from DHCP, which is the only one that it has in maintenance mode. @default `address` */
  leasedAddress?: string;
  /** A node that is being renamed can report either name. @default none */
  formerName?: string;
  /** Skips the check that the machine at the address is this node, and not another of the cluster. @default false */
  isUnchecked?: boolean;
}

/** Thrown if another node of the cluster answers at a node's address, for example because DHCP has reassigned it. */
export class OtherMachine extends LastingError {
  /** The message without its advice. */
  readonly problem: string;

  constructor({ name, address }: NodeAddress, found: string) {
    const problem = `the machine at ${address} is the node ${found}`;
    super(`${problem}, not ${name}; give each node its own address, then run the command again`);
    this.problem = problem;
  }
}

/** Returns the message of an error, without the advice of an {@link OtherMachine}, for a command that continues. */
export function problemOf(error: unknown): string {
  return error instanceof OtherMachine ? error.problem : messageOf(error);
}

export interface EtcdMember {
  id: string;
  hostname: string;
  /** Address for the other members; empty if it has not joined yet. */
  address: string;
  learner: boolean;
}

export interface MachineStatus {
  /** `running`, `booting`, `rebooting`, `maintenance`, ... */
  stage: string;
  ready: boolean;
  unmetConditions: { name: string; reason: string }[];
  /** Changes with every boot. */
  bootedAt: string;
}

/** A disk or a partition. Format and label can be empty. */
export interface Volume {
  /** Path of its disk. */
  disk: string;
  format: string;
  label: string;
  /** In bytes. */
  size: number;
  /** Partition number in the GPT; absent if it is not a GPT partition. */
  index?: number;
  /** Start of a partition on its disk, in bytes. @default Talos does not report it */
  offset?: number;
}

export interface ServiceStatus {
  /** `Preparing`, `Waiting`, `Running`, `Finished`, ... */
  state: string;
  isHealthy: boolean;
  /** Latest event, without its age. */
  event: string;
  /** Process that was started last; empty if Talos no longer lists that event. */
  pid: string;
}

/** Short timeout for requests that are polled. Requests for the state of etcd never return while etcd does not run. */
const quick: RunOptions = { timeoutSeconds: 10 };

/**
 * Read-only requests, which are retried after a timeout. `etcd` commands are not, because they hang on any node where
 * etcd does not run.
 */
const repeatable = /^(get |version$|list |containers |kubeconfig -$|service \S+$|apply-config .*--dry-run)/;

/**
 * Requests that stop or change a machine, and so first check its name. `--insecure` requests are exempt, because a
 * machine in maintenance mode has no name.
 */
const changing =
  /^(?!.* --(insecure|dry-run)\b)(apply-config|bootstrap|reboot|reset|shutdown|upgrade |service \S+ \w|etcd (defrag|forfeit|leave))/;

/** Time for the download of a snapshot, in seconds. The database has up to 8 GB. */
const snapshotSeconds = 1800;

/** `talosctl` with the cluster's credentials. Every call connects directly to its node. */
export class Talosctl {
  private readonly talos: string;
  private readonly program: string;
  readonly #talosconfig: string;
  private readonly signal?: AbortSignal;
  private readonly nodeNames: readonly string[];
  private readonly answers?: SharedAnswers;

  /**
   * @param talos the cluster's Talos version, which selects the `talosctl` binary
   * @param talosconfig its content, which is only on disk during a call
   * @param nodeNames names of all nodes of the cluster, for {@link requireOwnMachine}. @default no check
   * @param answers cache for machine configurations. @default every call asks the node
   */
  constructor(
    talos: string,
    talosconfig: string,
    signal?: AbortSignal,
    nodeNames: readonly string[] = [],
    answers?: SharedAnswers,
  ) {
    this.talos = talos;
    this.program = talosctlProgram(talos);
    this.#talosconfig = talosconfig;
    this.signal = signal;
    this.nodeNames = nodeNames;
    this.answers = answers;
  }

  /**
   * Throws if the machine at a node's address is another node of the cluster. Runs before each request that stops or
   * changes a node; call it directly to refuse earlier, such as before a drain. Mutual TLS already excludes other
   * clusters, and an unknown name passes, because a patch can rename the node.
   * @throws OtherMachine; ToolError if the machine does not report its name
   */
  async requireOwnMachine(node: NodeAddress): Promise<void> {
    const others = this.nodeNames.filter((name) => name !== node.name && name !== node.formerName);
    if (node.isUnchecked || others.length === 0) return;
    const found = await this.nodeName(node);
    if (others.includes(found)) throw new OtherMachine(node, found);
  }

  /**
   * Returns the state of a node's etcd service, with the same meaning on every Talos version: `Preparing` until it has
   * joined a cluster, then `Running`, and `Finished` after it has left.
   */
  async etcdService(node: NodeAddress): Promise<string> {
    const service = await this.service(node, "etcd").then(
      ({ state }) => state,
      (error: unknown) => {
        if (!failedWith(error, "missing-talos-service")) throw error;
        return undefined;
      },
    );
    // If the service is missing, read `etcdmembershipstatus` even for an older `talos`, because the node might already
    // run a newer version.
    if (service === "Running" || (service && !talosHas(this.talos, "etcdMembership"))) return service;
    const answer = await this.tryCall(node, ["get", "etcdmembershipstatus", "-o", "json"], quick);
    if (failedWith(answer.stderr, "missing-talos-type")) return service ?? "Waiting";
    if (answer.code !== 0) throw failure("talosctl get etcdmembershipstatus", node, answer);
    const membership = parseResources<"etcdmembershipstatus">(answer.stdout)[0]?.spec;
    const state = etcdServiceState(membership, service);
    if (!state) throw new UnknownAnswer(this.talos, `etcd on ${node.name} is in the phase "${membership?.phase}"`);
    return state;
  }

  /** Source: github.com/siderolabs/talos, v1.13.9: pkg/machinery/formatters (`RenderServicesInfo`), newest event first. */
  async service(node: NodeAddress, id: string): Promise<ServiceStatus> {
    const { stdout } = await this.call(node, ["service", id], quick);
    const state = stdout.match(/^STATE\s+(\S+)/m)?.[1];
    if (!state) throw this.unreadable(`talosctl service ${id} returned no state for node ${node.name}`);
    this.requireKnown(state, serviceStates, `the service ${id} on ${node.name} is in the state`);
    return {
      state,
      isHealthy: state === "Running" && /^HEALTH\s+OK/m.test(stdout),
      event: summaryOf(stdout.match(/^EVENTS\s+\[\w+\]: (.*?)(?: \(\S+ ago\))?$/m)?.[1] ?? ""),
      pid: stdout.match(/\(PID (\d+)\)/)?.[1] ?? "",
    };
  }

  /**
   * Returns whether a node has data of etcd. Only conclusive after its etcd service has reached the state `Preparing`.
   * Source: github.com/siderolabs/talos, v1.11.5 and v1.13.9: internal/app/machined/pkg/system/service_runner.go (a
   * service waits for its volumes, then prepares) and services/etcd.go (`IsDirEmpty` decides whether etcd has a
   * cluster).
   */
  async hasEtcdData(node: NodeAddress): Promise<boolean> {
    const { stdout } = await this.call(node, ["list", "/var/lib/etcd"]);
    const names = stdout.split("\n").map((line) => line.trim().split(/\s+/).at(-1));
    if (!names.includes(".")) throw this.unreadable(`talosctl list returned no folder for node ${node.name}`);
    return names.some((name) => name !== "" && name !== "." && name !== "NAME");
  }

  /** Lists the members of etcd. @throws ToolError if the request fails, as it does on a learner */
  async etcdMembers(node: NodeAddress): Promise<EtcdMember[]> {
    const { stdout } = await this.call(node, ["etcd", "members"], quick);
    return parseTable(stdout).map((row) => ({
      id: row.ID ?? "",
      hostname: row.HOSTNAME ?? "",
      address: hostOf(row["PEER URLS"] ?? ""),
      learner: row.LEARNER === "true",
    }));
  }

  /**
   * Returns the annotations of a node's static pods by their names. They change with a pod's configuration. Until the
   * kubelet has restarted the pod, Kubernetes still has the previous ones. Source: github.com/siderolabs/talos, v1.11.5:
   * internal/app/machined/pkg/controllers/k8s/control_plane_static_pod.go.
   */
  async staticPods(node: NodeAddress): Promise<Map<string, Record<string, string>>> {
    const { stdout } = await this.call(node, ["get", "staticpods", "-o", "json"], quick);
    return new Map(
      parseResources<"staticpods">(stdout).map(({ metadata, spec }) => [
        metadata.id,
        spec?.metadata?.annotations ?? {},
      ]),
    );
  }

  /** Returns the current addresses of a node without prefix lengths, including a VIP that it holds. */
  async addresses(node: NodeAddress): Promise<string[]> {
    const { stdout } = await this.call(node, ["get", "addresses", "-o", "json"], { timeoutSeconds: 5 });
    return parseResources<"addresses">(stdout).map(({ spec }) => String(spec?.address).replace(/\/\d+$/, ""));
  }

  /** Returns whether a node runs a voting member of etcd that has a leader and no alarm. */
  async etcdHealthy(node: NodeAddress): Promise<boolean> {
    return isHealthyMember(await this.etcdStatus(node));
  }

  /** Returns undefined if the request fails. @throws ToolTimeout if etcd does not run on the node */
  async etcdStatus(node: NodeAddress): Promise<EtcdStatus | undefined> {
    const answer = await this.tryCall(node, ["etcd", "status"], quick);
    const row = answer.code === 0 ? parseTable(answer.stdout)[0] : undefined;
    return row && etcdStatusIn(row);
  }

  /** Disarms all alarms of all members. */
  async disarmEtcd(node: NodeAddress): Promise<void> {
    await this.call(node, ["etcd", "alarm", "disarm"]);
  }

  async leaveEtcd(node: NodeAddress): Promise<void> {
    await this.call(node, ["etcd", "forfeit-leadership"]);
    await this.call(node, ["etcd", "leave"]);
  }

  /** Removes a member from etcd. @param node another member, which executes the request */
  async removeEtcdMember(node: NodeAddress, id: string): Promise<void> {
    await this.call(node, ["etcd", "remove-member", id]);
  }

  async machineStatus(node: NodeAddress, options: RunOptions = quick): Promise<MachineStatus> {
    return this.statusIn(node, (await this.call(node, ["get", "machinestatus", "-o", "json"], options)).stdout);
  }

  /** Like {@link machineStatus}, but only for a machine without a configuration. */
  async maintenanceStatus(node: NodeAddress, options: RunOptions = quick): Promise<MachineStatus> {
    return this.statusIn(
      node,
      (await this.call(leased(node), ["get", "machinestatus", "-o", "json", "--insecure"], options)).stdout,
    );
  }

  /** Like {@link machineStatus}, but also for a machine without a configuration. */
  async anyStatus(node: NodeAddress): Promise<MachineStatus> {
    return this.statusIn(node, await this.getFromAny(node, "machinestatus"));
  }

  /** Returns the ID that the kernel has chosen for this boot. */
  async bootId(node: NodeAddress): Promise<string> {
    return (await this.call(node, ["read", "/proc/sys/kernel/random/boot_id"], quick)).stdout.trim();
  }

  /** Returns the Talos version of a node, such as `v1.11.5`. */
  async version(node: NodeAddress): Promise<string> {
    const { stdout } = await this.call(node, ["version"]);
    const version = stdout.match(/^Server:[\s\S]*?^\s*Tag:\s+(\S+)/m)?.[1];
    if (!version) throw this.unreadable(`talosctl version on ${node.name} returned no server version`);
    return version;
  }

  /** Returns the UUID in a node's SMBIOS tables. A container has none. */
  async systemUuid(node: NodeAddress): Promise<string | undefined> {
    const { stdout } = await this.call(node, ["get", "systeminformation", "-o", "json"], quick);
    return parseResources<"systeminformation">(stdout)[0]?.spec.uuid?.toLowerCase();
  }

  /**
   * Returns the stage of a machine with or without a configuration: `maintenance`, `running`, ...
   * @throws ToolError if the machine is not available
   */
  async stage(node: NodeAddress): Promise<string> {
    return (await this.anyStatus(node)).stage;
  }

  /** Returns resources of a machine with or without a configuration. */
  async listFromAny<Type extends TalosType>(node: NodeAddress, type: Type): Promise<TalosResource<Type>[]> {
    return parseResources(await this.getFromAny(node, type));
  }

  private async getFromAny(node: NodeAddress, type: TalosType): Promise<string> {
    const question = ["get", type, "-o", "json"];
    const options = { timeoutSeconds: 10 };
    const answer = await observe(() => this.tryCall(node, question, options));
    if (answer.isKnown && answer.value.code === 0) return answer.value.stdout;
    // Retry with `--insecure`: in maintenance mode, a machine has no certificate of the cluster and requires none.
    const insecure = await this.tryCall(leased(node), [...question, "--insecure"], options);
    if (insecure.code === 0) return insecure.stdout;
    // A configured node always rejects the second request, so the error of the first one is the cause.
    if (answer.isKnown && failedWith(insecure.stderr, "untrusted-client")) {
      const { stderr } = answer.value;
      if (failedWith(stderr, "grpc") && !failedWith(stderr, "tls"))
        throw failure(`talosctl get ${type}`, node, answer.value);
    }
    throw failure(`talosctl get ${type}`, leased(node), insecure);
  }

  /** Sends a machine configuration to a node. @param flags of `apply-config`, such as its mode */
  applyConfiguration(
    node: NodeAddress,
    configuration: string,
    flags: string[],
    options?: RunOptions,
  ): Promise<ToolResult> {
    return withApplyArguments(configuration, flags, (args) => this.call(node, args, options));
  }

  /** Applies a configuration to a machine in maintenance mode. */
  async configure(node: NodeAddress, configuration: string): Promise<void> {
    await this.applyConfiguration(leased(node), configuration, ["--insecure"]);
  }

  /** Returns why a machine in maintenance mode rejects a configuration; undefined if it accepts it. */
  async rejectionOf(node: NodeAddress, configuration: string): Promise<string | undefined> {
    const flags = ["--insecure", "--dry-run"];
    const answer = await withApplyArguments(configuration, flags, (args) => this.tryCall(leased(node), args));
    if (answer.code === 0) return undefined;
    if (/InvalidArgument|failed to parse config/.test(answer.stderr)) return reasonOf(answer.stderr);
    throw failure("talosctl apply-config", node, answer);
  }

  /** Returns the name that the machine at an address has in Kubernetes. */
  async nodeName(node: NodeAddress): Promise<string> {
    return String((await this.get(node, ["nodename"], quick)).spec.nodename);
  }

  /**
   * Deletes configuration and data of a node. Talos and user volumes stay.
   * @param reboots whether it boots into maintenance mode instead of powering off. @default true
   */
  async reset(node: NodeAddress, reboots = true): Promise<void> {
    const own = ownPartitions(documentsOf(await this.machineConfiguration(node)));
    await this.wipe(node, ["STATE", "EPHEMERAL", ...own], reboots);
  }

  /** Deletes the data in partitions of a node, and reboots it or powers it off. */
  async wipe(node: NodeAddress, labels: string[], reboots = true): Promise<void> {
    const flags = labels.flatMap((label) => ["--system-labels-to-wipe", label]);
    await this.call(node, ["reset", "--graceful=false", ...(reboots ? ["--reboot"] : []), "--wait=false", ...flags]);
  }

  /** @param viaFirmware skips kexec, with which Talos starts the next kernel directly. @default false */
  async reboot(node: NodeAddress, viaFirmware = false): Promise<void> {
    await this.call(node, ["reboot", "--wait=false", ...(viaFirmware ? ["--mode", "powercycle"] : [])]);
  }

  /**
   * Returns name, hardware address and other names of each physical network interface. Source:
   * github.com/siderolabs/talos, pkg/machinery/resources/network/link_status.go (`AllLinkNames`, `Physical`).
   */
  async links(node: NodeAddress): Promise<string[][]> {
    const links = await this.listFromAny(node, "links");
    // Also accept `eth0` if it is virtual, because it is a veth when Talos runs in a container.
    return links
      .filter(({ metadata, spec }) => spec.type === "ether" && (!spec.kind || metadata.id === "eth0"))
      .map(({ metadata, spec: { hardwareAddr, alias = [], altNames = [] } }) =>
        [metadata.id, hardwareAddr, alias, altNames].flat(),
      );
  }

  /** Returns all network links with their kinds, such as `veth`. The kind of a physical link is empty. */
  async linkKinds(node: NodeAddress): Promise<{ name: string; kind: string }[]> {
    return (await this.listFromAny(node, "links")).map(({ metadata, spec }) => ({
      name: metadata.id,
      kind: spec.kind,
    }));
  }

  /** Returns the disks and partitions that Talos has read. */
  async volumes(node: NodeAddress): Promise<Volume[]> {
    return (await this.listFromAny(node, "discoveredvolumes")).map(({ spec }) => ({
      disk: spec.parent_dev_path || spec.dev_path,
      format: spec.name ?? "",
      label: spec.partition_label || spec.label || "",
      size: spec.size,
      index: spec.partition_index,
      ...(spec.offset ? { offset: spec.offset } : {}),
    }));
  }

  /** Returns the paths of the disks on which the kernel has found partitions. Talos itself only reads GPT, not MBR. */
  async partitionedDisks(node: NodeAddress): Promise<string[]> {
    const devices = await this.listFromAny(node, "blockdevices");
    return devices.flatMap(({ spec }) => (spec.type === "partition" ? `/dev/${spec.parent}` : []));
  }

  async isContainer(node: NodeAddress): Promise<boolean> {
    return (await this.listFromAny(node, "platformmetadata"))[0]?.spec.platform === "container";
  }

  async disks(node: NodeAddress): Promise<Disk[]> {
    return (await this.listFromAny(node, "disks")).map(({ spec }) => spec);
  }

  /** Returns the disk on which Talos is installed; undefined if the machine only runs a boot image. */
  async systemDisk(node: NodeAddress): Promise<Disk | undefined> {
    const [system] = await this.listFromAny(node, "systemdisk");
    if (!system) return undefined;
    return (await this.listFromAny(node, "disks")).find(({ metadata }) => metadata.id === system.spec.diskID)?.spec;
  }

  /** Saves a snapshot of etcd to a local file. It contains all Secrets of the cluster. */
  async saveSnapshot(node: NodeAddress, file: string): Promise<void> {
    await this.call(node, ["etcd", "snapshot", file], { timeoutSeconds: snapshotSeconds });
  }

  /** Returns the machine configuration of a running node, including its secrets. */
  async machineConfiguration(node: NodeAddress, options: RunOptions = {}): Promise<string> {
    const read = async () => String((await this.get(node, ["machineconfig", "v1alpha1"], options)).spec);
    return this.answers ? this.answers.machineConfiguration(node.address, read) : read();
  }

  /** Creates a new etcd cluster on this node. Returns `exists` if the node already has one. */
  async bootstrap(node: NodeAddress): Promise<"bootstrapped" | "exists"> {
    const answer = await this.tryCall(node, ["bootstrap"]);
    if (answer.code === 0) return "bootstrapped";
    if (failedWith(answer.stderr, "existing-etcd")) return "exists";
    throw failure("talosctl bootstrap", node, answer);
  }

  async dryRun(node: NodeAddress, configuration: string): Promise<{ reboot: boolean }> {
    const answer = await this.applyConfiguration(node, configuration, ["--mode", "auto", "--dry-run"]);
    const text = answer.stdout + answer.stderr;
    const details = text.match(/Applied configuration (with|without) a reboot/);
    if (!details)
      throw this.unreadable(
        `talosctl apply-config --dry-run returned no mode for node ${node.name}: ${reasonOf(text)}`,
      );
    return { reboot: details[1] === "with" };
  }

  /** Stores a configuration that the node uses from its next boot on. */
  async applyAtNextBoot(node: NodeAddress, configuration: string): Promise<void> {
    await this.applyConfiguration(node, configuration, ["--mode", "staged"]);
  }

  async kubeconfig(node: NodeAddress): Promise<KubeconfigText> {
    return (await this.call(node, ["kubeconfig", "-"])).stdout;
  }

  private async get<Type extends TalosType>(
    node: NodeAddress,
    resource: [type: Type, ...ids: string[]],
    options?: RunOptions,
  ): Promise<TalosResource<Type>> {
    return JSON.parse((await this.call(node, ["get", ...resource, "-o", "json"], options)).stdout);
  }

  private statusIn(node: NodeAddress, output: string): MachineStatus {
    const { metadata, spec }: TalosResource<"machinestatus"> = JSON.parse(output);
    this.requireKnown(String(spec?.stage), machineStages, `${node.name} is in the stage`);
    return {
      stage: spec?.stage ?? "unknown",
      ready: spec?.status?.ready === true,
      unmetConditions: spec?.status?.unmetConditions ?? [],
      bootedAt: metadata?.created ?? "",
    };
  }

  /** Returns the error for output that can't be parsed. Waits retry it, unless Talos is newer than Orrery supports. */
  private unreadable(problem: string): Error {
    return minorsAhead(this.talos) > 0 ? new UnknownAnswer(this.talos, problem) : new ToolError(problem);
  }

  /** @throws UnknownAnswer if a version that Orrery does not support yet reports a new value */
  private requireKnown(value: string, known: readonly string[], what: string): void {
    if (minorsAhead(this.talos) > 0 && !known.includes(value))
      throw new UnknownAnswer(this.talos, `${what} "${value}"`);
  }

  /** Runs a command for a node. @throws ToolError with the reason if it fails */
  async call(node: NodeAddress, args: string[], options: RunOptions = {}): Promise<ToolResult> {
    const answer = await this.tryCall(node, args, options);
    if (answer.code !== 0) throw failure(`talosctl ${args.slice(0, 2).join(" ")}`, node, answer);
    return answer;
  }

  /** Like {@link call}, but returns the output regardless of the exit code. A read is repeated once after a timeout. */
  async tryCall(node: NodeAddress, args: string[], options: RunOptions = {}): Promise<ToolResult> {
    if (changing.test(args.join(" "))) await this.requireOwnMachine(node);
    const target = ["-n", node.address, "-e", node.address];
    const what = `talosctl ${commandOf(args)} on ${node.name} (${node.address})`;
    const settings = { signal: this.signal, what, server: node.name, ...options };
    const attempt = () =>
      withPrivateFile("talosconfig", this.#talosconfig, (file) =>
        run(this.program, ["--talosconfig", file, ...target, ...args], settings),
      );
    const answer = await attempt().catch((error: unknown) => {
      if (error instanceof ToolTimeout && repeatable.test(args.join(" "))) return attempt();
      throw error;
    });
    const isRemoved = answer.code !== 0 && failedWith(answer.stderr, "unknown-usage", "missing-talos-type");
    if (isRemoved && minorsAhead(this.talos) > 0)
      throw new UnknownAnswer(this.talos, `${what} failed: ${reasonOf(answer.stderr)}`);
    return answer;
  }
}

/** Runs `send` with the arguments of `apply-config`. The configuration has secrets, so it goes into a private file. */
function withApplyArguments<T>(
  configuration: string,
  flags: string[],
  send: (args: string[]) => Promise<T>,
): Promise<T> {
  return withPrivateFile("machine.yaml", configuration, (file) => send(["apply-config", ...flags, "--file", file]));
}

function leased({ name, address, leasedAddress = address }: NodeAddress): NodeAddress {
  return { name, address: leasedAddress };
}

/**
 * Parses a table in the output of `talosctl`: columns start at their headings, which are separated by at least two
 * spaces.
 */
function parseTable(text: string): Record<string, string>[] {
  const [header, ...rows] = text.split("\n").filter((line) => line.trim() !== "");
  if (!header) return [];
  const columns = [...header.matchAll(/\S+(?: \S+)*/g)].map((match) => ({ name: match[0], start: match.index }));
  return rows.map((row) =>
    Object.fromEntries(
      columns.map(({ name, start }, index) => [name, row.slice(start, columns[index + 1]?.start).trim()]),
    ),
  );
}

/** Shortens a service event. That of a crash quotes the end of the log, so its last JSON error is used, if any. */
function summaryOf(event: string): string {
  const [text = "", log = ""] = event.split(' (last log "');
  return [...log.matchAll(/\\"err\\":\\"(.*?)\\"[,}]/g)].at(-1)?.[1] ?? text;
}

function hostOf(urls: string): string {
  const [first = ""] = urls.split(",");
  return URL.canParse(first) ? hostOfEndpoint(first) : "";
}

export function failure(what: string, node: NodeAddress, answer: ToolResult): ToolError {
  const reason = reasonOf(answer.stderr) || `exit code ${answer.code}`;
  return new ToolError(`${what} on ${node.name} (${node.address}) failed: ${reason}`, answer, node.name);
}

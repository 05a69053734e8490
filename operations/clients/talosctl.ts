/**
 * Requests to running Talos nodes with `talosctl`. Source for its output: `cmd/talosctl` of siderolabs/talos at
 * v1.11.5.
 */

import { minorNumber } from "../../config/compatibility.ts";
import { talosctlProgram } from "../../machines/tools/required-tools.ts";
import { type RunOptions, reasonOf, run, ToolError, type ToolResult } from "../../machines/tools/run-tool.ts";

export interface NodeAddress {
  name: string;
  address: string;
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
  unmetConditions: string[];
  /** Changes with every boot. */
  bootedAt: string;
}

/** Time for the upgrade of one node, in minutes: `talosctl`'s default. */
const upgradeMinutes = 30;

/** Time for the download of a snapshot, in seconds. The database has up to 8 GB. */
const snapshotSeconds = 1800;

/** Time for an upgrade of Kubernetes, in seconds. Each component of each control plane may take 5 minutes. */
const kubernetesUpgradeSeconds = 2 * 3600;

/** `talosctl` with the cluster's credentials. Every call connects directly to its node. */
export class Talosctl {
  private readonly talos: string;
  private readonly program: string;
  private readonly talosconfig: string;
  private readonly signal?: AbortSignal;

  /** @param talos version of the release, which determines the `talosctl` */
  constructor(talos: string, talosconfig: string, signal?: AbortSignal) {
    this.talos = talos;
    this.program = talosctlProgram(talos);
    this.talosconfig = talosconfig;
    this.signal = signal;
  }

  /** Returns the state of a node's etcd service: `Preparing` until it has joined a cluster, then `Running`. */
  async etcdService(node: NodeAddress): Promise<string> {
    const { stdout } = await this.call(node, ["service", "etcd"]);
    const state = stdout.match(/^STATE\s+(\S+)/m)?.[1];
    if (!state) throw new ToolError(`talosctl service etcd returned no state for node ${node.name}`);
    return state;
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
    if (!names.includes(".")) throw new ToolError(`talosctl list returned no folder for node ${node.name}`);
    return names.some((name) => name !== "" && name !== "." && name !== "NAME");
  }

  async etcdMembers(node: NodeAddress, options: RunOptions = {}): Promise<EtcdMember[]> {
    const { stdout } = await this.call(node, ["etcd", "members"], options);
    return parseTable(stdout).map((row) => ({
      id: row.ID ?? "",
      hostname: row.HOSTNAME ?? "",
      address: hostOf(row["PEER URLS"] ?? ""),
      learner: row.LEARNER === "true",
    }));
  }

  /**
   * Returns the annotations of the API server's pod, which change with its configuration. Until the kubelet has
   * restarted the pod, Kubernetes still has the previous ones. Source: github.com/siderolabs/talos, v1.11.5:
   * internal/app/machined/pkg/controllers/k8s/control_plane_static_pod.go.
   */
  async apiServerAnnotations(node: NodeAddress): Promise<Record<string, string>> {
    return (await this.get(node, ["staticpods", "kube-apiserver"])).spec?.metadata?.annotations ?? {};
  }

  async etcdHealthy(node: NodeAddress): Promise<boolean> {
    const answer = await this.tryCall(node, ["etcd", "status"]);
    const row = answer.code === 0 ? parseTable(answer.stdout)[0] : undefined;
    return row !== undefined && /[1-9a-f]/.test(row.LEADER ?? "") && !row.ERRORS;
  }

  async leaveEtcd(node: NodeAddress): Promise<void> {
    await this.call(node, ["etcd", "forfeit-leadership"]);
    await this.call(node, ["etcd", "leave"]);
  }

  /** Removes a member from etcd. @param node another member, which executes the request */
  async removeEtcdMember(node: NodeAddress, id: string): Promise<void> {
    await this.call(node, ["etcd", "remove-member", id]);
  }

  async machineStatus(node: NodeAddress): Promise<MachineStatus> {
    const { metadata, spec } = await this.get(node, ["machinestatus"]);
    const unmet: { name: string }[] = spec?.status?.unmetConditions ?? [];
    return {
      stage: spec?.stage ?? "unknown",
      ready: spec?.status?.ready === true,
      unmetConditions: unmet.map(({ name }) => name),
      bootedAt: metadata?.created ?? "",
    };
  }

  /** Returns the Talos version of a node, such as `v1.11.5`. Machines without a configuration do not report it. */
  async version(node: NodeAddress): Promise<string> {
    const { stdout } = await this.call(node, ["version"]);
    const version = stdout.match(/^Server:[\s\S]*?^\s*Tag:\s+(\S+)/m)?.[1];
    if (!version) throw new ToolError(`talosctl version on ${node.name} returned no server version`);
    return version;
  }

  /**
   * Returns the stage of a machine with or without a configuration: `maintenance`, `running`, ...
   * @throws ToolError if the machine is not available
   */
  async stage(node: NodeAddress): Promise<string> {
    return JSON.parse(await this.getFromAny(node, "machinestatus")).spec?.stage ?? "unknown";
  }

  /** Returns resources of a machine with or without a configuration. */
  private async getFromAny(node: NodeAddress, type: string): Promise<string> {
    const question = ["get", type, "-o", "json"];
    const options = { timeoutSeconds: 10 };
    const answer = await this.tryCall(node, question, options).catch(() => undefined);
    // In maintenance mode, a machine has no certificate of the cluster and requires none.
    const { stdout } = answer?.code === 0 ? answer : await this.call(node, [...question, "--insecure"], options);
    return stdout;
  }

  /** Applies the configuration in a file to a machine in maintenance mode. */
  async configure(node: NodeAddress, file: string): Promise<void> {
    await this.call(node, ["apply-config", "--insecure", "--file", file]);
  }

  /** Deletes configuration and data of a node, and reboots it into maintenance mode. Talos and other disks stay. */
  async reset(node: NodeAddress): Promise<void> {
    const labels = ["STATE", "EPHEMERAL"].flatMap((label) => ["--system-labels-to-wipe", label]);
    await this.call(node, ["reset", "--graceful=false", "--reboot", "--wait=false", ...labels]);
  }

  async reboot(node: NodeAddress): Promise<void> {
    await this.call(node, ["reboot", "--wait=false"]);
  }

  /** Returns the schematic of the installer that wrote a node's system; undefined if no Image Factory has built it. */
  async schematic(node: NodeAddress): Promise<string | undefined> {
    const { stdout } = await this.call(node, ["get", "extensions", "-o", "json"]);
    // The output contains one object after another instead of a list.
    return stdout.match(/"name":\s*"schematic",\s*"version":\s*"([0-9a-f]{64})"/)?.[1];
  }

  /**
   * Returns name, hardware address and other names of each physical network interface. Source:
   * github.com/siderolabs/talos, pkg/machinery/resources/network/link_status.go (`AllLinkNames`, `Physical`).
   */
  async links(node: NodeAddress): Promise<string[][]> {
    const links = (await this.getFromAny(node, "links")).split(/^(?={)/m).map((text) => JSON.parse(text));
    return links
      .filter(({ spec }) => spec.type === "ether" && !spec.kind)
      .map(({ metadata, spec: { hardwareAddr, alias = [], altNames = [] } }) =>
        [metadata.id, hardwareAddr, alias, altNames].flat(),
      );
  }

  /**
   * Installs another system on a node and reboots it. The node can return to the old system, so compare {@link version}
   * and {@link schematic} afterwards.
   * Source: github.com/siderolabs/talos, v1.13.9: cmd/talosctl/cmd/talos/upgrade.go. Since 1.13, talosctl drains the
   * node and uncordons it, even if a user has cordoned it.
   * @returns the last error that the node has reported during the upgrade; empty if there was none
   */
  async upgrade(node: NodeAddress, installer: string): Promise<string> {
    const drain = minorNumber(this.talos) >= 13 ? ["--drain=false"] : [];
    const limit = ["--timeout", `${upgradeMinutes}m`];
    const { stderr } = await this.call(node, ["upgrade", "--image", installer, ...drain, ...limit], {
      timeoutSeconds: (upgradeMinutes + 1) * 60,
    });
    const errors = stderr.split("\n").filter((line) => /\berror\b/i.test(line));
    return errors.at(-1)?.trim() ?? "";
  }

  /** Upgrades Kubernetes on all nodes of the cluster. Continues after a failure. */
  async upgradeKubernetes(node: NodeAddress, version: string): Promise<void> {
    const args = ["upgrade-k8s", "--to", version, "--with-docs=false", "--with-examples=false"];
    const answer = await this.tryCall(node, args, { timeoutSeconds: kubernetesUpgradeSeconds });
    if (answer.code === 0) return;
    const removed = removedItems(answer.stderr);
    if (removed.length === 0) throw failure("talosctl upgrade-k8s", node, answer);
    // The nodes get their new settings after the upgrade.
    throw new ToolError(
      `Kubernetes ${version} has removed ${removed.join(", ")}, which the cluster still uses; ` +
        "to remove settings, first run `up` without them and with the previous Kubernetes version",
      answer,
    );
  }

  /** Saves a snapshot of etcd to a local file. It contains all Secrets of the cluster. */
  async saveSnapshot(node: NodeAddress, file: string): Promise<void> {
    await this.call(node, ["etcd", "snapshot", file], { timeoutSeconds: snapshotSeconds });
  }

  /** Returns the machine configuration of a running node, including its secrets. */
  async machineConfiguration(node: NodeAddress, options: RunOptions = {}): Promise<string> {
    return String((await this.get(node, ["machineconfig", "v1alpha1"], options)).spec);
  }

  /** Creates a new etcd cluster on this node. Returns `exists` if the node already has one. */
  async bootstrap(node: NodeAddress): Promise<"bootstrapped" | "exists"> {
    const answer = await this.tryCall(node, ["bootstrap"]);
    if (answer.code === 0) return "bootstrapped";
    if (/AlreadyExists|etcd data directory is not empty/.test(answer.stderr)) return "exists";
    throw failure("talosctl bootstrap", node, answer);
  }

  async dryRun(node: NodeAddress, file: string): Promise<{ reboot: boolean }> {
    const answer = await this.call(node, ["apply-config", "--mode", "auto", "--dry-run", "--file", file]);
    const text = answer.stdout + answer.stderr;
    const details = text.match(/Applied configuration (with|without) a reboot/);
    if (!details)
      throw new ToolError(`talosctl apply-config --dry-run returned no mode for node ${node.name}: ${reasonOf(text)}`);
    return { reboot: details[1] === "with" };
  }

  async kubeconfig(node: NodeAddress): Promise<string> {
    return (await this.call(node, ["kubeconfig", "-"])).stdout;
  }

  private async get(node: NodeAddress, resource: string[], options?: RunOptions) {
    return JSON.parse((await this.call(node, ["get", ...resource, "-o", "json"], options)).stdout);
  }

  private async call(node: NodeAddress, args: string[], options: RunOptions = {}): Promise<ToolResult> {
    const answer = await this.tryCall(node, args, options);
    if (answer.code !== 0) throw failure(`talosctl ${args.slice(0, 2).join(" ")}`, node, answer);
    return answer;
  }

  private tryCall(node: NodeAddress, args: string[], options: RunOptions = {}): Promise<ToolResult> {
    const target = ["--talosconfig", this.talosconfig, "-n", node.address, "-e", node.address];
    return run(this.program, [...target, ...args], { signal: this.signal, ...options });
  }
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

/**
 * Returns flags, feature gates and resource types that `upgrade-k8s` lists in tables because a Kubernetes version has
 * removed them: `kube-apiserver SizeMemoryBackedVolumes`.
 * Source: github.com/siderolabs/go-kubernetes, v0.2.41: kubernetes/upgrade/checks.go (`ComponentRemovedItemsError`).
 */
function removedItems(stderr: string): string[] {
  if (!/^(NODE .*)?REMOVED /m.test(stderr)) return [];
  const rows = stderr.split("\n").filter((line) => line.trim() !== "" && !line.includes("REMOVED "));
  const cells = rows.map((line) => line.trim().split(/ {3,}/));
  return [...new Set(cells.map(([first = "", ...others]) => (others.length > 1 ? others.join(" ") : first)))];
}

function hostOf(urls: string): string {
  const [first = ""] = urls.split(",");
  return URL.canParse(first) ? new URL(first).hostname.replace(/^\[|\]$/g, "") : "";
}

function failure(what: string, node: NodeAddress, answer: ToolResult): ToolError {
  const reason = reasonOf(answer.stderr) || `exit code ${answer.code}`;
  return new ToolError(`${what} on ${node.name} (${node.address}) failed: ${reason}`, answer);
}

/**
 * Follows nodes from their first configuration until they run the installed Talos. Pulumi's Talos provider only sends
 * the configuration, which a machine keeps in memory. After a failed installation or a power loss, the machine is in
 * maintenance mode again, but Pulumi sees no change, so this file sends the configuration again. Talos tries to pull
 * its installer for 20 minutes.
 * Source: github.com/siderolabs/talos, v1.14.1: `Install` in internal/app/machined/pkg/runtime/v1alpha1.
 */

import { optionalDetail } from "../../model/observation.ts";
import { describeUnmet, type Unmet, waitUntil } from "../../util/wait.ts";
import type { GateNode } from "../clients/cluster-nodes.ts";
import type { Tools } from "../clients/live-cluster.ts";
import type { OperationOptions } from "../clients/operation.ts";
import { isVerbose, reporting, summarize } from "../clients/progress.ts";
import type { NodeAddress } from "../clients/talosctl.ts";
import { install } from "../configuration/first-configuration.ts";
import { startMs } from "../health/wait-causes.ts";
import { findMachine, type Machine } from "../observed/find-machine.ts";
import { describeCause, diagnoseNode, installerCause, isFault, summarizeCause } from "../observed/node-causes.ts";
import type { FirstBoots } from "./vms/first-boot.ts";

export interface InstallationOptions
  extends Pick<OperationOptions, "healthTimeoutSeconds" | "log" | "progress" | "machineConfiguration"> {
  /** Resets new VMs whose first boot hangs. @default no VM is reset */
  firstBoots?: Pick<FirstBoots, "requireIfCreated" | "exempt">;
  /** Runs between the check of a machine and its installation. @default nothing */
  beforeInstall?: (at: NodeAddress) => Promise<void>;
}

/** A node that is not installed yet, or has not joined yet. */
export interface Awaited {
  node: GateNode;
  /** Why the node isn't ready; not shown while it installs Talos. Undefined if only its installation is awaited. */
  reason?: Unmet;
}

interface Attempt {
  /** The machine's boot time when this run sent its configuration. @default this run has sent none */
  configuredIn?: string;
  obstacles?: string[];
}

export class Installations {
  private readonly options: InstallationOptions;
  private readonly tools: Tools;
  private readonly attempts = new Map<string, Attempt>();
  /** Time at which Talos has first reported an unmet condition, by node. */
  private readonly waitingSinceMs = new Map<string, number>();
  /** Kernel logs of the installations that were started from here, by node. */
  private readonly logs = new Map<string, string>();
  /** Aborts at the end of {@link wait}. @default nothing waits */
  private waiting?: AbortSignal;
  private hasFailed = false;

  constructor(options: InstallationOptions, tools: Tools) {
    this.options = options;
    this.tools = tools;
  }

  /**
   * Waits for nodes, and configures each one that is in maintenance mode, once.
   * @param awaited returns the nodes that aren't ready yet
   * @param group all of the nodes, for the progress: `3 control planes`. @default not shown
   * @returns what each node lacks after the timeout, or after an installation has failed; empty if all are ready
   */
  async wait(goal: string, awaited: () => Promise<Awaited[]>, group?: string): Promise<string[]> {
    const followAll = async (): Promise<Unmet[]> =>
      (await Promise.all((await awaited()).map((each) => this.follow(each)))).flat();
    const poll = reporting(goal, this.options.progress, followAll, group);
    let missing: string[] = [];
    const end = new AbortController();
    this.waiting = end.signal;
    await waitUntil(async () => {
      missing = await poll();
      return this.hasFailed ? [] : missing;
    }, this.options.healthTimeoutSeconds).finally(() => end.abort());
    return missing;
  }

  /** Configures a node if it is in maintenance mode, and returns what it lacks. */
  async follow({ node, reason }: Awaited): Promise<Unmet[]> {
    const attempt = this.attempts.get(node.name) ?? {};
    const found = await findMachine(node, this.tools);
    // Once a machine has answered, never reset its VM: its silence during the installation is not a hung first boot.
    if (found) this.options.firstBoots?.exempt(node.name);
    if (found?.status.stage === "maintenance") return [`${node.name}: ${await this.configure(node, found)}`];
    const isInstalling = found?.status.stage === "installing";
    const isAwaited = isInstalling || (!found && this.attempts.has(node.name));
    if (reason === undefined && !isAwaited) return [];
    if (isInstalling && attempt.configuredIn !== undefined) this.recordLog(node);
    const causes = found ? await diagnoseNode(node, this.tools.talosctl, { status: found.status }) : [];
    const obstacles = causes.filter(isFault).map(describeCause);
    if (isInstalling) this.attempts.set(node.name, obstacles.length > 0 ? { ...attempt, obstacles } : attempt);
    const state = isInstalling
      ? "it is installing Talos"
      : ((found || isVerbose()) && reason) || "it does not answer yet";
    if (causes.length > 0 && !this.waitingSinceMs.has(node.name)) this.waitingSinceMs.set(node.name, Date.now());
    const isSlow = causes.length > 0 && Date.now() - (this.waitingSinceMs.get(node.name) ?? 0) >= startMs;
    const stage = found?.status.stage ?? "starting";
    const phase = stage === "running" ? "joining the cluster" : stage;
    // The reasons of a health check already name the node.
    const named = (text: string): string => (text.startsWith(`${node.name} `) ? text : `${node.name}: ${text}`);
    return [
      {
        text: named([describeUnmet(state), ...causes.map(describeCause)].join(", and ")),
        summary: named([summarize(state), ...causes.map(summarizeCause)].join(", and ")),
        node: node.name,
        phase: obstacles.length > 0 || isSlow ? undefined : phase,
      },
    ];
  }

  /**
   * Streams a node's kernel log. After a failed installation, Talos stops its API and reboots, so a poll would miss the
   * error.
   */
  private recordLog(node: GateNode): void {
    const { logs, waiting: signal } = this;
    if (!signal || logs.has(node.name)) return;
    logs.set(node.name, "");
    const onOutput = (text: string): void => void logs.set(node.name, logs.get(node.name) + text);
    const options = { signal, onOutput, timeoutSeconds: this.options.healthTimeoutSeconds };
    void optionalDetail(this.tools.talosctl.tryCall(node, ["dmesg", "--follow"], options));
  }

  private async configure(node: GateNode, { at, status }: Machine): Promise<string> {
    const { configuredIn, obstacles } = this.attempts.get(node.name) ?? {};
    if (configuredIn === status.bootedAt) return "it has got its configuration, but is still in maintenance mode";
    if (configuredIn !== undefined) {
      this.hasFailed = true;
      const log = this.logs.get(node.name) ?? "";
      // Only use the log if the installer itself has failed. A failed image pull is better explained by `obstacles`.
      const logged = /failed: exit code/.test(log) ? installerCause(node, log) : undefined;
      const cause =
        (logged ? describeCause(logged) : obstacles?.join(", and ")) ??
        "check its install disk, and read the console of the machine";
      return `its installation has failed, and it is in maintenance mode again: ${cause}`;
    }
    const configuration = await this.options.machineConfiguration(node.name);
    await install(node, at, configuration, this.tools, this.options.beforeInstall);
    this.attempts.set(node.name, { configuredIn: status.bootedAt, obstacles });
    this.options.log(`${node.name} is in maintenance mode: it gets its configuration again, and installs Talos`);
    return "it has got its configuration";
  }
}

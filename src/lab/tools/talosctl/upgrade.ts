import { minorNumber } from "../../../config/compatibility.ts";
import { talosHas } from "../../../config/talos-versions.ts";
import { parseDuration } from "../../talos/duration.ts";
import { TalosError } from "../../talos/errors.ts";
import { pullImage } from "../../talos/image-store.ts";
import { talosVersionOf } from "../../talos/machines.ts";
import type { TalosLab } from "../../talos/open.ts";
import type { Machine } from "../../talos/state.ts";
import type { World } from "../../world/world.ts";
import { lastOf, type Parsed } from "../flags.ts";
import { notSimulated, ToolFailure, type ToolResult } from "../tool.ts";
import type { Session } from "./client.ts";

/** Virtual time to write the new system. */
export const writeMs = 15_000;

/** `talosctl image pull`, for installers. */
export async function pull(world: World, { api }: TalosLab, [verb, image]: string[], { node, machine }: Session) {
  if (verb !== "pull" || image === undefined) throw notSimulated("talosctl image", "except for pull");
  try {
    const { storedAs } = await pullImage(world, api.part, machine, image);
    return { stdout: "", stderr: `${node}: pulled image ${storedAs}\n`, code: 0 };
  } catch (error) {
    if (!(error instanceof TalosError)) throw error;
    throw new ToolFailure(`error from node ${node}: ${error.message}`);
  }
}

/**
 * `talosctl upgrade`. Nodes before 1.13 check etcd, pull the installer into another store than `image pull`, and always
 * reboot. The exit code is 0 once the node has rebooted and is ready, even if it rolled back to the old system.
 * Source: github.com/siderolabs/talos, v1.13.9: cmd/talosctl/cmd/talos/upgrade.go, internal/pkg/etcd/etcd.go
 * (`ValidateForUpgrade`), internal/app/lifecycle/container.go.
 */
export async function upgrade(
  world: World,
  { api }: TalosLab,
  parsed: Parsed,
  { node, machine }: Session,
): Promise<ToolResult> {
  const image = lastOf(parsed, "image");
  if (image === undefined) throw notSimulated("talosctl upgrade", "without --image");
  const mode = rebootMode(parsed, "reboot-mode");
  const mark = world.state.records.length;
  const { boots } = machine;
  const isLegacy = !talosHas(talosVersionOf(machine), "writesWhileRunning");
  // The error is the last line of the error output, after the progress.
  const output = isLegacy ? ["New upgrade API is not available, falling back to legacy"] : [];
  const failure = (...lines: string[]) => new ToolFailure([...output, ...lines].join("\n"));
  try {
    if (isLegacy) machine.images = undefined;
    const { installation, storedAs } = await pullImage(world, api.part, machine, image);
    if (!isLegacy) output.push(`${node}: pulled image ${storedAs}`);
    if (!isLegacy && storedAs !== image) {
      throw new TalosError("Unknown", `installer image "${image}" not found in containerd store`);
    }
    const refusal = versionProblem(talosVersionOf(machine), installation.talosVersion) ?? machine.installerFault;
    if (refusal && isLegacy) throw new TalosError("Unknown", refusal);
    if (refusal) {
      const ended = "upgrade failed with exit code 1";
      const usage = talosHas(installation.talosVersion, "briefInstallerErrors") ? [] : [`Error: ${refusal}`, "Usage:"];
      const lines = [...usage, refusal, "Exit code: 1", ended].map((line) => `${node}: ${line}`);
      throw failure(...lines, `error during upgrade: node ${node}: ${ended}`);
    }
    const problem = isLegacy && !parsed.switches.force && etcdProblem(api, machine);
    if (problem) throw new TalosError("Unknown", `error validating etcd for upgrade: ${problem}`);
    await world.clock.sleep(writeMs);
    api.machines.write(machine, installation);
  } catch (error) {
    if (!(error instanceof TalosError)) throw error;
    throw failure(`error during upgrade: ${error.message}`);
  }
  if (!isLegacy && parsed.switches["no-reboot"]) {
    return { stdout: "", stderr: `${[...output, `${node}: upgrade completed`].join("\n")}\n`, code: 0 };
  }
  api.machines.reboot(machine, "upgrade", mode);
  if (parsed.switches.wait === false) return { stdout: "", stderr: "", code: 0 };
  const isDone = () => machine.boots > boots && machine.bootFinished && machine.ready;
  const within = parseDuration(lastOf(parsed, "timeout") ?? "30m") ?? 0;
  if (await world.clock.until(isDone, within)) {
    const failures = world.state.records.slice(mark).filter(({ kind }) => kind === "node.fallback");
    const lines = failures.map(
      ({ subject, details }) => `${subject}: error: boot sequence failed: ${details?.reason}\n`,
    );
    return {
      stdout: "",
      stderr: [...lines, `"${node}": error: reboot sequence completed\n`, "post check passed\n"].join(""),
      code: 0,
    };
  }
  throw failure("error during upgrade: context deadline exceeded");
}

/** @throws ToolFailure unless all supported versions of `talosctl` accept the value of the flag */
export function rebootMode(parsed: Parsed, flag: string): string {
  const mode = lastOf(parsed, flag) ?? "default";
  if (mode !== "default" && mode !== "powercycle") throw new ToolFailure(`invalid reboot mode: "${mode}"`);
  return mode;
}

/**
 * An installer accepts nodes from two minor versions before its own to one after it.
 * Source: github.com/siderolabs/talos, v1.13.9: pkg/machinery/compatibility.
 */
function versionProblem(from: string, to: string): string | undefined {
  const steps = minorNumber(to) - minorNumber(from);
  if (steps <= 2 && steps >= -1) return undefined;
  return `host version ${from} is too ${steps > 0 ? "old" : "new"} to upgrade to Talos ${to}`;
}

function etcdProblem({ etcd }: TalosLab["api"], machine: Machine): string | undefined {
  const cluster = etcd.at(machine);
  if (machine.active?.role === "worker") return undefined;
  if (!cluster) return "failed to create etcd client";
  if (cluster.members.length === 2) {
    return "etcd member count(2) is insufficient to maintain quorum if upgrade commences";
  }
  const silent = cluster.members.find((member) => member.isLearner || !etcd.runs(member));
  return silent && `etcd member ${silent.id} is not healthy; all members must be healthy to perform an upgrade`;
}

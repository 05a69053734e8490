/**
 * Commands of `talosctl` that install another system on a running node.
 * Source: github.com/siderolabs/talos, v1.11.5 and v1.13.9: cmd/talosctl/cmd/talos/{image,upgrade}.go.
 */
import { failure, type NodeAddress, type Talosctl } from "./talosctl.ts";

/** Time for the upgrade of one node, in minutes: `talosctl`'s default. */
const upgradeMinutes = 30;
const limit = { timeoutSeconds: (upgradeMinutes + 1) * 60 };

/**
 * Removes the tag from a reference with a digest.
 * Talos stores a pulled `name:tag@digest` without the tag, and then does not find it under the full reference.
 */
function pullable(installer: string): string {
  return installer.replace(/:[^:/@]+(?=@)/, "");
}

/** Pulls an installer image. Before Talos 1.13, the upgrade pulls it again, because it uses another image store. */
export async function pullInstaller(talosctl: Talosctl, node: NodeAddress, installer: string): Promise<void> {
  await talosctl.call(node, ["image", "pull", "--namespace", "system", pullable(installer)], limit);
}

/**
 * Installs the system for a node's next boot, without rebooting. Needs Talos 1.13 or newer: older nodes would reboot.
 * @returns false if nothing was written, because `talosctl` is older than v1.13.7
 */
export async function writeSystem(talosctl: Talosctl, node: NodeAddress, installer: string): Promise<boolean> {
  const answer = await talosctl.tryCall(node, ["upgrade", "--image", pullable(installer), "--no-reboot"], limit);
  if (answer.code !== 0 && !lacksFlag(answer, "--no-reboot")) throw failure("talosctl upgrade --image", node, answer);
  return answer.code === 0;
}

/**
 * Installs another system and reboots the node through its firmware. The node can come back with the old system
 * although the command succeeds.
 * @returns the last error that the node has reported during the upgrade; empty if there was none
 */
export async function writeAndReboot(talosctl: Talosctl, node: NodeAddress, installer: string): Promise<string> {
  const timeout = ["--timeout", `${upgradeMinutes}m`];
  const args = ["upgrade", "--image", pullable(installer), "--reboot-mode", "powercycle", ...timeout];
  const answer = await upgradeUndrained(talosctl, node, args);
  // Ignore "sequence completed", which talosctl prints as an error although it is the normal end.
  const errors = answer.stderr
    .split("\n")
    .filter((line) => /\berror\b/i.test(line) && !/sequence completed$/.test(line));
  return errors.at(-1)?.trim() ?? "";
}

/**
 * Like {@link writeAndReboot}, for a node without a working cluster. It does not wait for the reboot, and skips the
 * etcd health check that Talos before 1.13 runs.
 */
export async function writeUnchecked(talosctl: Talosctl, node: NodeAddress, installer: string): Promise<void> {
  const flags = ["--reboot-mode", "powercycle", "--force", "--wait=false"];
  await upgradeUndrained(talosctl, node, ["upgrade", "--image", pullable(installer), ...flags]);
}

/** Upgrades without talosctl's own drain (since 1.13), which would afterwards also undo a user's cordon. */
async function upgradeUndrained(talosctl: Talosctl, node: NodeAddress, args: string[]): Promise<{ stderr: string }> {
  let answer = await talosctl.tryCall(node, [...args, "--drain=false"], limit);
  if (lacksFlag(answer, "--drain")) answer = await talosctl.tryCall(node, args, limit);
  if (answer.code !== 0) throw failure("talosctl upgrade --image", node, answer);
  return answer;
}

/** Returns whether `talosctl` is too old for a flag. One from the PATH can be older than the cluster's Talos. */
export function lacksFlag({ code, stderr }: { code: number; stderr: string }, flag: string): boolean {
  return code !== 0 && stderr.includes(`unknown flag: ${flag}`);
}

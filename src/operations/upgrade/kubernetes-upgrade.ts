/**
 * Upgrades Kubernetes on all nodes with `talosctl upgrade-k8s`, which continues where an earlier call has stopped.
 * Source: github.com/siderolabs/talos, v1.13.9: cmd/talosctl/cmd/talos/upgrade-k8s.go, pkg/cluster/kubernetes/.
 */

import pRetry from "p-retry";
import { messageOf } from "../../model/message.ts";
import { type RunOptions, reasonOf, ToolError, ToolTimeout } from "../../util/run-tool.ts";
import { isConnectionError } from "../../util/tool-errors.ts";
import { pause } from "../../util/wait.ts";
import { lacksFlag } from "../clients/installer.ts";
import type { Progress } from "../clients/progress.ts";
import { failure, type NodeAddress, type Talosctl } from "../clients/talosctl.ts";
import { holderLast, vipHolder } from "../health/vip.ts";

/** Each component of each control plane may take 5 minutes, in which talosctl can be silent. */
const limits = { timeoutSeconds: 2 * 3600, stallSeconds: 330 };
const attempts = 4;
const retrySeconds = 15;

interface KubernetesUpgrade {
  version: string;
  controlPlanes: NodeAddress[];
  endpoint: string;
  log: (message: string) => void;
  progress?: Progress;
}

/**
 * Runs the upgrade with retries, through a control plane node that doesn't hold the VIP. The holder of an IPv6 VIP uses
 * it as the source address of its connections to other nodes, which hang when a kubelet restart moves the VIP.
 * @throws ToolError if a step fails, or the connection fails repeatedly
 */
export async function upgradeKubernetes(talosctl: Talosctl, upgrade: KubernetesUpgrade): Promise<void> {
  const { version, controlPlanes, endpoint, log, progress } = upgrade;
  const onOutput = (text: string) => {
    const step = text.match(/^(updating .*| > "[^"]+": (pre-pulling|waiting for|starting) .*)$/gm)?.at(-1);
    if (step) progress?.(`Kubernetes ${version}: ${step.replace(/^ > /, "")}`);
  };
  const upgradeOnce = async (): Promise<void> => {
    const [node] = holderLast(controlPlanes, await vipHolder(controlPlanes, endpoint, talosctl));
    if (!node) return;
    await runOnce(talosctl, node, version, { ...limits, onOutput });
    progress?.done?.(`Kubernetes ${version}`);
  };
  await pRetry(upgradeOnce, {
    retries: attempts - 1,
    // Wait with `pause` below instead, because p-retry's own delay would bypass the simulated clock of the tests.
    minTimeout: 0,
    async shouldRetry({ error, attemptNumber }) {
      if (!isTransient(error, attemptNumber)) return false;
      log(`repeating the upgrade of Kubernetes: ${messageOf(error)}`);
      await pause(retrySeconds);
      return true;
    },
  });
}

async function runOnce(talosctl: Talosctl, node: NodeAddress, version: string, options: RunOptions): Promise<void> {
  const args = ["upgrade-k8s", "--to", version, "--with-docs=false", "--with-examples=false"];
  // Since 1.13, talosctl deletes what Talos once created and no longer requires, such as a CoreDNS that an add-on now
  // owns.
  const noPrune = "--manifests-no-prune";
  let answer = await talosctl.tryCall(node, [...args, noPrune], options);
  if (lacksFlag(answer, noPrune)) answer = await talosctl.tryCall(node, args, options);
  if (answer.code === 0) return;
  const removed = removedItems(answer.stderr);
  if (removed.length === 0) throw failure("talosctl upgrade-k8s", node, answer);
  // The nodes only get their new settings after the upgrade, so removing a setting needs a separate `up` before it.
  throw new ToolError(
    `Kubernetes ${version} has removed ${removed.join(", ")}, which the cluster still uses; ` +
      "to remove settings, first run `up` without them and with the previous Kubernetes version",
    answer,
  );
}

function isTransient(error: unknown, attempt: number): boolean {
  if (error instanceof ToolTimeout) return true;
  const reason = error instanceof ToolError ? reasonOf(error.stderr) : "";
  // An unhealthy kubelet is only transient in a retry, because the previous attempt can have restarted it.
  return isConnectionError(reason) || (attempt > 1 && reason.endsWith("kubelet is not healthy"));
}

/**
 * Returns flags, feature gates and resource types that `upgrade-k8s` lists in tables because a Kubernetes version has
 * removed them: `kube-apiserver SizeMemoryBackedVolumes`.
 * Source: github.com/siderolabs/go-kubernetes, v0.2.41: kubernetes/upgrade/checks.go (`ComponentRemovedItemsError`).
 */
function removedItems(stderr: string): string[] {
  const start = stderr.search(/^(NODE .*)?REMOVED /m);
  if (start < 0) return [];
  const rows = stderr
    .slice(start)
    .split("\n")
    .filter((line) => line.trim() !== "" && !line.includes("REMOVED "));
  const cells = rows.map((line) => line.trim().split(/ {3,}/));
  return [...new Set(cells.map(([first = "", ...others]) => (others.length > 1 ? others.join(" ") : first)))];
}

/**
 * Stops the VM of a node that is replaced. Pulumi's Proxmox provider cannot do that: it times out and fails just when
 * Proxmox VE cuts the power of a slow guest. The guest is always slow, because Talos spends a minute trying to cordon a
 * node that was already deleted from Kubernetes.
 * Source: github.com/bpg/terraform-provider-proxmox, v0.111.1: proxmoxtf/resource/vm/vm.go (`vmShutdown`);
 * siderolabs/talos, v1.14.1: internal/app/machined/pkg/runtime/v1alpha1/v1alpha1_sequencer_tasks.go
 * (`waitForNodeCordoned`).
 */
import type { ProxmoxApi } from "../../../proxmox/api.ts";
import { shutdownSeconds, VmControl } from "../../../proxmox/vms/vm-control.ts";
import { requireUnlocked } from "../../../proxmox/vms/vm-lock.ts";
import { LiveCluster } from "../../clients/live-cluster.ts";
import type { OperationOptions } from "../../clients/operation.ts";
import type { NodeAddress } from "../../clients/talosctl.ts";
import { describePowerLoss, stopVm } from "../../gate/stop-node.ts";

export async function stopEmptied(
  node: NodeAddress,
  vmId: number,
  api: ProxmoxApi,
  { cluster, log }: Pick<OperationOptions, "cluster" | "log">,
): Promise<void> {
  const vms = new VmControl(api);
  // Check the VM's lock again, because a backup can have begun during the drain.
  await requireUnlocked(api, await vms.locate({ vmId }), `${node.name} was not replaced`, log);
  // Discard the warning that Talos may drain first: a replaced node often does not answer, and has nothing to drain.
  const options = { live: new LiveCluster(cluster), vms, timeoutSeconds: shutdownSeconds, log: () => {} };
  await vms.disableAfterHaError({ vmId });
  if ((await stopVm(node, await vms.locate({ vmId }), options)) === "clean") return;
  log(describePowerLoss([node.name], shutdownSeconds));
}

/**
 * Marks the PVCs of a node before its lost VM is created again, so that no application writes to them first. A VM that
 * exists needs no marks, because `replace` refuses to erase the only copy of a volume.
 */
import { dirname, join } from "node:path";
import type * as pulumi from "@pulumi/pulumi";
import type { ProxmoxApi } from "../../../machines/proxmox/api.ts";
import { proxmoxFailedWith } from "../../../machines/proxmox/errors.ts";
import { addressOf } from "../../../machines/proxmox/vms/vm-volumes.ts";
import type { Deployed } from "../../../model/facts.ts";
import { messageOf } from "../../../model/message.ts";
import { hasStatus } from "../../../model/request-error.ts";
import { describeUnmarked, markErased } from "../../backup/data/mark-erased.ts";
import { erasuresIn, noteErasure } from "../../backup/data/pending-erasures.ts";
import { ClusterTools } from "../../clients/cluster-tools.ts";
import { hookLog, resourceHook } from "../../hooks/hooks.ts";
import { clusterInState } from "../../observed/deployed-nodes.ts";
import { outlivesVm } from "../../observed/storage/erased-claims.ts";
import { observeConfig } from "../../observed/vm-devices.ts";

interface Sources {
  api: ProxmoxApi;
  deployed: Deployed;
  talos: string;
  /** The folder with the cluster's credentials is next to it. */
  snapshotFolder: string;
  isImported: (node: string) => boolean;
  configurationOf: (node: string) => Promise<string>;
}

const answerMs = 120_000;

export function withErasureMarks(
  name: string,
  hooks: pulumi.ResourceHookBinding,
  { api, deployed, talos, snapshotFolder, isImported, configurationOf }: Sources,
): pulumi.ResourceHookBinding {
  const warn = hookLog("warn");
  const warnUnmarked = (node: string, reason: string): void => warn(describeUnmarked(node, reason));
  const leaveToRestore = (node: string, keepsDisks: boolean): void => {
    try {
      noteErasure(erasuresIn(join(dirname(snapshotFolder), name)), node, keepsDisks);
    } catch (error) {
      warnUnmarked(node, messageOf(error));
    }
  };
  const mark = async (node: string, keepsDisks: boolean): Promise<void> => {
    const cluster = clusterInState(deployed, name);
    const nodes = cluster.nodes.filter((each) => each.name !== node);
    if (!nodes.some(({ role }) => role === "controlplane")) return leaveToRestore(node, keepsDisks);
    try {
      const erasure = { keepsDisks, configuration: await configurationOf(node) };
      await new ClusterTools({ ...cluster, talos, nodes }, AbortSignal.timeout(answerMs)).use(async (tools) =>
        markErased(node, erasure, (await tools.kubectl()).kubectl),
      );
    } catch (error) {
      // Kubernetes can need this node to answer again.
      warn(`${describeUnmarked(node, messageOf(error))}; if you restore etcd next, \`restore\` records them`);
      leaveToRestore(node, keepsDisks);
    }
  };
  const created = resourceHook(`${name}-new-disks`, async ({ name: node, newInputs = {} }) => {
    const [before, record] = [deployed.nodes.get(node), deployed.vmRecords?.vms[node]];
    if ((before?.vmId ?? before?.formerVm ?? record) === undefined) return;
    const seen = await observeConfig(api, addressOf(newInputs));
    // A VM that exists is adopted with its disks.
    if (seen.isKnown) return;
    // A token that is limited to its pool has no permission for a missing VM.
    const isMissing = proxmoxFailedWith(seen.reason, "missing-object") || hasStatus(seen.cause, 403);
    if (!isMissing) return warnUnmarked(node, seen.reason);
    await mark(node, isImported(node) || outlivesVm(newInputs, record?.devices));
  });
  return { ...hooks, beforeCreate: [...(hooks.beforeCreate ?? []), created] };
}

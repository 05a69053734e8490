/**
 * Annotates ("marks") the PVCs whose data was lost with a node's VM. This happens before the VM is recreated, so that
 * no application writes to the empty volumes first. A VM that still exists needs no marks, because `replace` refuses to
 * erase the only copy of a volume.
 */
import type * as pulumi from "@pulumi/pulumi";
import type { Deployed } from "../../../model/facts.ts";
import { messageOf } from "../../../model/message.ts";
import { observe } from "../../../model/observation.ts";
import { hasStatus } from "../../../model/request-error.ts";
import type { ProxmoxApi } from "../../../proxmox/api.ts";
import { proxmoxFailedWith } from "../../../proxmox/errors.ts";
import { addressOf } from "../../../proxmox/vms/vm-volumes.ts";
import { LiveCluster } from "../../clients/live-cluster.ts";
import { hookLog, resourceHook } from "../../hooks/hooks.ts";
import { clusterInState } from "../../observed/deployed-nodes.ts";
import { type Erasure, erasureOf, outlivesVm } from "../../observed/storage/erased-claims.ts";
import { observeConfig } from "../../observed/vm-devices.ts";
import { beforeErasure, describeUnmarked } from "../erased-disks.ts";

interface Sources {
  api: ProxmoxApi;
  deployed: Deployed;
  talos: string;
  /** Folder for the local notes about erased disks. */
  erasureFolder: string;
  isImported: (node: string) => boolean;
  configurationOf: (node: string) => Promise<string>;
}

const answerSeconds = 120;

export function withErasureMarks(
  name: string,
  hooks: pulumi.ResourceHookBinding,
  { api, deployed, talos, erasureFolder, isImported, configurationOf }: Sources,
): pulumi.ResourceHookBinding {
  const warn = hookLog("warn");
  const warnUnmarked = (node: string, reason: string): void => warn(describeUnmarked(node, reason));
  const mark = async (node: string, keepsDisks: Erasure["keepsDisks"]): Promise<void> => {
    // With a saved Pulumi plan, the configuration is not known yet. It is then unknown whether the folders in
    // `/var/mnt` are lost, because they can be network shares.
    const configuration = await observe(() => configurationOf(node));
    const erasure = configuration.isKnown ? erasureOf(keepsDisks, configuration.value) : erasureOf("unknown", "");
    const cluster = clusterInState(deployed, name);
    const nodes = cluster.nodes.filter((each) => each.name !== node);
    if (!nodes.some(({ role }) => role === "controlplane"))
      return beforeErasure(erasureFolder, node, erasure, undefined);
    const live = new LiveCluster({ ...cluster, talos, nodes }, { seconds: answerSeconds });
    // A failure only causes a warning, because the Kubernetes API may be down until this node is back.
    await beforeErasure(erasureFolder, node, erasure, { live, warn });
  };
  const created = resourceHook(`${name}-new-disks`, async ({ name: node, newInputs = {} }) => {
    const [before, record] = [deployed.nodes.get(node), deployed.vmRecords?.vms[node]];
    if ((before?.vmId ?? before?.formerVm ?? record) === undefined) return;
    const seen = await observeConfig(api, addressOf(newInputs));
    // Nothing is lost if the VM exists, because it is adopted with its disks.
    if (seen.isKnown) return;
    // 403 also means that the VM is missing: a token that is limited to its pool has no permission for a missing VM.
    const isMissing = proxmoxFailedWith(seen.reason, "missing-object") || hasStatus(seen.cause, 403);
    if (!isMissing) return warnUnmarked(node, seen.reason);
    const keepsDisks = (isImported(node) || outlivesVm(newInputs, record?.devices)) && "unknown";
    await mark(node, keepsDisks).catch((error: unknown) => warnUnmarked(node, messageOf(error)));
  });
  return { ...hooks, beforeCreate: [...(hooks.beforeCreate ?? []), created] };
}

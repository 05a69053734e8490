/**
 * Restores etcd of a downstream cluster together with Cluster API. The provider bootstraps etcd only once, so a new control
 * plane waits for the snapshot. The health check deletes a worker at once if etcd lacks its node.
 * Source: github.com/siderolabs/cluster-api-control-plane-provider-talos, v0.5.13:
 * controllers/taloscontrolplane_controller.go (`status.bootstrapped`); github.com/kubernetes-sigs/cluster-api, v1.12.10:
 * internal/controllers/machinehealthcheck/machinehealthcheck_targets.go (`nodeMissing`).
 */
import { existsSync } from "node:fs";
import { orrery } from "../../../config/command-name.ts";
import { hintedStack } from "../../../config/hint-context.ts";
import { messageOf } from "../../../model/message.ts";
import { observe } from "../../../model/observation.ts";
import type { RunningCluster } from "../../../operations/clients/cluster-description.ts";
import { controlPlanesOf } from "../../../operations/clients/cluster-nodes.ts";
import { LiveCluster } from "../../../operations/clients/live-cluster.ts";
import { reporting } from "../../../operations/clients/progress.ts";
import { ofNodes, withCauses } from "../../../operations/health/wait-causes.ts";
import type { Management } from "../../../operations/managed/downstream-cluster.ts";
import { readDownstreamCluster, readPlanes } from "../../../operations/managed/downstream-cluster.ts";
import { machinesOf } from "../../../operations/managed/machines.ts";
import type { Client } from "../../../proxmox/group-access.ts";
import { requireWithin } from "../../../util/wait.ts";
import { Restore, type RestoreOptions } from "../../backups/operations/restore/restore.ts";
import { withQuorum } from "../../backups/operations/take.ts";
import { release } from "./control-planes.ts";
import { forgetOthers } from "./forget-machines.ts";
import { readClusters, readPause, setPause, whilePaused } from "./pause.ts";
import { isOnProxmox } from "./resumption.ts";
import { isControlPlane, matchVms } from "./vm-match.ts";

interface DownstreamRestoreOptions extends RestoreOptions {
  management: Management;
  proxmox: () => Promise<Client>;
  /** Is called before a control plane is replaced. @throws Error if the snapshot cannot be used */
  checkSnapshot: () => Promise<void>;
}

/** Runs {@link Restore} while Cluster API is paused, after it has replaced control planes whose VMs are lost. */
export async function restoreDownstream(options: DownstreamRestoreOptions): Promise<string | undefined> {
  const { management, record } = options;
  const { name } = options.cluster;
  const { talosctl } = await new LiveCluster(options.cluster).connect();
  const hasQuorum = (await withQuorum(controlPlanesOf(options.cluster.nodes), talosctl)).length > 0;
  // An earlier run can have restored etcd, and then have stopped before the nodes had returned.
  let isRestored = hasQuorum && (await readPause(management.kubectl, name)) === "restored";
  const cluster = hasQuorum ? options.cluster : await withControlPlanes(options);
  const work = async (): Promise<string | undefined> => {
    const isFinished = isRestored && !existsSync(record) && !options.discardsCorrupt;
    const continued = isFinished ? "an earlier run" : await new Restore({ ...options, cluster }).run();
    isRestored = true;
    if ((await readPause(management.kubectl, name)) === "restore") await setPause(management.kubectl, name, "restored");
    await matchNodes(cluster, options);
    return continued;
  };
  return whilePaused(
    management.kubectl,
    name,
    isRestored ? "restored" : "restore",
    work,
    options.log,
    () => isRestored || existsSync(record),
  );
}

/** Returns the cluster once it has all its control planes. Without a quorum, Cluster API deletes no machine meanwhile. */
async function withControlPlanes(options: DownstreamRestoreOptions): Promise<RunningCluster> {
  const { management, healthTimeoutSeconds, log } = options;
  const { kubectl } = management;
  let { cluster } = options;
  const { name } = cluster;
  await forgetLost(options);
  const wanted = (await readPlanes(kubectl, name))?.spec?.replicas ?? 1;
  const missing = async (): Promise<string[]> => {
    cluster = await readDownstreamCluster(management, name);
    const count = controlPlanesOf(cluster.nodes).length;
    return count >= wanted ? [] : [`Cluster API has created ${count} of ${wanted} control plane nodes of ${name}`];
  };
  if ((await missing()).length === 0) return cluster;
  if ((await readPause(kubectl, name)) === "other") {
    throw new Error(
      `${name} needs new control plane nodes, but is paused; run \`${orrery(`resume ${hintedStack(name)}`)}\` first`,
    );
  }
  await setPause(kubectl, name, undefined);
  // The control planes can have been lost during their replacement.
  await release(kubectl, name);
  await requireWithin(healthTimeoutSeconds, reporting("waiting for new control plane nodes", log, missing));
  return cluster;
}

async function forgetLost({
  management: { kubectl },
  cluster,
  proxmox,
  checkSnapshot,
  log,
}: DownstreamRestoreOptions): Promise<void> {
  const { name } = cluster;
  if (!isOnProxmox((await readClusters(kubectl)).get(name))) return;
  const seen = await observe(async () => matchVms(kubectl, name, await proxmox()));
  if (!seen.isKnown) return log(`warning: cannot check whether control plane nodes are lost: ${seen.reason}`);
  const { matched, stale, unknown } = seen.value;
  // A machine without an address is still being created.
  const lost = stale.filter(
    (machine) =>
      isControlPlane(machine) &&
      machine.status?.addresses?.length &&
      !unknown.some((vm) => vm.name === machine.spec.infrastructureRef?.name),
  );
  if (lost.length === 0) return;
  await checkSnapshot();
  log(`replacing ${lost.map(({ metadata }) => metadata.name).join(", ")}, because no such VM exists`);
  const kept = [...matched, ...stale.filter((machine) => !lost.includes(machine))];
  await whilePaused(
    kubectl,
    name,
    "restore",
    () => forgetOthers(kubectl, name, kept),
    log,
    () => true,
  );
}

/** Deletes the nodes that only the snapshot had, and waits for those that are newer than it. */
async function matchNodes(
  cluster: RunningCluster,
  { management, snapshot, healthTimeoutSeconds, log }: DownstreamRestoreOptions,
): Promise<void> {
  // In the pause, Cluster API does not report the node of a new machine, which has one of these names.
  const namesOfMachines = (await machinesOf(management.kubectl, cluster.name)).map(({ name, hostName, node }) => [
    name,
    hostName,
    node,
  ]);
  const isSame = (one: string, other: string): boolean =>
    namesOfMachines.some((names) => names.includes(one) && names.includes(other));
  const wait = async (): Promise<void> => {
    const { talosctl, kubectl, kubernetes } = await new LiveCluster(cluster).connect();
    const answers = await Promise.all(cluster.nodes.map((node) => observe(() => talosctl.machineStatus(node))));
    const running = cluster.nodes.filter((_, index) => answers[index]?.isKnown);
    const check = async (): Promise<string[]> => {
      const nodes = await kubernetes.nodes();
      for (const { name } of nodes) {
        if (!cluster.nodes.some((node) => isSame(node.name, name)))
          await kubectl("delete", "node", name, "--ignore-not-found");
      }
      // An empty cluster only gets its network from Sveltos, after the pause.
      const isBack = (name: string): boolean =>
        nodes.some((node) => isSame(node.name, name) && (node.ready || !snapshot));
      return running.flatMap(({ name }) => (isBack(name) ? [] : `${name} is not ready`));
    };
    await requireWithin(
      healthTimeoutSeconds,
      reporting("waiting for the nodes", log, withCauses(ofNodes(running, talosctl), check)),
    );
  };
  await wait().catch((error: unknown) => {
    throw new Error(
      `etcd of ${cluster.name} is restored, but Cluster API stays paused: ${messageOf(error)}; run this command again, or ` +
        `\`${orrery(`resume ${hintedStack(cluster.name)}`)}\`, after which it replaces such workers`,
    );
  });
}

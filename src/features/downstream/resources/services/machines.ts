/**
 * A loop in the management cluster that does for each machine what its provider leaves undone, and keeps a machine with
 * the only copy of a volume if another tool deletes it. It changes no machine configuration, so it replaces no machine.
 * Source: github.com/kubernetes-sigs/cluster-api, v1.12.10: internal/controllers/machine/machine_controller.go (ignores
 * hooks before the drain if the whole cluster is deleted), internal/controllers/machinehealthcheck (`shouldSkipRemediation`);
 * github.com/rancher-sandbox/cluster-api-provider-harvester, v0.10.1: util/cloudinit.go (Talos ignores the
 * cloud-config and waits in maintenance mode), internal/controller/harvestermachine_controller.go (sets the provider ID
 * only on a node with the name of the HarvesterMachine, which control planes do not have);
 * github.com/ionos-cloud/cluster-api-provider-proxmox, v0.9.0: api/v1alpha2/proxmoxmachine_types.go (`proxmoxNode`);
 * github.com/sergelogvinov/proxmox-csi-plugin, v0.19.1: pkg/csi/node.go (refuses nodes without region and zone).
 * Proxmox's cloud controller manager could label the nodes too, but it needs other node names, which would replace the
 * machines.
 */

import { shellScript } from "../../../../addons/shell-script.ts";
import type { DefaultsFacts } from "../../../../model/defaults/defaults.ts";
import { imageOf } from "../../../../model/defaults/images.ts";
import type { KubernetesObject } from "../../../../model/facts.ts";
import { lastCopyHook, machineEntry } from "../../../../operations/managed/machines.ts";
import { remoteDrivers } from "../../../../operations/observed/storage/volume-copies.ts";
import type { LossSettings } from "../../operations/machine-loss.ts";
import { deployment, environment, grant, podSpec, serviceAccount } from "./objects.ts";

export const lastCopyScript: string = shellScript(new URL("last-copy.sh", import.meta.url));
const script = lastCopyScript + shellScript(new URL("machines.sh", import.meta.url));

/** Further work of the loop. */
export interface MachineTask {
  /** Function of the script. */
  name: "configure" | "label";
  variables: Record<string, string>;
  rules: object[];
}

/** Applies the configuration to each machine on Harvester, and gives its node the provider ID. */
export function machineConfigurator(talos: string): MachineTask {
  const container = {
    name: "talosctl",
    image: `ghcr.io/siderolabs/talosctl:${talos}`,
    args: ["apply-config", "--insecure", "--nodes=@address@", "--file=/machine/value"],
    volumeMounts: [{ name: "machine", mountPath: "/machine", readOnly: true }],
  };
  const volumes = [{ name: "machine", secret: { secretName: "@secret@" } }];
  const spec = podSpec(container, { automountServiceAccountToken: false, restartPolicy: "OnFailure", volumes });
  const owner = { apiVersion: "cluster.x-k8s.io/v1beta2", kind: "Machine", name: "@machine@", uid: "@uid@" };
  const job = {
    apiVersion: "batch/v1",
    kind: "Job",
    metadata: { name: "configure-@uid@", ownerReferences: [owner] },
    // Attempts fail until the machine has started. The loop creates a deleted job again while the machine has no node.
    spec: { backoffLimit: 4, ttlSecondsAfterFinished: 60, template: { spec } },
  };
  const jobs = { apiGroups: ["batch"], resources: ["jobs"], verbs: ["get", "create"] };
  return { name: "configure", variables: { JOB: JSON.stringify(job) }, rules: [canRead("harvestermachines"), jobs] };
}

/**
 * Labels each node with its host on Proxmox VE, and annotates it with its VM ID. Without the ID, Proxmox CSI reads all VMs,
 * and fails at the first one on a host that is down.
 * Source: github.com/sergelogvinov/proxmox-csi-plugin, v0.19.1: pkg/csi/helper.go (`ProxmoxVMIDbyNode`),
 * pkg/proxmoxpool/pool.go (`FindVMByUUID`).
 */
export function machineLabeler(region: string): MachineTask {
  return { name: "label", variables: { REGION: region }, rules: [canRead("proxmoxmachines")] };
}

function canRead(resource: string): object {
  return { apiGroups: ["infrastructure.cluster.x-k8s.io"], resources: [resource], verbs: ["get"] };
}

/**
 * @param hasSveltos whether the loop also frees a cluster that moves from its own profiles to shared ones.
 * Source: github.com/projectsveltos/addon-controller, v1.14.0: controllers/clustersummary_controller.go
 * (`areDependentsRemoved`), controllers/handlers_helm.go (`allMatchingProfilesProcessed`).
 * @param hasAutoscaler whether the loop also marks the nodes that the autoscaler must keep.
 * Source: github.com/kubernetes/autoscaler (`HasNoScaleDownAnnotation`).
 */
export function machineLoop(
  management: DefaultsFacts,
  namespace: string,
  { allowDataLoss = [], trustedVolumeDrivers = [] }: LossSettings,
  task?: MachineTask,
  hasSveltos = false,
  hasAutoscaler = false,
): KubernetesObject[] {
  const prefix = machineEntry(namespace, "");
  const allowed = allowDataLoss.filter((entry) => entry.startsWith(prefix)).map((entry) => entry.slice(prefix.length));
  const variables = {
    HOOK: lastCopyHook,
    REMOTE: remoteDrivers.join(" "),
    ...(allowed.length > 0 && { ALLOWED: allowed.join(" ") }),
    ...(trustedVolumeDrivers.length > 0 && { TRUSTED: trustedVolumeDrivers.join(" ") }),
    ...(hasSveltos && { SVELTOS: "yes" }),
    ...task?.variables,
  };
  const name = `${namespace}-machines`;
  const container = {
    name: "machines",
    image: imageOf("kubectl", management),
    command: [
      "sh",
      "-c",
      script,
      "machines",
      "hold",
      "spare",
      ...(hasAutoscaler ? ["protect"] : []),
      ...(task ? [task.name] : []),
    ],
    env: environment({ HOME: "/tmp", CLUSTER_KUBECONFIG: "/cluster/value", ...variables }),
    volumeMounts: [{ name: "cluster", mountPath: "/cluster", readOnly: true }],
  };
  // The first machine can need its configuration before the cluster has a kubeconfig.
  const volumes = [{ name: "cluster", secret: { secretName: `${namespace}-kubeconfig`, optional: true } }];
  const machines = { apiGroups: ["cluster.x-k8s.io"], resources: ["machines"], verbs: ["get", "list", "patch"] };
  const summaries = { ...machines, apiGroups: ["config.projectsveltos.io"], resources: ["clustersummaries"] };
  return [
    serviceAccount(name, namespace),
    ...grant({ name, namespace }, { name, namespace }, [
      machines,
      ...(task?.rules ?? []),
      ...(hasSveltos ? [summaries] : []),
    ]),
    deployment(name, namespace, podSpec(container, { serviceAccountName: name, volumes })),
  ];
}

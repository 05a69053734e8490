/**
 * Patches for machines that Cluster API creates. Its providers set addresses, names and ranges.
 * Source: github.com/siderolabs/talos-cloud-controller-manager, v1.12.0: docs/install.md.
 */

import { talosHas } from "../../../config/talos-versions.ts";
import { sorted } from "../../../model/downstream-names.ts";
import type { NodePlan } from "../../../model/facts.ts";
import { defaultPool, type MachineGroup, poolsOf } from "../../../model/machine-groups.ts";
import { commonPatches } from "../../../talos/config/common.ts";
import { oidcArguments } from "../../../talos/config/control-plane.ts";
import { nodeMetadataPatch } from "../../../talos/config/kubelet.ts";
import { withFamilyMask } from "../../../talos/config/node-masks.ts";
import { leastMerged, requiredPatches } from "../../../talos/config/patches/patches.ts";
import { type PlacedPatch, type Plain, placedPatches } from "../../../talos/config/patches/stack-patches.ts";
import { installPatch } from "../../../talos/config/system.ts";
import type { MachinePatch, Patch } from "../../../talos/config/types.ts";
import type { ClusterApiMachines } from "../infrastructure/infrastructure.ts";
import { downstreamTimeoutPatches } from "./boot-timeouts.ts";
import type { DownstreamCluster } from "./downstream-cluster.ts";
import { mostMachines } from "./machine-groups.ts";
import { keptPatchTexts } from "./unquoted-patches.compat.ts";

const cloudControllerManager =
  "https://raw.githubusercontent.com/siderolabs/talos-cloud-controller-manager/v1.12.0/docs/deploy/cloud-controller-manager.yml";

const renewalAnnotation = "orrery/renewal";

export function clusterApiPatches(
  cluster: DownstreamCluster,
  group: MachineGroup,
  machines: ClusterApiMachines,
): string[] {
  const { role } = group;
  const { base, optional } = commonPatches({
    ...cluster,
    resolver: { nameservers: cluster.dnsServers },
    // Talos' cloud controller manager approves serving certificates. Otherwise, the add-on that approves them sets this
    // flag: without an approved certificate, a kubelet cannot show logs.
    kubelet: machines.selfManaged ? { extraArgs: { "rotate-server-certificates": "true" } } : {},
  });
  const external = machines.selfManaged ? [{ cluster: { externalCloudProvider: { enabled: true } } }] : [];
  return [
    ...keptPatchTexts(
      [
        joined([installPatch(machines, cluster.installer), ...base, ...external]),
        ...(role === "controlplane" ? controlPlanePatches(cluster, machines) : []),
        ...(role === "controlplane" && cluster.oidc
          ? [{ cluster: { apiServer: { extraArgs: oidcArguments(cluster.oidc) } } }]
          : []),
        ...optional,
      ],
      cluster,
    ),
    ...specificPatches(cluster, group),
  ];
}

/** Returns patches that only some clusters have: for a renewal, for the boot timeout, for add-ons, and from the stack file. */
export function specificPatches(cluster: DownstreamCluster, group: MachineGroup): string[] {
  const { role, settings } = group;
  const { config, requirements } = cluster;
  const { renewal } = config;
  const patches = [...config.patches, ...(settings.patches ?? [])];
  // A changed configuration makes Cluster API replace the machine.
  const renewed: Patch[] =
    renewal === undefined ? [] : [{ machine: { nodeAnnotations: { [renewalAnnotation]: `${renewal}` } } }];
  const own = [
    ...renewed,
    ...downstreamTimeoutPatches(config, group),
    ...groupPatches(group),
    ...requiredPatches(requirements, { role }),
  ].map((patch) => ({
    content: patch as Plain,
  }));
  const merged = mergedDownstreamPatches([...own, ...placedPatches("patches", patches)], cluster, role);
  return keptPatchTexts(
    merged.map(({ content }) => content),
    cluster,
  );
}

/** The default pool has no label with its name, because that would replace the machines of a cluster without pools. */
function groupPatches(group: MachineGroup): Patch[] {
  const { annotations = {}, taints = [], sysctls = {} } = group.settings;
  const isNamed = group.role === "worker" && group.pool !== defaultPool;
  const labels = { ...(isNamed ? { "orrery/pool": group.pool } : {}), ...group.settings.labels };
  const hasAny = (...all: object[]): boolean => all.some((each) => Object.keys(each).length > 0);
  return [
    ...(hasAny(labels, annotations, taints) ? [nodeMetadataPatch(group, labels, annotations)] : []),
    ...(hasAny(sysctls) ? [{ machine: { sysctls: sorted(sysctls) } }] : []),
  ];
}

/** Returns the patches that Talos gets. A flag only changes with the Talos version that needs it, which replaces the machines anyway. */
export function mergedDownstreamPatches(
  patches: readonly PlacedPatch[],
  { release, addresses }: DownstreamCluster,
  role: NodePlan["role"],
): readonly PlacedPatch[] {
  const needsFamilyMask = role === "controlplane" && talosHas(release.talos, "familyMaskFlags");
  const merged = leastMerged(patches);
  return needsFamilyMask ? withFamilyMask(merged, addresses.podSubnets) : merged;
}

/** Joins patches of different sections. Existing machines have them as one text, with the keys in this order. */
function joined(patches: MachinePatch[]): MachinePatch {
  const section = (key: keyof MachinePatch) => Object.assign({}, ...patches.map((patch) => patch[key]));
  return { machine: sorted(section("machine")), cluster: section("cluster") };
}

function controlPlanePatches({ config, addresses }: DownstreamCluster, machines: ClusterApiMachines): MachinePatch[] {
  // Without workers, pods must run on control planes.
  const scheduling = { cluster: { allowSchedulingOnControlPlanes: mostMachines(poolsOf(config).slice(1)) === 0 } };
  if (!machines.selfManaged) return [scheduling];
  return [
    scheduling,
    {
      machine: {
        network: { interfaces: [{ deviceSelector: { physical: true }, vip: { ip: addresses.vip } }] },
        features: {
          kubernetesTalosAPIAccess: {
            enabled: true,
            allowedRoles: ["os:reader"],
            allowedKubernetesNamespaces: ["kube-system"],
          },
        },
      },
      cluster: { externalCloudProvider: { manifests: [cloudControllerManager] } },
    },
  ];
}

import { known } from "../../../model/observation.ts";
import { types } from "../../../model/resource-types.ts";
import { storedCharts } from "../../../program/charts/stored-charts.ts";
import { mentions } from "../../../program/fixes/fixes.ts";
import type { Checks, HazardCheck } from "../../../program/guards/feature-checks.ts";
import { storedObjects } from "../../../program/read/stored-objects.ts";
import { machineHosts } from "../infrastructure/cluster-api-hosts.ts";
import { downstreamTimeoutWarnings } from "../plan/boot-timeouts.ts";
import { downstreamServerWarnings } from "../plan/dns-names.ts";
import { machinePlacement } from "../plan/placement.ts";
import { unstagedWarnings } from "../plan/unstaged-downstream.ts";
import { downstreamVolumeStorages } from "../plan/volume-storages.ts";
import { deployedDownstream } from "../resources/deployed.ts";
import { renameHint } from "../resources/misnamed-control-planes.ts";
import { appsLayoutHazards } from "./apps-layout.ts";
import { disabledAddonWarnings } from "./disabled-addons.ts";
import { downstreamChanges } from "./downstream-deliveries.ts";
import { downstreamDatapathWarnings, downstreamDataWarnings } from "./fixed-settings.ts";
import { imageStorageDecisions } from "./image-storage.ts";
import { newFootprints } from "./new-footprints.ts";

const renameHazards: HazardCheck = async ({ config }, { downstreamAccess }, live) => {
  if (!downstreamAccess?.hasMachineNames || config.downstream?.proxmox?.controlPlaneNames !== "vm") return known([]);
  const machines = await live.misnamedMachines();
  if (!machines.isKnown) return machines;
  const message = `would make Cluster API remove ${machines.value.join(", ")} from etcd too early, because the provider reports other names`;
  const problem = { path: "downstream.proxmox.controlPlaneNames", message, hint: renameHint };
  return known(machines.value.length > 0 ? [{ problem, isNew: true }] : []);
};

const layout = { "whether the applications of a downstream cluster have a kustomization": appsLayoutHazards };

export default {
  templates: ({ downstream }) => downstream?.templates ?? [],
  systems: ({ downstream }) =>
    (downstream?.clusters ?? []).map(({ name, steps }) => [name, deployedDownstream(steps.flat()).get(name)]),
  volumeStorages: (plan) =>
    downstreamVolumeStorages(plan).map((storage) => ({
      storage,
      hosts: plan.config.downstream?.proxmox ? machineHosts(plan.config.downstream, plan.shared).hosts : [],
    })),
  storageDecisions: imageStorageDecisions,
  newFootprints,
  platformChanges: downstreamChanges,
  hazards: { "the names of downstream control plane nodes before they are replaced": renameHazards, ...layout },
  renderedHazards: layout,
  warnings(plan, { deployed }) {
    const { downstream, config, shared } = plan;
    if (!downstream) return downstreamServerWarnings(plan);
    return [
      ...downstreamServerWarnings(plan),
      ...(config.downstream ? machinePlacement(config.downstream, shared, deployed).warnings : []),
      ...unstagedWarnings(plan, deployed.downstream, storedCharts(deployed)),
      ...disabledAddonWarnings(downstream, storedObjects(deployed, types.downstreamClusters).outputs),
      ...downstreamDatapathWarnings(deployed, config, downstream),
      ...downstreamDataWarnings(deployed, downstream),
      ...downstreamTimeoutWarnings({ downstream: downstream.settings }),
      ...(downstream.warnings ?? []),
    ];
  },
  fixes: {
    fileServers: ({ downstream }) =>
      Boolean(downstream?.clusters.some(({ services }) => mentions(services, "CLUSTER_KUBECONFIG"))),
    tenantCredentials: ({ downstream }) => mentions(downstream?.interfaces, "orrery-proxmox-credentials"),
    tenantIds: ({ config, downstream }) =>
      !config.downstream?.tenantLimits && mentions(downstream?.interfaces, '"ValidatingAdmissionPolicy"'),
    tenantVolumes: ({ downstream }) => mentions(downstream?.interfaces, "PlatformService"),
    zitadelOrganizations: ({ downstream }) => mentions(downstream?.interfaces, "close-registration"),
  },
} satisfies Checks;

import { deployedAddon, unprovenSettingWarnings } from "../../addons/plan/fixed-settings.ts";
import { ineffectiveLabels } from "../../addons/plan/label-typos.ts";
import { catalogue } from "../../catalogue/index.ts";
import { newestDefaults, nextDefaults } from "../../config/defaults.ts";
import { describe } from "../../config/problems.ts";
import { defaultsOf } from "../../model/defaults/defaults.ts";
import type { Warning } from "../../model/effects.ts";
import { onlineNodes } from "../../model/offline.ts";
import { evenCountWarnings } from "../../talos/nodes/control-plane-count.ts";
import { ignoredDomainWarnings } from "../../talos/nodes/node-names.ts";
import { advisoryWarnings } from "../charts/advisory-warnings.ts";
import { limitWarnings, untestedWarnings } from "../charts/chart-warnings.ts";
import { plannedCharts } from "../charts/planned-charts.ts";
import type { VersionOf } from "../charts/stored-charts.ts";
import { openbaoSetUpWarnings } from "../guards/addons/openbao-set-up.ts";
import { partialLabelWarnings } from "../guards/addons/partial-labels.ts";
import { fitWarnings } from "../guards/addons/resource-requests.ts";
import { type Found, featureChecks } from "../guards/feature-checks.ts";
import { abandonedRecordWarnings } from "../guards/network/abandoned-records.ts";
import { leavingPolicyWarnings } from "../guards/network/removed-policies.ts";
import { onlyKeptWarnings } from "../guards/nodes/joining-control-planes.ts";
import { postponedWarnings } from "../guards/proxmox/unavailable-hosts.ts";
import { nameServerWarnings } from "../plan/dns/server-addresses.ts";
import { receiverWarnings } from "../plan/guards/addons/alert-receivers.ts";
import { addressChangeWarnings } from "../plan/guards/network/address-changes.ts";
import { datapathWarnings } from "../plan/guards/network/cilium-datapath.ts";
import { networkPluginWarnings } from "../plan/guards/network/cni-change.ts";
import { lostVmWarnings, movedVmWarnings, templateWarnings } from "../plan/guards/proxmox/vm-id-conflicts.ts";
import { schedulingWarnings } from "../plan/guards/settings/immutable-settings.ts";
import { volumeOwnerWarnings } from "../plan/guards/storage/csi-vm-id.ts";
import { kernelDiskWarnings } from "../plan/guards/storage/kernel-disk-names.ts";
import { addonWarnings, releaseWarnings } from "../plan/guards/upgrades/version-changes.ts";
import { networkWarnings } from "../plan/network/warnings.ts";
import type { ClusterPlan } from "../plan/plan.ts";
import { deliveredIn } from "../read/delivered.ts";

/** Returns the warnings that a preview and an `up` show for a cluster. */
export function clusterWarnings(stack: string, plan: ClusterPlan, found: Found): (string | Warning)[] {
  const { facts, addons, config, shared } = plan;
  const { published, guests, deployed, unfinished, heldBecause } = found;
  const online = onlineNodes(facts.nodes);
  return [
    ...(plan.tolerated ?? []).filter(({ onlyWarns }) => onlyWarns).map(describe),
    ...(heldBecause ? [heldBecause] : []),
    ...releaseWarnings(config, shared, published, heldBecause !== undefined),
    ...evenCountWarnings(facts.nodes),
    ...networkWarnings(config, facts.nodes),
    ...ignoredDomainWarnings(config, facts.nodes),
    ...(plan.patchWarnings ?? []),
    ...kernelDiskWarnings(config, facts.nodes, deployed),
    ...onlyKeptWarnings(plan),
    ...(plan.imageWarnings ?? []),
    ...(plan.nameWarnings ?? []),
    ...(plan.folderWarnings ?? []),
    ...(plan.riskWarnings ?? []),
    ...nameServerWarnings(plan),
    ...ineffectiveLabels(config, catalogue()).map(describe),
    ...addonWarnings(addons),
    ...partialLabelWarnings(config),
    ...receiverWarnings(addons, config.provided),
    ...fitWarnings(addons, facts),
    ...addons.flatMap((addon) => unprovenSettingWarnings(addon, deployedAddon(deployed, addon.name))),
    ...leavingPolicyWarnings(addons, deployed),
    ...abandonedRecordWarnings(plan, deliveredIn(deployed)()),
    ...openbaoSetUpWarnings(addons, deployed),
    ...lostVmWarnings(online, guests, deployed, stack).map((text): Warning => ({ text, reason: "lost-vm" })),
    ...movedVmWarnings(online, guests, deployed, stack),
    ...postponedWarnings(online, deployed, stack),
    ...addressChangeWarnings(deployed, facts),
    ...schedulingWarnings(deployed, config, facts.nodes),
    ...networkPluginWarnings(deployed, config),
    ...datapathWarnings(deployed, config, addons),
    ...templateWarnings(
      featureChecks().flatMap((feature) => feature.templates?.(plan) ?? []),
      guests,
      deployed,
    ),
    ...volumeOwnerWarnings(plan, deployed),
    ...unfinished.map(
      ({ name }) => `the VM of ${name} was left by an interrupted \`up\` and contains no data; \`up\` creates it again`,
    ),
    ...featureChecks().flatMap((feature) => feature.warnings?.(plan, found) ?? []),
  ];
}

/**
 * Returns the warnings about a cluster's charts, images and defaults (Orrery's numbered set of default versions).
 * @param isHeld whether the cluster waits for newer versions. Warnings about known vulnerabilities are then omitted,
 * because the newer versions may fix them
 */
export function versionWarnings(plan: ClusterPlan, stored: VersionOf, isHeld = false): string[] {
  const charts = plannedCharts(plan);
  const ofNext = `the defaults ${nextDefaults} change with each update of Orrery; outside the lab, set released ones, such as ${newestDefaults}`;
  return [
    ...(defaultsOf(plan.facts) === nextDefaults ? [ofNext] : []),
    ...untestedWarnings(charts, stored),
    ...limitWarnings(charts),
    ...(isHeld ? [] : advisoryWarnings(plan)),
  ];
}

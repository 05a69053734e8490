/**
 * Combines a cluster's machines and versions into `ClusterFacts`, from which add-ons and Talos configurations are
 * planned.
 */

import { withOverrides } from "../../addons/versions/chart-version.ts";
import { oldestDownstream } from "../../addons/versions/providers.ts";
import { minorOf } from "../../config/compatibility.ts";
import type { ClusterFacts } from "../../model/facts.ts";
import { podsOnControlPlanes } from "../../model/scheduling.ts";
import { formOf } from "../../talos/config/forms/versions.ts";
import { keptIssuer } from "../../talos/config/token-issuer.ts";
import { keptDefaults } from "../charts/kept-defaults.ts";
import { newlyNamedCharts } from "../charts/stored-charts.ts";
import { planDnsDomain } from "./dns-domain.ts";
import type { Draft } from "./draft.ts";
import { addressChangeProblems } from "./guards/network/address-changes.ts";
import { interfaceProblems, replacementProblems } from "./guards/upgrades/version-changes.ts";
import type { Machines } from "./machines.ts";

type Release = ClusterFacts["release"];

export function planFacts(draft: Draft, machines: Machines, release: Release): ClusterFacts {
  const { config, guards, problems } = draft;
  const { deployed } = draft.existing;
  const { nodes } = machines;
  if (deployed) {
    problems.push(
      ...guards.by("versions", replacementProblems(deployed, release, nodes)),
      ...guards.by("versions", interfaceProblems(deployed, config, release, nodes)),
    );
  }
  const { dnsDomain, problems: domainProblems } = planDnsDomain(config, nodes, deployed);
  problems.push(...domainProblems);
  const facts = withOverrides(
    { ...clusterFacts(draft, machines, release, dnsDomain), ...versionFacts(draft, release) },
    config,
  );
  // Skip this check after a changed cluster ID or node number, or with an invalid network. Those also change addresses,
  // and are already reported.
  if (deployed && !machines.changesFixedSettings && machines.addressProblems.length === 0)
    problems.push(...guards.by("addresses", addressChangeProblems(deployed, config, facts)));
  return facts;
}

function clusterFacts(
  draft: Draft,
  { addresses, nodes }: Machines,
  release: Release,
  dnsDomain?: string,
): ClusterFacts {
  const { stack, config, shared, existing } = draft;
  const { domain, purpose, owner, contacts, labels, machine } = config;
  return {
    name: config.name ?? stack,
    ...(shared.siteId ? { siteId: shared.siteId } : {}),
    ...(domain === undefined ? {} : { domain }),
    ...(dnsDomain ? { dnsDomain } : {}),
    ...{ purpose, owner, contacts, labels, releaseName: config.release, release, addresses, nodes },
    hosts: Object.keys(shared.proxmox.hosts),
    ...(podsOnControlPlanes(machine.scheduleOnControlPlanes, nodes) ? { podsOnControlPlanes: true as const } : {}),
    ...(machine.oidc ? { oidcIssuer: machine.oidc.issuerUrl } : {}),
    ...keptIssuer(existing.deployed, addresses.endpoint),
  };
}

/**
 * Returns the versions that the release in `Pulumi.shared.yaml` alone does not decide: the format of the Talos
 * configuration, the charts that wait for a staging cluster, and the defaults (a numbered set of chart and image
 * versions).
 */
function versionFacts({ site, config, shared, existing }: Draft, release: Release): Partial<ClusterFacts> {
  const { deployed, published, isHeld } = existing;
  const form = formOf(release.talos, deployed?.firstTalos ?? config.kept?.format);
  const heldCharts = {
    ...(isHeld && deployed ? newlyNamedCharts(release, site.shared.releases[config.release], deployed) : {}),
    ...existing.heldCharts,
  };
  return {
    ...(minorOf(form) === minorOf(formOf(release.talos)) ? {} : { configurationVersion: form }),
    ...(Object.keys(heldCharts).length > 0 ? { heldCharts } : {}),
    ...(existing.kept ?? keptDefaults(config, deployed, published?.defaults)),
    // A downstream cluster whose release names no defaults has those of this cluster.
    ...(release.defaults ? { defaults: release.defaults } : {}),
    ...oldestDownstream(config, shared),
  };
}

/** Decides whether a chart can run next to an installation with another name or namespace. Pure functions. */

import { type PlannedRelease, releaseId } from "../../../addons/ownership/footprints.ts";
import { catalogue } from "../../../catalogue/index.ts";
import { isOfRelease, originOf } from "../../../operations/observed/origin.ts";
import type { Inventory, LiveObject } from "../../../operations/observed/owner-inventory.ts";

/** Charts of built-in add-ons that serve the whole cluster, although they have no CRDs and no CSI driver. */
const clusterCharts = `argocd-agent-agent argocd-agent-principal coredns ingress-nginx istiod kubelet-csr-approver
  metrics-server nvidia-device-plugin openbao reloader spegel ztunnel`.split(/\s+/);

/** Returns whether the plan alone shows that a cluster can only have one installation. */
function runsOnce({ chart = "", provides }: PlannedRelease): boolean {
  // external-dns runs once for each DNS provider, and Helm leaves its existing CRD unchanged.
  if (chart === "external-dns") return false;
  return (
    clusterCharts.includes(chart) ||
    /(^|-)(operator|cni|csi)(-|$)/.test(chart) ||
    provides.some((each) => each === "cni" || each.startsWith("crd:")) ||
    catalogue().some((each) => each.chart?.name === chart && (each.definitions ?? each.volumeDrivers))
  );
}

/**
 * Returns whether another installation of the chart has objects that the planned one would take over, or compete for.
 * @param other its Helm release; for plain manifests, its workload
 */
export function collides(
  planned: PlannedRelease,
  other: { name: string; namespace?: string },
  { clusterWide, workloads, releases }: Inventory,
): boolean {
  const isOfOther = (object: LiveObject): boolean => {
    const [origin, { name, labels = {} }] = [originOf(object), object.metadata];
    if (origin.release) return isOfRelease(origin, other);
    return [name, origin.application, labels["app.kubernetes.io/instance"]].includes(other.name);
  };
  // Charts that can be installed twice name their objects after the release.
  const getsSameName = ({ metadata }: LiveObject): boolean =>
    other.name === planned.name || !metadata.name.includes(other.name);
  const isKnown = catalogue().some(({ chart, definitions }) => definitions && chart?.name === planned.chart);
  return (
    runsOnce(planned) ||
    (!isKnown && releases.some((each) => releaseId(each) === releaseId(other) && each.hasDefinitions)) ||
    clusterWide.filter(isOfOther).some((each) => !/(Role|Class)$/.test(each.kind) || getsSameName(each)) ||
    workloads.filter(isOfOther).some((each) => each.metadata.namespace === planned.namespace && getsSameName(each))
  );
}

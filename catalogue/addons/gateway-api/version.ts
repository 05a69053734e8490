import { minorNumber } from "../../../config/compatibility.ts";
import { type ClusterFacts, chartVersionFor } from "../../addon.ts";

const byCilium = chartVersionFor("cilium", { "1.18": "1.3.0", "1.19": "1.4.1", "1.20": "1.5.1" });

/** Returns the version of the Gateway API. Cilium 1.19 needs a version of TLSRoute that 1.6 does not serve. */
export function gatewayApiVersion(facts: ClusterFacts): string {
  const { cilium, gatewayApi } = facts.release;
  return gatewayApi && minorNumber(cilium) >= 20 ? gatewayApi : byCilium(facts);
}

export function hasGatewayApi(facts: ClusterFacts, version: string): boolean {
  return minorNumber(gatewayApiVersion(facts)) >= minorNumber(version);
}

export function newestGatewayApiHint({ release, releaseName }: ClusterFacts): string {
  const cilium = minorNumber(release.cilium) < 20 ? "Cilium 1.20 and " : "";
  return `set ${cilium}gatewayApi: 1.6.1 in the release ${releaseName}`;
}

export function gatewayApiWarnings(facts: ClusterFacts): string[] {
  const { cilium, gatewayApi } = facts.release;
  if (minorNumber(cilium) < 20) {
    return gatewayApi ? [`version ${gatewayApi} needs Cilium 1.20, so the cluster gets ${byCilium(facts)}`] : [];
  }
  if (gatewayApi) return [];
  return [`the gateways of Cilium ${cilium} need version 1.6.1; ${newestGatewayApiHint(facts)}`];
}

/** Selects the version of the Gateway API, and checks it against the cluster's Cilium. */
import type { BreakingVersions, ClusterFacts, Platform } from "../../addons/addon.ts";
import { namedVersion } from "../../addons/versions/named-version.ts";
import { plainVersion } from "../../config/addons.ts";
import { cli } from "../../config/command-name.ts";
import { compareVersions, minorNumber, minorOf } from "../../config/compatibility.ts";
import { valueAt } from "../../config/schema-tree.ts";
import { describeSetting } from "../../model/answers.ts";
import { releasedRule, releasedVersions } from "../../model/defaults/defaults.ts";
import { applyRule, type VersionRule, versionsInRule } from "../../model/defaults/version-rule.ts";

export const gatewayApiRule: VersionRule = { cilium: { "1.18": "1.3.0", "1.19": "1.4.1", "1.20": "1.5.1" } };

/** Returns the default version for the cluster's Cilium. */
function byCilium(facts: ClusterFacts): string {
  return applyRule(releasedRule("gateway-api", facts) ?? gatewayApiRule, () => facts.release.cilium);
}

/**
 * From 1.5 on, TLSRoute `v1alpha2` is listed but not served. Cilium before 1.20 only checks that the CRD lists this
 * version, and then tries to watch it.
 * Sources: kubernetes-sigs/gateway-api, v1.5.0: config/crd/standard; cilium/cilium, v1.19.12:
 * operator/pkg/gateway-api/cell.go.
 */
export const unservedTlsRoute: BreakingVersions = {
  versions: ">=1.5",
  effect: "the operator of Cilium before 1.20 crashes",
  hint: "use Cilium 1.20 or Gateway API 1.4.1, or set addons.cilium.settings.gatewayApi to false",
  when: (addons) =>
    addons.some(
      ({ name, chart, values }) =>
        name === "cilium" && minorNumber(chart?.version ?? "") < 20 && valueAt(values, ["gatewayAPI", "enabled"]),
    ),
};

/**
 * Returns the version of the Gateway API. A cluster that asks for 1.6 gets the default version until it has Cilium
 * 1.20. Version 1.5 has no such fallback, because some clusters already run it and cannot downgrade; `unservedTlsRoute`
 * checks those.
 */
export function gatewayApiVersion(facts: ClusterFacts): string {
  const wanted = wantedVersion(facts);
  return minorNumber(facts.release.cilium) >= 20 || compareVersions(wanted, "1.6") < 0 ? wanted : byCilium(facts);
}

function wantedVersion(facts: ClusterFacts): string {
  return plainVersion(namedVersion("gateway-api", facts)?.version ?? byCilium(facts));
}

export function isTestedGatewayApi(version: string): boolean {
  const released = Object.values(releasedVersions).flatMap(({ charts }) => charts["gateway-api"] ?? []);
  return [gatewayApiRule, ...released, "1.6.1"].flatMap(versionsInRule).includes(version);
}

export function hasGatewayApi(facts: ClusterFacts, version: string): boolean {
  return compareVersions(gatewayApiVersion(facts), version) >= 0;
}

export function newestGatewayApiHint({ release, releaseName, charts }: ClusterFacts): string {
  const cilium = minorNumber(release.cilium) < 20 ? "Cilium 1.20 and " : "";
  if (charts?.["gateway-api"]) return `set ${cilium}${describeSetting("addons.gateway-api.chart.version", "1.6.1")}`;
  return `set ${cilium}gatewayApi: 1.6.1 in the release ${releaseName}`;
}

export function gatewayApiWarnings(facts: ClusterFacts, platform?: Platform): string[] {
  const { cilium } = facts.release;
  const [wanted, usual] = [wantedVersion(facts), byCilium(facts)];
  const hasGateways = valueAt(platform?.settings, ["cilium", "gatewayApi"]) === true;
  if (wanted !== gatewayApiVersion(facts)) {
    const needed = hasGateways ? "Cilium 1.20" : "a release with Cilium 1.20, even if no gateway uses it";
    return [`version ${wanted} needs ${needed}, so the cluster gets ${usual}`];
  }
  if (!hasGateways) return [];
  if (minorNumber(cilium) < 20) {
    return hasGatewayApi(facts, usual) ? [] : [`the gateways of Cilium ${cilium} need version ${usual}`];
  }
  if (hasGatewayApi(facts, "1.6.1")) return [];
  return [`the gateways of Cilium ${cilium} need version 1.6.1; ${newestGatewayApiHint(facts)}`];
}

/**
 * Warns about a downgrade that the Gateway API's admission policy can reject.
 * Source: kubernetes-sigs/gateway-api, v1.6.1: config/crd/standard/gateway.networking.k8s.io_vap_safeupgrades.yaml.
 */
export function downgradeWarning(from: string, to: string): string | undefined {
  if (compareVersions(from, "1.5") < 0 || compareVersions(to, minorOf(from)) >= 0) return undefined;
  return `the admission policy of ${from} can reject ${to}, in which routes lose their newer fields; to go back anyway, first run \`${cli("kubectl")} delete validatingadmissionpolicy safe-upgrades.gateway.networking.k8s.io\``;
}

/**
 * Chart and image versions that Orrery 1.3 and earlier deployed by default, and that 1.4 has replaced. A cluster that
 * runs such a version keeps it while it uses the defaults v1.4, the oldest numbered set of default versions.
 */
import { type ImageName, oldestDefaults } from "../../config/defaults.ts";
import { type DefaultsFacts, defaultsOf } from "../../model/defaults/defaults.ts";

const istio = { version: "1.29.6", replacedBy: "1.29.10" };

export const earlierCharts: Readonly<Record<string, { version: string; replacedBy: string }>> = {
  argocd: { version: "10.1.1", replacedBy: "10.4.0" },
  "cert-manager": { version: "v1.21.1", replacedBy: "v1.21.2" },
  "cluster-api": { version: "v1.12.10", replacedBy: "v1.14.2" },
  "istio-base": istio,
  "istio-cni": istio,
  "istio-ztunnel": istio,
  istiod: istio,
  openbao: { version: "0.29.2", replacedBy: "0.29.6" },
  sveltos: { version: "1.13.0", replacedBy: "1.14.0" },
  zitadel: { version: "9.34.0", replacedBy: "9.34.1" },
};

/**
 * Returns the earlier chart version that a cluster keeps instead of the version in its defaults; undefined if it keeps
 * none.
 */
export function keptVersion(chart: string, ofDefaults: string, facts: DefaultsFacts): string | undefined {
  const canKeep = defaultsOf(facts) === oldestDefaults && earlierCharts[chart]?.replacedBy === ofDefaults;
  return canKeep ? facts.earlierVersions?.charts[chart] : undefined;
}

/**
 * The default tag of OpenBAO's image, by chart version. Earlier releases of Orrery deployed the servers with that tag.
 */
export const openbaoOfChart: Readonly<Record<string, string>> = { "0.29.2": "2.6.2", "0.29.6": "2.6.3" };

export const earlierImages = {
  openbao: "2.6.2",
  "postgres-client": "17.6-alpine3.22",
} satisfies Partial<Record<ImageName, string>>;

/** Zitadel's image tag by chart version. The defaults v1.4 name no tag, so Zitadel runs the image of its chart. */
export const zitadelOfChart: Readonly<Record<string, string>> = { "9.34.0": "v4.13.0", "9.34.1": "v4.13.1" };

/**
 * The OpenBAO image tag that the defaults up to v2.0 used with this chart version. A cluster that stays with the chart
 * keeps this tag, even with newer defaults.
 */
export const openbaoPatchOfChart: Readonly<Record<string, string>> = { "0.29.6": "2.6.6" };

/** Lists the chart and image versions that have a known vulnerability, or are no longer supported. */
import { compareVersions } from "../../config/compatibility.ts";
import type { ImageName } from "../../config/defaults.ts";
import { valueAt } from "../../config/schema-tree.ts";
import { inRange } from "../charts/version-range.ts";

export type Advisory = ({ chart: string } | { image: ImageName }) & {
  /** Range of versions of the chart, or of tags of the image: `<4.34`. */
  versions: string;
  /** Completes "zitadel 9.34.1 ...", without a full stop: `no longer gets security fixes`. */
  text: string;
  /** ID of a flaw that exposes or deletes data, or gives access. `up` refuses the version unless `acceptRisks` has it. @default it only warns */
  leak?: string;
  /** The version that the warning recommends. It must not have this fault. */
  fix: string;
  /**
   * Set if the fault is in the chart's default image, so that `image.tag` in the values avoids it. `fix` is then a tag
   * of this image.
   * @default none
   */
  inImage?: ImageName;
  /** Returns whether a chart with these values runs the affected software. @default it always does */
  appliesTo?: (values: object) => boolean;
};

const secondFactor = { text: "can skip the second factor of a login (CVE-2026-85056)", leak: "CVE-2026-85056" };
const instanceOwner = {
  text: "lets the owner of any organization become an owner of the whole instance",
  leak: "zitadel-instance-owner",
};
const plainText = {
  text: "can accept plain text on a port that requires mTLS (ISTIO-SECURITY-2026-009)",
  leak: "ISTIO-SECURITY-2026-009",
};
const istioPolicies = {
  text: "can ignore policies and the requirement of mTLS in ambient mode (ISTIO-SECURITY-2026-010 and 011)",
  leak: "ISTIO-SECURITY-2026-011",
};
const lostWrites = {
  text: "can lose small writes, such as those of a database, while it rebuilds a replica (longhorn/longhorn#14447)",
  leak: "longhorn-loses-writes",
};
const lacksFixes = "lacks security fixes";
const unsupported = "no longer gets security fixes";

/** `chart` is the key in `charts` of a release; for a group such as Istio, that of its first add-on. */
export const advisories: readonly Advisory[] = [
  // Source: github.com/argoproj/argo-cd, v3.5.4 and v3.6.7: GHSA-43vj-mr2c-f2gw, GHSA-32j2-vqvw-hj3m and others. Only
  // the chart of the newest minor version gets these fixes.
  { chart: "argocd", versions: ">=10.2.3 <10.20.13", fix: "10.21.3", text: lacksFixes },
  // Source: github.com/projectcapsule/capsule, v0.16.0 and v0.16.1: commits 7b8bcff5, bb196775, 831226b3 and 20161300.
  {
    chart: "capsule",
    versions: "<0.16.1",
    fix: "0.16.1",
    text: "lacks security fixes, without which tenants can use any storage class (GHSA-j46m-jg7v-mcch)",
  },
  // Sources: security/threats.yaml in Capsule v0.16.1; the security commits of capsule-proxy v0.16.0. Without a feature gate,
  // the flaw only shows the Namespace objects, not what is in them.
  {
    chart: "capsule-proxy",
    versions: "<0.15",
    fix: "0.16.0",
    text: "lets a tenant list the namespaces of other tenants (GHSA-pvhj-cqh2-rpq8)",
  },
  { chart: "capsule-proxy", versions: "0.15", fix: "0.16.0", text: lacksFixes },
  // Source: github.com/cert-manager/cert-manager, v1.21.2.
  { chart: "cert-manager", versions: ">=1.21.0 <1.21.2", fix: "v1.21.2", text: lacksFixes },
  // Source: github.com/envoyproxy/gateway: release-notes/v1.9.1.yaml to v1.9.5.yaml, and v1.10.1.yaml. The add-on itself warns
  // about earlier versions, because leaving them needs a newer Gateway API.
  {
    chart: "envoy-gateway",
    versions: ">=1.9.0 <1.9.5",
    fix: "v1.9.5",
    text: "lacks security fixes for OIDC policies and Envoy",
  },
  { chart: "envoy-gateway", versions: "1.10.0", fix: "v1.10.1", text: lacksFixes },
  // Source: external-secrets.io/latest/introduction/stability-support: only the newest minor version is maintained.
  { chart: "external-secrets", versions: "<2.15", fix: "2.15.0", text: unsupported },
  // Source: fluxcd.io/blog/2026/06/flux-v2.9.0: Flux 2.6 has reached its end of life.
  { chart: "flux", versions: "<2.17", fix: "2.18.3", text: unsupported },
  // Source: istio.io/latest/news: the support for 1.29 ended on 12 October 2026; the bulletins 2026-009 to 2026-011.
  { chart: "istio-base", versions: "<1.30", fix: "1.30.10", text: unsupported },
  { chart: "istio-base", versions: ">=1.30.0 <1.30.8", fix: "1.30.8", ...plainText },
  { chart: "istio-base", versions: ">=1.31.0 <1.31.4", fix: "1.31.4", ...plainText },
  { chart: "istio-base", versions: ">=1.30.0 <1.30.10", fix: "1.30.10", ...istioPolicies },
  { chart: "istio-base", versions: ">=1.31.0 <1.31.6", fix: "1.31.6", ...istioPolicies },
  { chart: "istio-base", versions: ">=1.32.0 <1.32.2", fix: "1.32.2", ...istioPolicies },
  // Source: github.com/prometheus-community/helm-charts, charts/kube-prometheus-stack/UPGRADE.md: from 94.x to 95.x.
  {
    chart: "kube-prometheus-stack",
    versions: "<95",
    fix: "97.3.1",
    text: "gives Grafana's admin password to anyone who can create a ConfigMap (GHSA-w924-56xw-8jfv)",
    leak: "GHSA-w924-56xw-8jfv",
    appliesTo: (values) => valueAt(values, ["grafana", "enabled"]) !== false,
  },
  // Sources: github.com/longhorn/longhorn-engine, commit b4cec88e; the important notes of 1.12.2 and 1.13.1. No release of
  // an earlier minor version has the fix.
  { chart: "longhorn", versions: "<1.12.2", fix: "1.12.2", ...lostWrites },
  { chart: "longhorn", versions: "1.13.0", fix: "1.13.1", ...lostWrites },
  // Source: github.com/openbao/openbao, v2.6.3 to v2.6.6, and v2.7.1 to v2.7.4.
  {
    image: "openbao",
    versions: "<2.7",
    fix: "2.7.4",
    text: "lacks security fixes, but 2.7 needs plugins for LDAP, Kerberos, RADIUS, and seals with PKCS#11 or a cloud's KMS",
  },
  { image: "openbao", versions: ">=2.7.0 <2.7.4", fix: "2.7.4", text: lacksFixes },
  // Source: github.com/openebs/dynamic-localpv-provisioner, v4.6.0: commit 6bbee21. Before 4.2, a claim has no settings.
  {
    chart: "openebs",
    versions: ">=4.2 <4.6",
    fix: "4.6.0",
    text: "lets anyone who can create a PVC choose its folder on the node",
    leak: "openebs-base-path",
  },
  // Source: github.com/PowerDNS/pdns, docs/security-advisories.
  { image: "powerdns", versions: "<5.0.9", fix: "5.0.11", text: lacksFixes },
  // Source: github.com/rook/rook, Documentation/Getting-Started/maintenance-and-support.md: two minor versions are maintained.
  { chart: "rook-ceph", versions: "<1.20", fix: "v1.20.11", text: unsupported },
  // Source: github.com/rook/rook, v1.20.8 and v1.20.10: pull requests 18188, 18335 and 18669.
  { chart: "rook-ceph", versions: ">=1.20.0 <1.20.10", fix: "v1.20.11", text: "can log the keys of object stores" },
  // Source: CVE-2026-54917 and CVE-2026-55874.
  {
    image: "seaweedfs",
    versions: "<4.34",
    fix: "4.55",
    text: "allows the user of one bucket to read the other buckets",
    leak: "CVE-2026-54917",
  },
  // Source: github.com/projectsveltos/addon-controller, v1.13.0: controllers/handlers_helm.go (`shouldInstall`, `handleInstall`).
  {
    chart: "sveltos",
    versions: "<1.14",
    fix: "1.14.0",
    text: "can uninstall a chart whose upgrade has failed, with its volumes",
    leak: "sveltos-uninstalls-charts",
  },
  { image: "zitadel", versions: ">=4.0.0 <4.16.1", fix: "v4.23.2", ...secondFactor },
  // Source: github.com/zitadel/zitadel, v4.20.8: commit a23e238e17; the commits to the login up to v4.23.2.
  { image: "zitadel", versions: ">=4.2.0 <4.20.8", fix: "v4.23.2", ...instanceOwner },
  { image: "zitadel", versions: ">=4.20.8 <4.23.2", fix: "v4.23.2", text: "lacks security fixes for its login" },
  // These charts have Zitadel 4 up to 4.15.3, and up to 4.19.2.
  { chart: "zitadel", versions: "9 - 10.0.4", fix: "v4.23.2", ...secondFactor, inImage: "zitadel" },
  { chart: "zitadel", versions: "9 - 10.5.0", fix: "v4.23.2", ...instanceOwner, inImage: "zitadel" },
];

/** @param known advisories of one chart or image */
export function faultsOf(known: readonly Advisory[], version: string): Advisory[] {
  return known.filter(({ versions }) => inRange(version, versions));
}

/**
 * Returns the first recommended version without a known fault. It follows `fix` repeatedly, because a later advisory
 * can affect the version that an earlier one recommends.
 */
export function fixOf(known: readonly Advisory[], version: string): string {
  const fixes = faultsOf(known, version).map(({ fix }) => fix);
  const newest = fixes.sort(compareVersions).at(-1);
  return newest && compareVersions(newest, version) > 0 ? fixOf(known, newest) : version;
}

/** Configures and checks the add-ons of a cluster whose DNS domain is not cluster.local, which many charts assume. */
import { toEnable } from "../../config/problems.ts";
import { defaultDnsDomain } from "../../model/facts.ts";
import type { Addon, ClusterFacts, Problem, Values } from "../addon.ts";
import { deliveryNamed } from "../delivery/delivery.ts";
import type { Selected } from "./addon-selection.ts";

/** Chart values that set the domain, by add-on. */
const domainValues: Readonly<Record<string, readonly string[]>> = {
  cilium: ["hubble", "peerService", "clusterDomain"],
  "envoy-gateway": ["kubernetesClusterDomain"],
  flux: ["clusterDomain"],
  minio: ["clusterDomain"],
  spegel: ["clusterDomain"],
};

/**
 * Add-ons that work with any domain, because they only call the Kubernetes API, nodes, or servers that their settings
 * name.
 */
const independent = new Set([
  ..."cert-manager cloudflared external-secrets gateway-api ingress-nginx intel-device-plugins".split(" "),
  ..."external-dns-cloudflare external-dns-pihole external-dns-powerdns kubelet-csr-approver login-roles".split(" "),
  ..."metrics-server network-policies nvidia-device-plugin proxmox-csi reloader snapshot-controller".split(" "),
  ..."talos-backup trust-manager".split(" "),
]);

/** Returns the chart values with which an add-on follows the cluster's domain. */
export function dnsDomainValues({ dnsDomain }: ClusterFacts, addon: Addon): Values[] {
  const path = Object.hasOwn(domainValues, addon.name) ? domainValues[addon.name] : undefined;
  if (!dnsDomain || !path) return [];
  return [path.reduceRight<unknown>((inner, key) => ({ [key]: inner }), dnsDomain) as Values];
}

/**
 * Reports add-ons of the catalogue that can use names in cluster.local, unless the add-on coredns serves that domain too.
 * @param catalogue without the user's own add-ons
 */
export function dnsDomainProblems(
  facts: ClusterFacts,
  selected: readonly Selected[],
  catalogue: readonly Addon[],
): Problem[] {
  if (!facts.dnsDomain || selected.some(({ addon }) => addon.name === "coredns")) return [];
  // An add-on that Sveltos delivers cannot be given the domain, because its template also serves clusters with other
  // domains.
  const follows = ({ addon, delivery }: Selected) =>
    independent.has(addon.name) || (!deliveryNamed(delivery).templates && dnsDomainValues(facts, addon).length > 0);
  return selected
    .filter((one) => catalogue.some(({ name }) => name === one.addon.name) && !follows(one))
    .map(({ addon }) => ({
      path: `addons.${addon.name}`,
      message: `can use names in ${defaultDnsDomain}, but the DNS domain of the cluster is ${facts.dnsDomain}`,
      hint: "enable addons.coredns, which serves both domains",
      edits: [toEnable("coredns")],
    }));
}

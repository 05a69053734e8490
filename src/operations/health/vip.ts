/**
 * Finds the control plane node that holds the virtual IP (VIP), so that it changes last. The VIP follows etcd and not
 * the API server, so a change that stops the holder's API server takes the endpoint down. On any other control plane
 * node, such a change is noticed without an outage.
 * Source: github.com/siderolabs/talos, v1.13.9: internal/app/machined/pkg/controllers/network/operator/vip.go.
 */

import { isIP } from "node:net";
import { hostOfEndpoint } from "../../model/endpoint.ts";
import { observe } from "../../model/observation.ts";
import { canonicalAddress } from "../../model/ranges.ts";
import { documentsOf, mainDocumentOf } from "../../talos/config/configuration-diff.ts";
import { listAt, settingAt } from "../../talos/config/patches/stack-patches.ts";
import type { NodeAddress, Talosctl } from "../clients/talosctl.ts";

/**
 * Returns the name of the control plane that has the address of the endpoint, or the VIP behind it; undefined if none
 * is known to have it.
 * @param endpoint such as `https://[fd00:102::10]:6443`
 */
export async function vipHolder(
  controlPlanes: NodeAddress[],
  endpoint: string,
  talosctl: Talosctl,
): Promise<string | undefined> {
  if (controlPlanes.length < 2 || !URL.canParse(endpoint)) return undefined;
  const answers = await Promise.all(controlPlanes.map((node) => observe(() => talosctl.addresses(node))));
  // The result only orders the nodes, so a node that does not answer keeps its place.
  const addresses = answers.map((answer) => (answer.isKnown ? answer.value : []));
  const holderOf = (vips: string[]) =>
    controlPlanes.find((_, index) => vips.some((vip) => addresses[index]?.includes(vip)))?.name;
  const holder = holderOf([hostOfEndpoint(endpoint)]);
  const answering = controlPlanes.findLast((_, index) => addresses[index]?.length);
  if (holder || !answering) return holder;
  const configuration = await observe(() => talosctl.machineConfiguration(answering, { timeoutSeconds: 10 }));
  return configuration.isKnown ? holderOf(vipsIn(configuration.value)) : undefined;
}

/** Returns the VIPs in a machine configuration. */
export function vipsIn(configuration: string): string[] {
  const vips = documentsOf(configuration).flatMap((document) => {
    if (document.kind === "Layer2VIPConfig") return document.name;
    const links = listAt(document, "machine.network.interfaces").flatMap((link) => [link, ...listAt(link, "vlans")]);
    return links.map((link) => settingAt(link, "vip.ip"));
  });
  return vips.map(String).flatMap((vip) => (isIP(vip) ? canonicalAddress(vip) : []));
}

export function endpointHostIn(configuration: string): string | undefined {
  const endpoint = String(settingAt(mainDocumentOf(configuration), "cluster.controlPlane.endpoint"));
  return URL.canParse(endpoint) ? hostOfEndpoint(endpoint) : undefined;
}

export function holderLast<N extends { name: string }>(controlPlanes: N[], holder: string | undefined): N[] {
  return controlPlanes.toSorted((a, b) => Number(a.name === holder) - Number(b.name === holder));
}

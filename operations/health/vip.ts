/**
 * The control plane that holds the VIP changes last. The VIP follows etcd and not the API server, so a change that stops
 * the holder's API server takes the endpoint down. On any other control plane, it is noticed before that.
 * Source: github.com/siderolabs/talos, v1.13.9: internal/app/machined/pkg/controllers/network/operator/vip.go.
 */
import type { NodeAddress, Talosctl } from "../clients/talosctl.ts";

/**
 * Returns the name of the control plane that has the address of the endpoint; undefined if none is known to have it.
 * @param endpoint such as `https://[fd00:102::10]:6443`
 */
export async function vipHolder(
  controlPlanes: NodeAddress[],
  endpoint: string,
  talosctl: Talosctl,
): Promise<string | undefined> {
  if (controlPlanes.length < 2 || !URL.canParse(endpoint)) return undefined;
  const vip = new URL(endpoint).hostname.replace(/^\[|\]$/g, "");
  const addresses = await Promise.all(controlPlanes.map((node) => talosctl.addresses(node).catch((): string[] => [])));
  return controlPlanes.find((_, index) => addresses[index]?.includes(vip))?.name;
}

export function holderLast<N extends { name: string }>(controlPlanes: N[], holder: string | undefined): N[] {
  return controlPlanes.toSorted((a, b) => Number(a.name === holder) - Number(b.name === holder));
}

import { addressRows, rangeNames } from "./addresses.ts";
import { roleOf } from "./clusters.ts";
import type { FleetView, NodeView } from "./fleet-view.ts";
import { idOf } from "./html.ts";

/** ID of the element, title, and description. A title that is a range also matches the addresses or IDs in it. */
type Entry = [id: string, title: string, description: string];

const joined = (...parts: (string | false | undefined)[]) => parts.filter(Boolean).join(" · ");

/** Returns the entries for the page's search box. Of equally good matches, the page shows earlier ones first. */
export function searchIndex(view: FleetView): Entry[] {
  const { clusters, downstream, hosts, others } = view;
  const node = (id: string, cluster: string, each: NodeView): Entry => {
    const place = `${roleOf(each)} of ${cluster}${each.host ? ` on ${each.host}` : ""}`;
    return [id, each.name, joined(place, each.vmId !== undefined && `VM ${each.vmId}`, ...each.addresses)];
  };
  return [
    ...clusters.map(({ name, summary, health }): Entry => {
      return [idOf("cluster", name), name, joined("cluster", summary?.purpose, summary?.owner, health.text)];
    }),
    ...hosts.map(({ name, addresses }): Entry => [idOf("host", name), name, joined("host", ...addresses)]),
    ...clusters.flatMap(({ name, nodes }) => nodes.map((each) => node(idOf("node", name, each.name), name, each))),
    ...downstream.flatMap(({ name, nodes }) => nodes.map((each) => node(idOf("host", each.host ?? ""), name, each))),
    ...others
      .filter(({ host }) => hosts.some(({ name }) => name === host))
      .map(({ name, host, vmId }): Entry => [idOf("host", host), name, joined(`other guest on ${host}`, `VM ${vmId}`)]),
    ...clusters.flatMap(({ name: cluster, summary }) =>
      (summary?.addons ?? []).map(
        ({ name, version }): Entry => [idOf("addon", cluster, name), name, joined(`add-on of ${cluster}`, version)],
      ),
    ),
    ...addressRows(view).flatMap(({ id, name, parent, network, vmIds }): Entry[] => {
      const entries = (what: string, titles: string[]) =>
        titles.map((title): Entry => [id, title, `${what} of ${name}`]);
      return [
        ...(parent ? [[id, name, `downstream cluster of ${parent}`] satisfies Entry] : []),
        ...entries("Kubernetes API", [network.vip]),
        ...entries("gateway", network.gateways),
        ...Object.entries(rangeNames).flatMap(([kind, what]) =>
          entries(what.toLowerCase(), network[kind as keyof typeof rangeNames]),
        ),
        ...entries("VM IDs", parent && vmIds ? [vmIds.join("-")] : []),
      ];
    }),
  ];
}

import type { Network } from "../summary/cluster-details.ts";
import type { FleetView } from "./fleet-view.ts";
import { type Html, html, idOf, lines, table } from "./html.ts";

interface AddressRow {
  id: string;
  name: string;
  /** Management cluster of a downstream cluster. */
  parent?: string;
  network: Network;
  /** Lowest and highest ID. */
  vmIds?: [number, number];
}

export const rangeNames = {
  nodes: "Nodes",
  pods: "Pods",
  services: "Services",
  loadBalancers: "Load balancers",
  loopbacks: "Loopbacks",
} as const;

/** Returns the clusters by ID, each followed by its downstream clusters. */
export function addressRows({ clusters }: FleetView): AddressRow[] {
  return clusters
    .flatMap(({ name, details }) => (details ? [{ name, ...details.planned }] : []))
    .sort((a, b) => a.network.id - b.network.id)
    .flatMap(({ name, network, nodes, downstream }): AddressRow[] => {
      const ids = nodes.flatMap(({ vmId }) => vmId ?? []);
      const vmIds: AddressRow["vmIds"] = ids.length > 0 ? [Math.min(...ids), Math.max(...ids)] : undefined;
      return [
        { id: idOf("network", name), name, network, vmIds },
        ...downstream.map((each) => ({ ...each, id: idOf("network", name, each.name), parent: name })),
      ];
    });
}

export function addressesSection(view: FleetView): Html {
  const all = addressRows(view);
  const kinds = (Object.keys(rangeNames) as (keyof typeof rangeNames)[]).filter((kind) =>
    all.some(({ network }) => network[kind].length > 0),
  );
  const cell = (values: string[]) => html`<td>${lines(values.map((value) => html`<code>${value}</code>`))}`;
  const rows = all.map(({ id, name, parent, network, vmIds }) => {
    const link = [network.vlanId !== undefined && `VLAN ${network.vlanId} on `, network.bridge];
    return html`<tr id="${id}"><th>${name}<small>${parent ? `downstream of ${parent}` : `ID ${network.id}`}</small>
      <td>${link}${vmIds && html`<small>VMs ${[...new Set(vmIds)].join("–")}</small>`}
      ${cell([network.vip])}${cell(network.gateways)}${kinds.map((kind) => cell(network[kind]))}</tr>`;
  });
  const headings = ["Cluster", "Network", "Kubernetes API", "Gateways", ...kinds.map((kind) => rangeNames[kind])];
  return html`<section id="addresses"><h2>Address plan</h2>
    ${rows.length > 0 && html`<div class="card">${table("plan", headings, rows)}</div>`}
  </section>`;
}

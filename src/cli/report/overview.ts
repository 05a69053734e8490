/** The top of the page: totals, and what needs attention. */

import { counted } from "../../model/counted.ts";
import { factsOfState } from "../../operations/health/node-states.ts";
import { expectedNodes, type FleetView, isDeployed, type Note, waitsForRepair } from "./fleet-view.ts";
import { impactsOf } from "./host-failure.ts";
import { badge, type Html, html, idOf, message } from "./html.ts";

/** Number of findings that are shown without a click. */
const shownFindings = 5;

interface OverviewNote extends Note {
  subject: string;
  id: string;
}

export function overviewSection(view: FleetView): Html {
  const { clusters, hosts } = view;
  const deployed = clusters.filter(({ health }) => health.level !== "none");
  const nodes = clusters.flatMap((cluster) => cluster.nodes.filter(isDeployed));
  const changing = clusters.filter(({ details, health }) => health.level === "none" || details?.pending.length);
  const tile = (label: string, good: number, all: number) =>
    html`<li><b>${good}<small> of ${all}</small></b>${badge(all === 0 ? "none" : good === all ? "ok" : "warn", label)}</li>`;
  const known = hosts.filter(({ state }) => state !== "unknown");
  const rows = findingsOf(view).map(
    ({ level, subject, id, text }) =>
      html`<li>${badge(level, html`<a href="#${id}">${subject}</a> ${message(text)}`)}</li>`,
  );
  const shown = rows.length > shownFindings + 1 ? shownFindings : rows.length;
  const more = rows.slice(shown);
  const attention = html`<section id="attention"><h2>Needs attention</h2><div class="card"><ul>${rows.slice(0, shown)}</ul>
    ${more.length > 0 && html`<details><summary>${more.length} more</summary><ul>${more}</ul></details>`}
  </div></section>`;
  return html`<ul class="tiles">
    ${tile("clusters healthy", deployed.filter(({ health }) => health.level === "ok").length, deployed.length)}
    ${tile("nodes ready", nodes.filter(({ state, isDown }) => factsOfState(state).isReady && !isDown).length, nodes.length)}
    ${
      known.length > 0
        ? tile("hosts online", known.filter(({ state }) => state === "online").length, hosts.length)
        : html`<li><b>${hosts.length}</b>${badge("none", "hosts")}</li>`
    }
    <li><b>${changing.length}<small> of ${clusters.length}</small></b>${badge(changing.length > 0 ? "info" : "ok", "clusters to update")}</li>
  </ul>${rows.length > 0 && attention}`;
}

/** Returns errors before warnings. */
export function findingsOf(view: FleetView): OverviewNote[] {
  const ofHosts = view.hosts.flatMap((host): OverviewNote[] => {
    const { name, state } = host;
    const about = { subject: name, id: idOf("host", name) };
    const isMaintained = view.clusters.some(({ conditions }) => conditions.some(({ host }) => host === name));
    if (isMaintained) return [{ ...about, level: "info", text: "is in maintenance" }];
    if (waitsForRepair(host, view)) return [{ ...about, level: "info", text: "waits for repair" }];
    if (state === "offline") return [{ ...about, level: "bad", text: "is offline" }];
    // A single control plane is a choice of the stack file.
    const atRisk = impactsOf(name, view).filter(({ losesQuorum, etcd }) => losesQuorum && etcd.members > 1);
    const text = `must not fail: ${atRisk.map(({ cluster }) => cluster).join(", ")} would lose etcd quorum`;
    return atRisk.length > 0 ? [{ ...about, level: "warn", text }] : [];
  });
  const ofClusters = view.clusters.flatMap(({ name, health, nodes, notes, summary }): OverviewNote[] => {
    const down = expectedNodes(nodes)
      .filter(({ isDown }) => isDown)
      .map((node) => node.name);
    const own: Note[] = [];
    if (summary && health.level === "bad" && expectedNodes(nodes).every(({ state }) => state === "unknown")) {
      own.push({ level: "bad", text: "does not answer" });
    } else if (down.length > 0) {
      own.push({ level: health.level, text: `has ${counted(down.length, "node")} down: ${down.join(", ")}` });
    }
    for (const { name, state, machines } of summary?.downstream ?? []) {
      if (!machines || (machines.total > 0 && machines.ready === machines.total)) continue;
      own.push({ level: "warn", text: `has the downstream cluster ${name} with ${state}` });
    }
    return [...own, ...notes].map((note) => ({ ...note, subject: name, id: idOf("cluster", name) }));
  });
  const all = [...ofClusters, ...ofHosts, ...view.notes.map((note) => ({ ...note, subject: "shared", id: "hosts" }))];
  return all.sort((a, b) => Number(b.level === "bad") - Number(a.level === "bad"));
}

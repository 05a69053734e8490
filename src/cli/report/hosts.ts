import { counted } from "../../model/counted.ts";
import type { HostStatus } from "../summary/data-center.ts";
import { type FleetView, isControlPlane, isDeployed, type NodeView, waitsForRepair } from "./fleet-view.ts";
import { type Impact, impactsOf } from "./host-failure.ts";
import { badge, type Content, gib, type Html, html, idOf, lines } from "./html.ts";

/** Number of clusters that a host shows without a click. */
const shownClusters = 5;

const states = { online: badge("ok", "Online"), offline: badge("bad", "Offline"), unknown: badge("none", "Unknown") };

export function hostsSection(view: FleetView): Html {
  const metal = view.clusters.flatMap(({ name, nodes }) => {
    const machines = nodes.filter((node) => isDeployed(node) && node.host === undefined);
    return machines.length > 0 ? html`<li><b>${name}</b>${chips(name, machines)}</li>` : [];
  });
  return html`<section id="hosts"><h2>Hosts</h2><div class="hosts">
    ${view.hosts.map((host) => hostCard(host, view))}
    ${metal.length > 0 && html`<article class="card"><header><h3>Bare metal</h3></header><ul class="runs">${metal}</ul></article>`}
  </div></section>`;
}

function hostCard(host: HostStatus, view: FleetView): Html {
  const impacts = impactsOf(host.name, view);
  const nodes = impacts.flatMap((impact) => impact.nodes);
  const others = view.others.filter((guest) => guest.host === host.name && !guest.isOff);
  const sum = (key: "cores" | "memoryMiB") => [...nodes, ...others].reduce((all, each) => all + (each[key] ?? 0), 0);
  const [memoryMiB, cores] = [sum("memoryMiB"), sum("cores")];
  const memory = `${gib(memoryMiB)}${host.memoryMiB ? ` of ${gib(host.memoryMiB)}` : ""} GiB`;
  const cpu = `${counted(cores, "core")}${host.threads ? ` on ${counted(host.threads, "thread")}` : ""}`;
  const facts = [
    counted(nodes.length, "node"),
    others.length > 0 && counted(others.length, "other guest"),
    host.usedMemoryMiB && `${gib(host.usedMemoryMiB)} GiB in use`,
    ...host.addresses,
  ];
  const rows = impacts.map(impactRow);
  const shown = rows.length > shownClusters + 1 ? shownClusters : rows.length;
  const more = rows.slice(shown);
  return html`<article class="card" id="${idOf("host", host.name)}">
    <header><h3>${host.name}</h3>${waitsForRepair(host, view) ? badge("info", "Waits for repair") : states[host.state]}</header>
    <p class="dim">${facts.filter(Boolean).join(" · ")}</p>
    ${meter("Memory assigned", memory, memoryMiB, host.memoryMiB, true)}
    ${meter("CPU assigned", cpu, cores, host.threads, false)}
    ${verdict(host, impacts)}
    <ul class="runs">${rows.slice(0, shown)}</ul>
    ${more.length > 0 && html`<details><summary>${more.length} more clusters</summary><ul class="runs">${more}</ul></details>`}
  </article>`;
}

/** @param isLimit false for CPU, of which VMs usually get more than the host has */
function meter(label: string, text: string, used: number, capacity: number | undefined, isLimit: boolean): Html {
  const percent = capacity ? Math.round((100 * used) / capacity) : undefined;
  const level = !isLimit || percent === undefined || percent < 90 ? "info" : percent > 100 ? "bad" : "warn";
  return html`<div class="meter"><span class="dim">${label}</span><span>${text}</span>
    ${percent !== undefined && html`<i class="${level}" style="--share:${Math.min(100, percent)}%"></i>`}
  </div>`;
}

function verdict({ name, state }: HostStatus, impacts: Impact[]): Content {
  if (impacts.length === 0) return false;
  const stopped = impacts.filter(({ losesQuorum }) => losesQuorum);
  const idle = impacts.filter(({ losesAllWorkers }) => losesAllWorkers);
  const lost = impacts.reduce((sum, { workers }) => sum + workers.lost, 0);
  const lose = ([first, ...rest]: Impact[]) =>
    rest.length > 0 ? `${rest.length + 1} clusters lose` : `${first?.cluster} loses`;
  const quorum = stopped.length > 0 ? `${lose(stopped)} etcd quorum` : "No cluster loses etcd quorum";
  const workers = `${lost === 0 ? "No worker" : counted(lost, "worker")} lost${idle.length > 0 ? `; ${lose(idle)} all` : ""}`;
  return html`<div class="verdict ${stopped.length > 0 ? "bad" : idle.length > 0 ? "warn" : "ok"}">
    <h4>${state === "offline" ? `While ${name} is offline` : `If ${name} fails`}</h4>
    ${lines([badge(stopped.length > 0 ? "bad" : "ok", quorum), badge(idle.length > 0 ? "warn" : lost > 0 ? "info" : "ok", workers)])}
  </div>`;
}

function impactRow({ cluster, stack, nodes, etcd, workers, losesQuorum, losesAllWorkers }: Impact): Html {
  const quorum = `${losesQuorum ? "lose" : "keep"} quorum (${etcd.left} of ${etcd.members} left)`;
  const lost = `lose ${workers.lost} of ${counted(workers.all, "worker")}`;
  const effects = [
    nodes.some(isControlPlane) && (losesQuorum ? html`<b class="bad">${quorum}</b>` : quorum),
    workers.lost > 0 && (losesAllWorkers ? html`<b class="warn">${lost}</b>` : lost),
  ].filter(Boolean);
  return html`<li><a href="#${idOf("cluster", stack)}">${cluster}</a>${chips(cluster, nodes)}
    <small>would ${effects.map((each, index) => [index > 0 && ", ", each])}</small></li>`;
}

/** Returns a label for each node, without the cluster's name, which is the prefix of most node names. */
function chips(cluster: string, nodes: NodeView[]): Content {
  return nodes.map((node) => {
    const rest = node.name.startsWith(cluster) ? node.name.slice(cluster.length).replace(/^-/, "") : "";
    const name = /^[a-z]/.test(rest) ? rest : node.name;
    return isControlPlane(node) ? html`<code class="cp">${name}</code>` : html`<code>${name}</code>`;
  });
}

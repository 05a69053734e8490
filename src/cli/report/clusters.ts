import { backupAddon } from "../../addons/backup-store.ts";
import { counted } from "../../model/counted.ts";
import { factsOfState } from "../../operations/health/node-states.ts";
import { causeLine } from "../../operations/observed/platform/causes.ts";
import { etcdText } from "../summary/etcd-text.ts";
import { type Description, descriptionOf } from "../summary/feature-text.ts";
import { addonDetails, causesOf } from "../summary/platform-text.ts";
import type { ClusterSummary } from "../summary/stack-summary.ts";
import { type ClusterView, expiryOf, type FleetView, isControlPlane, levelOf, type NodeView } from "./fleet-view.ts";
import { badge, type Content, gib, type Html, html, idOf, lines, message, span, table } from "./html.ts";

const headings = ["Cluster", "Health", "Nodes", "Talos", "Kubernetes", "Soak time", "Pending", "Certificates"];
const nothing = html`<span class="dim">–</span>`;

export const roleOf = (node: NodeView): string => (isControlPlane(node) ? "control plane" : "worker");

export function clustersSection(view: FleetView): Html {
  const rank = ({ health }: ClusterView) => ["warn", "bad"].indexOf(health.level);
  const worstFirst = view.clusters.toSorted((a, b) => rank(b) - rank(a));
  const rows = worstFirst.map(
    (cluster) => html`<details id="${idOf("cluster", cluster.name)}"${view.clusters.length === 1 && " open"}>
      <summary>${overview(cluster, view.nowMs)}</summary>${inside(cluster, view)}
    </details>`,
  );
  const list = html`<div class="card clusters">
    <div class="head" aria-hidden="true">${headings.map((heading) => html`<span>${heading}</span>`)}</div>${rows}
  </div>`;
  return html`<section id="clusters"><h2>Clusters</h2>
    ${rows.length > 0 ? list : html`<p class="dim">The site has no stack file of a cluster.</p>`}
  </section>`;
}

function overview({ name, health, nodes, summary, details }: ClusterView, nowMs: number): Html {
  const { since, talos, kubernetes } = summary?.release ?? {};
  const { pending = [], certificates = [], soak } = details ?? {};
  const [first] = certificates.map(({ expires }) => expires).sort();
  const expiry = first === undefined ? undefined : expiryOf(first, nowMs);
  const cells: Content[] = [
    talos,
    kubernetes,
    since && span(nowMs - Date.parse(since)),
    summary && (pending.length > 0 ? badge("info", counted(pending.length, "change")) : "None"),
    expiry && (expiry.level === "ok" ? expiry.text : badge(expiry.level, expiry.text)),
  ];
  if (soak?.waiting) cells[3] = [cells[3], html`<small>waits for ${soak.after}</small>`];
  const squares = nodes.map((node) => html`<i class="${levelOf(node)}${isControlPlane(node) && " cp"}"></i>`);
  return html`<span class="name"><b>${name}</b><small>${summary?.purpose ?? details?.planned.purpose}</small></span>
    <span>${badge(health.level, health.text)}${summary && lacksBackup(summary) && html`<small>${badge("warn", "No backup")}</small>`}</span>
    <span class="squares" role="img" aria-label="${counted(nodes.length, "node")}">${squares}</span>
    ${cells.map((cell, index) => html`<span><em>${headings[index + 3]} </em>${cell ?? nothing}</span>`)}`;
}

function inside(cluster: ClusterView, view: FleetView): Html {
  const { name, summary, details, notes, nodes } = cluster;
  const { pending = [], certificates = [] } = details ?? {};
  const addons = (summary?.addons ?? []).map(
    (addon) =>
      html`<li id="${idOf("addon", name, addon.name)}">${addon.name} <small>${addonDetails(addon, summary?.platform)}</small></li>`,
  );
  const expiries = certificates.map(({ name, expires }) => {
    const { level, text } = expiryOf(expires, view.nowMs);
    return [`${name} until ${expires.slice(0, 10)} `, level !== "ok" && badge(level, text)];
  });
  const facts: [string, Content[]][] = [
    ["Release", releaseLines(cluster)],
    ["Pending changes", pending],
    ["Applications", summary ? causesOf(summary, "applications").map(causeLine) : []],
    ["Certificates", expiries],
    ["etcd", summary?.etcd ? [etcdText(summary.etcd)] : []],
    ["etcd backup", summary ? [etcdBackup(summary)] : []],
    ["Backups of data", summary?.data?.problem ? [summary.data.problem] : []],
    ["Endpoint", summary ? [html`<code>${summary.endpoint}</code>`] : []],
    ["Owner", [summary?.owner, ...(summary?.contacts ?? [])].filter(Boolean)],
    ["Downstream clusters", summary?.downstream.map(({ name, state }) => `${name}: ${state}`) ?? []],
  ];
  const columns = ["Node", "State", "Role", "Host", "VM ID", "Size", "Addresses"];
  const rows = nodes.map((node) => nodeRow(name, node));
  const data = summary ? descriptionOf(summary).data.map(dataRow) : [];
  return html`<div class="inside">
    ${notes.map(({ level, text }) => html`<p>${badge(level, message(text))}</p>`)}
    <dl>${facts.map(([term, values]) => values.length > 0 && html`<div><dt>${term}</dt><dd>${lines(values)}</dd></div>`)}</dl>
    ${rows.length > 0 && table("nodes", columns, rows)}
    ${data.length > 0 && html`<h3>Data</h3>${table("data", ["Name", "Kind", "Last backup"], data)}`}
    ${addons.length > 0 && html`<h3>Add-ons</h3><ul class="addons">${addons}</ul>`}
  </div>`;
}

/** Returns whether no snapshot of etcd was found or is scheduled. `status` skips a bucket with `existingSecrets`. */
function lacksBackup({ backup, addons }: ClusterSummary): boolean {
  return backup ? !backup.newest : !addons.some(({ name }) => name === backupAddon);
}

function etcdBackup(summary: ClusterSummary): Content {
  if (summary.backup) return descriptionOf(summary).snapshot;
  return lacksBackup(summary) ? badge("warn", "none scheduled; see docs/backups.md") : "not checked";
}

function dataRow({ name, kind, text, isOk }: Description["data"][number]): Html {
  return html`<tr><th>${name}<td>${kind}<td>${badge(isOk ? "ok" : "warn", text)}</tr>`;
}

function releaseLines({ summary, details }: ClusterView): Content[] {
  const { soak, planned } = details ?? {};
  const { name, since } = summary?.release ?? {};
  const first = planned?.release;
  return [
    name ? `${name}${since ? `, since ${timeOf(Date.parse(since))}` : ""}` : undefined,
    !name && first && `${first.name}: Talos ${first.talos}, Kubernetes ${first.kubernetes}`,
    soak && `gets new releases ${soak.duration} after ${soak.after}`,
    soak?.waiting && badge("info", soak.waiting),
  ].filter(Boolean);
}

export function timeOf(ms: number): string {
  return Number.isNaN(ms) ? "an unknown time" : `${new Date(ms).toISOString().slice(0, 16).replace("T", " ")} UTC`;
}

function nodeRow(cluster: string, node: NodeView): Html {
  const { name, state, host, vmId, cores, memoryMiB, addresses } = node;
  const place = host ? html`<a href="#${idOf("host", host)}">${host}</a>` : vmId === undefined && "bare metal";
  const size = cores && memoryMiB ? `${counted(cores, "core")}, ${gib(memoryMiB)} GiB` : "";
  // Kubernetes reports a node as ready for some time after its machine has stopped.
  const text = node.absence ?? (node.isDown && !factsOfState(state).isDown ? "off" : state);
  return html`<tr id="${idOf("node", cluster, name)}"><th>${name}<td>${badge(levelOf(node), text)}<td>${roleOf(node)}
    <td>${place}<td>${vmId}<td>${size}<td>${addresses.map((address) => html`<code>${address}</code> `)}</tr>`;
}

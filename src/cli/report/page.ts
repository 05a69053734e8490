import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { RunOutcome } from "../summary/outcome.ts";
import { addressesSection } from "./addresses.ts";
import { clustersSection, timeOf } from "./clusters.ts";
import { viewOf } from "./fleet-view.ts";
import { hostsSection } from "./hosts.ts";
import { Html, html } from "./html.ts";
import { overviewSection } from "./overview.ts";
import { searchIndex } from "./search-index.ts";

/** Marks the pages that the command can overwrite. */
export const generator = '<meta name="generator" content="Orrery">';

const asset = (name: string) => readFileSync(join(import.meta.dirname, "assets", name), "utf8");

/**
 * Returns the report as one file. The same arguments give the same page.
 * @param status the document of `status --json`
 */
export function renderPage(status: Pick<RunOutcome, "stacks" | "lab" | "recoveryFile">, nowMs: number): string {
  const view = viewOf(status, nowMs);
  const script = asset("search.js");
  const hash = createHash("sha256").update(script.replace(/\r\n/g, "\n")).digest("base64");
  const index = JSON.stringify(searchIndex(view)).replaceAll("<", "\\u003c");
  return `${
    html`<!doctype html><html lang="en"><head>
    <meta charset="utf-8">
    <meta http-equiv="Content-Security-Policy" content="default-src 'none'; img-src data:; style-src 'unsafe-inline'; script-src 'sha256-${hash}'">
    <meta name="viewport" content="width=device-width, initial-scale=1">
    ${new Html(generator)}
    <title>Orrery fleet</title>
    <link rel="icon" href="data:,">
    <style>${new Html(asset("page.css"))}</style>
  </head><body>
    <header class="top"><div>
      <h1>Orrery fleet</h1>
      <p class="dim">${status.lab && html`<b>Lab</b> · `}${timeOf(nowMs)}</p>
      <nav aria-label="Sections"><a href="#clusters">Clusters</a><a href="#hosts">Hosts</a><a href="#addresses">Addresses</a></nav>
      <search hidden>
        <input type="search" aria-label="Search" placeholder="Find an address, VM ID, node or add-on" autocomplete="off" autocapitalize="off" spellcheck="false">
        <kbd aria-hidden="true">/</kbd>
        <div id="results"><p role="status"></p><ul></ul></div>
      </search>
    </div></header>
    <main>${overviewSection(view)}${clustersSection(view)}${hostsSection(view)}${addressesSection(view)}</main>
    <footer class="dim">Soak time is the time since a cluster got its release. Pending changes cover releases, nodes and their sizes, add-ons and downstream clusters; <code>orrery preview</code> shows all changes. Round marks are control plane nodes.</footer>
    <script type="application/json" id="index">${new Html(index)}</script>
    <script type="module">${new Html(script)}</script>
  </body></html>`.source
  }\n`;
}

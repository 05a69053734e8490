import Table from "cli-table3";
import { orrery } from "../../config/command-name.ts";
import { printable } from "../../config/printable.ts";
import type { DefaultsRow } from "./newer-defaults.ts";
import type { Outdated, VersionRow } from "./outdated.ts";

export function outdatedText(result: Outdated): string {
  const clusters = [...Map.groupBy(result.versions, ({ cluster }) => cluster)].map(([name, rows]) => {
    const defaults = (result.defaults ?? []).filter(({ cluster }) => cluster === name);
    const ofFits = (result.changes ? [] : (result.preparations?.[name] ?? [])).filter(
      (text) => !defaults.some(({ preparations }) => preparations.includes(text)),
    );
    return [clusterText(name, rows), ...ofFits.map(noteLine), ...defaults.flatMap(defaultsLines)].join("\n");
  });
  return [...clusters, [...result.skipped.map(printable), ...lastLines(result)].join("\n")].join("\n\n");
}

function noteLine(text: string): string {
  return printable(`note: ${text}`);
}

/** Clusters with the same note share its line. */
function preparationLines({ preparations = {} }: Outdated): string[] {
  const all = Object.entries(preparations).flatMap(([stack, texts]) => texts.map((text) => ({ stack, text })));
  return [...Map.groupBy(all, ({ text }) => text)].map(([text, same]) =>
    noteLine(`${same.map(({ stack }) => stack).join(", ")}: ${text}`),
  );
}

/** A version is also listed if the stack files have the latest one, but the cluster runs another. */
function isListed({ status, running, wanted }: VersionRow): boolean {
  // The state only has the minor Talos version of a downstream cluster.
  return status !== "current" || (running !== null && !`${wanted}.`.startsWith(`${running}.`));
}

function clusterText(cluster: string, all: VersionRow[]): string {
  const heading = `${cluster} (release ${all[0]?.release})`;
  const rows = all.filter(isListed);
  if (rows.length === 0) return `${heading}: all versions are current`;
  const head = ["name", "running", "wanted", "origin", "patch", "fits", "known", "latest", "status"] as const;
  const table = new Table({ head: [...head], style: { head: [], border: [], compact: true } });
  table.push(
    ...rows.map((row) => head.map((key) => (key === "known" ? (row.known ? "yes" : "no") : (row[key] ?? "-")))),
  );
  const reasons = [...Map.groupBy(rows, ({ reason }) => reason)].flatMap(([reason, same]) =>
    reason ? printable(`${same.map(({ name }) => name).join(", ")}: ${reason.replace(/\s+/g, " ")}`) : [],
  );
  const caveats = rows.flatMap(({ name, wanted, fits, caveat }) =>
    caveat && fits !== wanted ? `${name}: ${caveat}` : [],
  );
  return [heading, table.toString(), ...caveats, ...reasons].join("\n");
}

function defaultsLines({ wanted, latest, changes, preparations, warnings }: DefaultsRow): string[] {
  const heading =
    changes.length > 0 ? `; ${latest} changes:` : wanted === latest ? "" : `; ${latest} changes nothing here`;
  return [
    `defaults: ${wanted}${heading}`,
    ...changes.map((text) => `  ${text}`),
    ...preparations.map((text) => `  ${noteLine(text)}`),
    ...warnings.map((text) => `warning: ${text}`),
  ];
}

function lastLines(result: Outdated): string[] {
  const { versions, changes, defaults = [] } = result;
  if (changes?.length === 0) return ["no stack file was changed"];
  if (changes) {
    return [
      ...changes.map(
        ({ file, path, from, to, clusters, caveat }) =>
          `${file}: ${path}: ${from === to ? to : `${from} -> ${to}`} (${clusters.join(", ")})${caveat ? `; ${caveat}` : ""}`,
      ),
      ...preparationLines(result),
      changes.every(({ from, to }) => from === to)
        ? `no version changes; commit the file, and run \`${orrery("up")}\``
        : `read the release notes, then run \`${orrery("preview")}\``,
    ];
  }
  const counts = Map.groupBy(versions, ({ status }) => status);
  const hint = counts.has("outdated") ? ["to edit the stack files, add --update patches or --update newest"] : [];
  if (defaults.some((row) => row.changes.length > 0))
    hint.push("to get only Orrery's newer defaults, add --update defaults");
  if (defaults.some(({ named }) => !named)) hint.push("to record the deployed defaults in Git, add --update deployed");
  return [[...counts].map(([status, { length }]) => `${length} ${status}`).join(", ") || "no clusters", ...hint];
}

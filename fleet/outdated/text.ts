import Table from "cli-table3";
import { orrery } from "../../config/command-name.ts";
import { printable } from "../../config/printable.ts";
import type { DefaultsRow } from "./newer-defaults.ts";
import type { Outdated, VersionRow } from "./outdated.ts";

export function outdatedText(result: Outdated): string {
  const clusters = [...Map.groupBy(result.versions, ({ cluster }) => cluster)].map(([name, rows]) =>
    [
      clusterText(name, rows),
      ...(result.defaults ?? []).filter(({ cluster }) => cluster === name).flatMap(defaultsLines),
    ].join("\n"),
  );
  return [...clusters, [...result.skipped.map(printable), ...lastLines(result)].join("\n")].join("\n\n");
}

function clusterText(cluster: string, rows: VersionRow[]): string {
  const head = ["name", "running", "wanted", "patch", "fits", "known", "latest", "status"] as const;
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
  return [`${cluster} (release ${rows[0]?.release})`, table.toString(), ...caveats, ...reasons].join("\n");
}

function defaultsLines({ wanted, latest, changes, warnings }: DefaultsRow): string[] {
  const heading =
    changes.length > 0 ? `; ${latest} changes:` : wanted === latest ? "" : `; ${latest} changes nothing here`;
  return [
    `defaults: ${wanted}${heading}`,
    ...changes.map((text) => `  ${text}`),
    ...warnings.map((text) => `warning: ${text}`),
  ];
}

function lastLines({ versions, changes, defaults = [] }: Outdated): string[] {
  if (changes?.length === 0) return ["no stack file was changed"];
  if (changes) {
    return [
      ...changes.map(
        ({ file, path, from, to, clusters, caveat }) =>
          `${file}: ${path}: ${from === to ? to : `${from} -> ${to}`} (${clusters.join(", ")})${caveat ? `; ${caveat}` : ""}`,
      ),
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

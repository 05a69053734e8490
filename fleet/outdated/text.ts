import Table from "cli-table3";
import { orrery } from "../../config/command-name.ts";
import { printable } from "../../config/printable.ts";
import type { Outdated, VersionRow } from "./outdated.ts";

export function outdatedText(result: Outdated): string {
  const clusters = [...Map.groupBy(result.versions, ({ cluster }) => cluster)].map(([name, rows]) =>
    clusterText(name, rows),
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

function lastLines({ versions, changes }: Outdated): string[] {
  if (changes?.length === 0) return ["no stack file was changed"];
  if (changes) {
    return [
      ...changes.map(
        ({ file, path, from, to, clusters, caveat }) =>
          `${file}: ${path}: ${from} -> ${to} (${clusters.join(", ")})${caveat ? `; ${caveat}` : ""}`,
      ),
      `read the release notes, then run \`${orrery("preview")}\``,
    ];
  }
  const counts = Map.groupBy(versions, ({ status }) => status);
  const hint = counts.has("outdated") ? ["to edit the stack files, add --update patches or --update newest"] : [];
  return [[...counts].map(([status, { length }]) => `${length} ${status}`).join(", ") || "no clusters", ...hint];
}

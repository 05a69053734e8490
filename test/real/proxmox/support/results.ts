import type { Suite, Test } from "mocha";

/** Returns the results of a suite as a table in Markdown, without names or addresses of the hosts. */
export function resultTable({ tests }: Suite, versions: Record<string, string>): string {
  const row = ({ title, state, duration }: Test) =>
    `| ${title} | ${state ?? "not run"} | ${duration === undefined ? "" : (duration / 60_000).toFixed(1)} |`;
  return [
    Object.entries(versions)
      .map(([name, version]) => `${name} ${version}`)
      .join(", "),
    "",
    "| step | result | minutes |",
    "| --- | --- | --- |",
    ...tests.map(row),
  ].join("\n");
}

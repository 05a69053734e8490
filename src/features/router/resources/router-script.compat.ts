/**
 * Finds the lines of others that an old router script would delete. Scripts of version 1.7 and earlier delete everything
 * below the cluster's paths. The provider runs the stored script for a deletion, and only an update replaces it.
 */
import type { StoredRouter } from "./router-record.ts";
import { hideSecrets } from "./router-script.ts";

export const updateScriptHint =
  "set `updateScript: true` for this router in orrery:shared, and run `up` without other changes to the router first";

const lastLine = 'main "$1" </dev/null\n';

/**
 * Returns a script that changes nothing, and prints the lines that a stored one would delete. It calls the functions of
 * the stored script, which all those versions have.
 */
export function deletionProbe({ script }: StoredRouter): string {
  if (!script.endsWith(lastLine)) throw new Error("the stored script has an unknown form");
  return `${script.slice(0, -lastLine.length)}probe() {
  work=$(mktemp -d) || builtin exit 1
  trap 'rm -rf "$work"' EXIT
  plan >"$work/plan"
  running >"$work/before"
  [ -s "$work/before" ] || builtin exit 1
  target remove "$work/plan" "$work/before" >"$work/target" || builtin exit 1
  grep -vxFf "$work/target" "$work/before" | ${hideSecrets}
}

probe </dev/null
`;
}

/** Returns the lines in the output of {@link deletionProbe} that Orrery has not written. Empty nodes do not count. */
export function foreignLines({ plan }: StoredRouter, output: string): string[] {
  const isOurs = (line: string): boolean => plan.set.some((own) => own === line || own.startsWith(`${line} `));
  return output.split("\n").filter((line) => line !== "" && !isOurs(line));
}

/** Returns a script of version 1.8 or later whose plan also has the lines of other steps. It is only meant for a check. */
export function withLinesOf(others: readonly StoredRouter[], script: string): string {
  const lines = others.flatMap(({ plan }) => plan.set.map((line) => `set ${line}\n`));
  return script.replace(/^PLAN$/m, (end) => lines.join("") + end);
}

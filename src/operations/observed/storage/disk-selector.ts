/** Evaluates the CEL expressions that select the disk of a volume, as far as they are simple conditions joined by `&&`. */

import type { Disk } from "../../clients/talos-resources.ts";
import { selects } from "../install-disk.ts";

/**
 * Returns whether a selector matches a disk; undefined if that depends on a condition that is not supported here.
 * @param disk undefined if its properties are unknown
 */
export function selectorMatches(match: string, disk: Disk | undefined, isSystem: boolean): boolean | undefined {
  // Conditions in parentheses count as undecided, but the other conditions can still exclude a disk.
  const outer = withoutGroups(match.replace(/!\((["'][^"']*["'] in disk\.symlinks)\)/g, "not $1"));
  if (/\|\||\?/.test(outer)) return undefined;
  const results = outer.split("&&").map((term) => holds(term.trim(), disk, isSystem));
  return results.includes(false) ? false : results.includes(undefined) ? undefined : true;
}

function withoutGroups(match: string): string {
  const inner = match.replace(/("[^"]*"|'[^']*')|\((?:"[^"]*"|'[^']*'|[^()"'])*\)/g, (_, text?: string) => text ?? "#");
  return inner === match ? match : withoutGroups(inner);
}

export function needsProperties(match: string): boolean {
  return match.includes("disk.");
}

function holds(term: string, disk: Disk | undefined, isSystem: boolean): boolean | undefined {
  if (term === "true") return true;
  if (/^!?system_disk$/.test(term)) return isSystem !== term.startsWith("!");
  if (!disk) return undefined;
  const [, not, flag] = /^(!?)disk\.(rotational|readonly|cdrom)$/.exec(term) ?? [];
  if (flag) return Boolean(disk[flag as keyof Disk]) === !not;
  const [, size, unit = ""] = /^disk\.size *([<>]=? *\d+)u(?: *\* *(\w+))?$/.exec(term) ?? [];
  if (size) return selects({ size: `${size}${unit}` }, disk);
  const [, isAbsent, link] = /^(not )?["']([^"']*)["'] in disk\.symlinks$/.exec(term) ?? [];
  if (link) return selects(link, disk) === !isAbsent;
  const [, key, operator, value] = /^disk\.(\w+) *([=!]=) *["']([^"']*)["']$/.exec(term) ?? [];
  return key === undefined ? undefined : ((disk[key as keyof Disk] ?? "") === value) === (operator === "==");
}

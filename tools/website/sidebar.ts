/** Reads the sidebar from the index of the manual. The unit tests import this file, so it needs no packages. */
import { readFileSync } from "node:fs";
import { join } from "node:path";

export const indexFile = "docs/README.md";

export interface IndexEntry {
  label: string;
  file: string;
  /** Text after the link. */
  summary: string;
}

export interface SidebarGroup {
  label: string;
  entries: IndexEntry[];
  groups: SidebarGroup[];
}

export function sidebarOf(root: string): SidebarGroup[] {
  return groupsIn(readFileSync(join(root, indexFile), "utf8"), 2);
}

/** Returns a group for each heading of a level. */
function groupsIn(markdown: string, level: number): SidebarGroup[] {
  const [, ...sections] = markdown.split(`\n${"#".repeat(level)} `);
  return sections.map((section) => {
    const [list = ""] = section.split("\n#");
    return {
      label: section.slice(0, section.indexOf("\n")),
      entries: [...list.matchAll(/^- \[(.+?)\]\((.+?)\): (.+)/gm)].map(([, label = "", link = "", summary = ""]) => ({
        label,
        file: join("docs", link),
        summary,
      })),
      groups: groupsIn(section, level + 1),
    };
  });
}

export function entriesIn({ entries, groups }: SidebarGroup): IndexEntry[] {
  return [...entries, ...groups.flatMap(entriesIn)];
}

/** Reads the sidebar from the index of the manual. The unit tests import this file, so it needs no packages. */
import { readFileSync } from "node:fs";
import { join } from "node:path";

export const indexFile = "docs/README.md";

export interface SidebarGroup {
  label: string;
  entries: { label: string; file: string }[];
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
      entries: [...list.matchAll(/^- \[(.+?)\]\((.+?)\)/gm)].map(([, label = "", link = ""]) => ({
        label,
        file: join("docs", link),
      })),
      groups: groupsIn(section, level + 1),
    };
  });
}

export function filesIn({ entries, groups }: SidebarGroup): string[] {
  return [...entries.map(({ file }) => file), ...groups.flatMap(filesIn)];
}

/** Whether a page only forwards readers who follow a link of an earlier release. */
export function hasMoved(root: string, file: string): boolean {
  return readFileSync(join(root, file), "utf8").startsWith("# This page has moved\n");
}

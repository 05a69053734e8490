/** Reads the sidebar from the index of the manual. The unit tests import this file, so it needs no packages. */
import { readFileSync } from "node:fs";
import { join } from "node:path";

export const indexFile = "docs/README.md";

export interface SidebarGroup {
  label: string;
  entries: { label: string; file: string }[];
}

export function sidebarOf(root: string): SidebarGroup[] {
  const [, ...sections] = readFileSync(join(root, indexFile), "utf8").split(/^## /m);
  return sections.map((section) => ({
    label: section.slice(0, section.indexOf("\n")),
    entries: [...section.matchAll(/^- \[(.+?)\]\((.+?)\)/gm)].map(([, label = "", link = ""]) => ({
      label,
      file: join("docs", link),
    })),
  }));
}

/** Whether a page only forwards readers who follow a link of an earlier release. */
export function hasMoved(root: string, file: string): boolean {
  return readFileSync(join(root, file), "utf8").startsWith("# This page has moved\n");
}

import { satteri } from "@astrojs/markdown-satteri";
import starlight from "@astrojs/starlight";
import { defineConfig, passthroughImageService } from "astro/config";
import { base, publicUrl, root, slugOf } from "./addresses.ts";
import { type SidebarGroup, sidebarOf } from "./sidebar.ts";

type SidebarItem = { label: string; slug: string } | { label: string; collapsed: boolean; items: SidebarItem[] };

function itemOf({ label, entries, groups }: SidebarGroup, collapsed: boolean): SidebarItem {
  const pages = entries.map(({ label, file }) => ({ label, slug: slugOf(file) }));
  return { label, collapsed, items: [...pages, ...groups.map((group) => itemOf(group, true))] };
}

export default defineConfig({
  site: publicUrl?.origin,
  base,
  image: { service: passthroughImageService() },
  // Smart punctuation would turn the two hyphens of an option into a dash.
  markdown: { processor: satteri({ features: { smartPunctuation: false } }) },
  integrations: [
    starlight({
      title: "Orrery",
      customCss: ["./src/style.css"],
      expressiveCode: { defaultProps: { frame: "none" } },
      // With the default, a search for a symptom lists short pages above the long page on troubleshooting.
      // A title counts no more than a summary, or "Reference" would come first for "stack reference".
      pagefind: { ranking: { termFrequency: 1, metaWeights: { title: 4, summary: 4 } } },
      sidebar: [
        { label: "What is Orrery?", slug: slugOf("README.md") },
        ...sidebarOf(root).map((part, index) => itemOf(part, index > 1)),
      ],
    }),
  ],
});

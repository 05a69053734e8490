import { satteri } from "@astrojs/markdown-satteri";
import starlight from "@astrojs/starlight";
import { defineConfig, passthroughImageService } from "astro/config";
import { base, publicUrl, root, slugOf } from "./addresses.ts";
import { sidebarOf } from "./sidebar.ts";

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
      pagefind: { ranking: { termFrequency: 1 } },
      sidebar: [
        { label: "What is Orrery?", slug: slugOf("README.md") },
        ...sidebarOf(root).map(({ label, entries }, index) => ({
          label,
          collapsed: index > 0,
          items: entries.map(({ label, file }) => ({ label, slug: slugOf(file) })),
        })),
      ],
    }),
  ],
});

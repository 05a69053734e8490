import { readFileSync } from "node:fs";
import { join } from "node:path";
import { addressOf, root } from "./addresses.ts";
import { indexFile } from "./sidebar.ts";

/** Returns the home page, with links relative to the README. It quotes that file, whose examples the tests run in the lab. */
export function homePage(): { text: string; [key: string]: unknown } {
  const readme = readFileSync(join(root, "README.md"), "utf8");
  const quote = (pattern: RegExp): string => {
    const [found] = pattern.exec(readme) ?? [];
    if (!found) throw new Error(`the home page quotes ${pattern}, which README.md does not contain`);
    return found;
  };
  const actions = [
    { text: "Create your first cluster", link: addressOf("docs/first-cluster.md"), icon: "right-arrow" },
    { text: "Browse the manual", link: addressOf(indexFile), variant: "minimal" },
  ];
  const text = [
    quote(/^```sh\nnpm start$.*?^Run them in a clone.*?$/ms),
    quote(/^!\[.*\(docs\/overview\.svg\)$/m),
    "## See what a change does before you apply it",
    quote(/^After `npm start`.*?^```text$.*?^```$/ms),
    quote(/^A preview shows .*?^```$.*?^```$/ms),
    "## One file per cluster",
    quote(/^```yaml$.*?^```$/ms),
    "## One report for the fleet",
    quote(/^!\[.*\(docs\/report\.png\)$/m),
    quote(/^## Limits$.*?(?=^## )/ms),
  ].join("\n\n");
  return {
    title: "Orrery",
    template: "splash",
    pagefind: false,
    hero: { tagline: quote(/^Orrery is .*/m), actions },
    text,
  };
}

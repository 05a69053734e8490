import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { isInstalled } from "../../config/command-name.ts";
import type { Files } from "./new-site.ts";

const read = (name: string) => readFileSync(join(import.meta.dirname, "github", name), "utf8");

/**
 * Returns the workflows for GitHub Actions.
 * @param command that starts the fleet program. `--no-install` prevents npx from searching the registry for it
 */
export function githubWorkflows(
  command = isInstalled ? "npx --no-install orrery" : "npm run --silent fleet --",
): Files {
  const parts = new Map(
    [...read("parts.yml").matchAll(/^# <(\w+)>\n((?:[^#\n].*\n)+)/gm)].map(([, name, text]) => [name, text]),
  );
  const names = readdirSync(join(import.meta.dirname, "github")).filter((name) => name.startsWith("orrery-"));
  const textOf = (name: string) =>
    read(name)
      .replace(/^( +)# <(\w+)>\n/gm, (_, indent: string, part: string) =>
        (parts.get(part) ?? "").replace(/^(?=.)/gm, indent),
      )
      .replaceAll("npx orrery", command);
  return Object.fromEntries(names.map((name) => [`.github/workflows/${name}`, textOf(name)]));
}

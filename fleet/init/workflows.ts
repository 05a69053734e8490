import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { isInstalled } from "../../config/command-name.ts";
import { hostGroups, type ProxmoxServer } from "../../config/host-groups.ts";
import { sharedKey, sharedSchema } from "../../config/index.ts";
import { valueAt } from "../../config/schema-tree.ts";
import { parseStackYaml } from "../../config/stack-yaml.ts";
import { usualTokenVariable } from "../../machines/proxmox/credentials.ts";
import type { Files } from "./new-site.ts";

const read = (name: string) => readFileSync(join(import.meta.dirname, "github", name), "utf8");

/**
 * Returns the workflows for GitHub Actions.
 * @param command that starts the fleet program. A cancel only signals the process of the step, and npm would not pass that on
 */
export function githubWorkflows(
  command = isInstalled ? "node_modules/.bin/orrery" : "node tools/run.js fleet/main.ts",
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

/**
 * Adds the token of each group of hosts with its own endpoint. A workflow only gets the secrets that it names.
 * @param sharedText of Pulumi.shared.yaml. Other commands report its problems
 */
export function withHostTokens(workflows: Files, sharedText: string): Files {
  const proxmox = proxmoxIn(sharedText);
  const names = (proxmox ? hostGroups(proxmox) : []).filter(({ endpoint }) => endpoint).map(usualTokenVariable);
  const extend = (line: string) => line + names.map((name) => line.replaceAll("PROXMOX_VE_API_TOKEN", name)).join("");
  return Object.fromEntries(
    Object.entries(workflows).map(([file, text]) => [file, text.replace(/^ *PROXMOX_VE_API_TOKEN: .*\n/gm, extend)]),
  );
}

function proxmoxIn(text: string): ProxmoxServer | undefined {
  try {
    return sharedSchema.shape.proxmox.parse(valueAt(parseStackYaml(text), ["config", sharedKey, "proxmox"]));
  } catch {
    return undefined;
  }
}

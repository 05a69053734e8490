import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { isInstalled } from "../../config/command-name.ts";
import { hostGroups, type ProxmoxServer } from "../../config/host-groups.ts";
import { sharedKey, sharedSchema } from "../../config/index.ts";
import { keyServiceOf } from "../../config/key-service.ts";
import { valueAt } from "../../config/schema-tree.ts";
import { parseStackYaml } from "../../config/stack-yaml.ts";
import { sharedStack } from "../../program/names.ts";
import { usualTokenVariable } from "../../proxmox/credentials.ts";
import type { Files } from "./new-site.ts";
import { atRoot, type WorkflowPlace } from "./workflow-place.ts";

const read = (name: string) => readFileSync(join(import.meta.dirname, "github", name), "utf8");

/**
 * Returns the workflows for GitHub Actions, by their paths in the repository.
 * @param command that starts the Orrery CLI. A cancel only signals the process of the step, and npm would not pass that on
 */
export function githubWorkflows(command?: string, place: WorkflowPlace = atRoot): Files {
  // `tools/run.js` accepts this name for `src/cli/main.ts` in every release, so the workflows also work on older branches.
  const program = command ?? (isInstalled ? place.program : "node tools/run.js fleet/main.ts");
  const parts = new Map(
    [...read("parts.yml").matchAll(/^# <(\w+)>\n((?:[^#\n].*\n)+)/gm)].map(([, name, text]) => [name, text]),
  );
  const names = readdirSync(join(import.meta.dirname, "github")).filter((name) => name.startsWith("orrery-"));
  const textOf = (name: string) =>
    read(name)
      .replace(/^( +)# <(\w+)>\n/gm, (_, indent: string, part: string) =>
        (parts.get(part) ?? "").replace(/^(?=.)/gm, indent),
      )
      .replaceAll("npx orrery", program);
  return Object.fromEntries(
    names.map((name) => [
      `.github/workflows/${name.replace(".yml", `${place.suffix}.yml`)}`,
      inFolder(withSuffix(textOf(name), place.suffix), place.folder),
    ]),
  );
}

function inFolder(text: string, folder: string): string {
  if (!folder) return text.replace(/^ *#sub .*\n/gm, "").replaceAll("<folder>/", "");
  return text
    .replaceAll("#sub ", "")
    .replaceAll("<folder>", folder)
    .replace(/^permissions:/m, `defaults:\n  run:\n    working-directory: "${folder}"\n$&`);
}

/** Gives a further site its own names, environments, concurrency groups and comment. */
function withSuffix(text: string, suffix: string): string {
  return text.replace(/^name: .+|^ +environment: \w+|\borrery-(stack|review|preview)\b/gm, `$&${suffix}`);
}

/** Variables of Pulumi's secrets providers. AWS KMS uses the keys that the workflows already have for S3. */
const keyServiceSecrets: Record<string, string[]> = {
  hashivault: ["VAULT_SERVER_URL", "VAULT_SERVER_TOKEN"],
  gcpkms: ["GOOGLE_CREDENTIALS"],
  azurekeyvault: ["AZURE_TENANT_ID", "AZURE_CLIENT_ID", "AZURE_CLIENT_SECRET"],
};

/**
 * Adds the token of each group of hosts with its own endpoint, and the credentials of the site's KMS. A workflow only gets
 * the secrets that it lists.
 * @param sharedText of Pulumi.shared.yaml. Other commands report the problems of its settings
 * @throws ConfigError if it is not valid YAML
 */
export function withSiteSecrets(workflows: Files, sharedText: string): Files {
  const proxmox = proxmoxIn(sharedText);
  const tokens = (proxmox ? hostGroups(proxmox) : []).filter(({ endpoint }) => endpoint).map(usualTokenVariable);
  const names = [...tokens, ...(keyServiceSecrets[keyServiceOf(sharedStack, sharedText) ?? ""] ?? [])];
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

/** Returns a workflow with tags in place of the commits to which Renovate has pinned its actions. */
export function withoutPins(workflow: string): string {
  return workflow.replace(/(\buses: \S+)@[\da-f]{40,64} +# (\S+)/g, "$1@$2");
}

/** The machine configuration of a node, for people to read. */
import { type Document, isScalar, visit } from "yaml";
import { secretReferences } from "../../config/plain-secrets.ts";
import { referenceTo } from "../../config/secret-text.ts";
import type { NodePlan } from "../../model/facts.ts";
import { reasonOf } from "../../util/run-tool.ts";
import { generationOf } from "./checks/index.ts";
import { kindOf } from "./forms/sections.ts";
import { finalPatches, placedClusterPatches } from "./patches/patches.ts";
import { clusterSecrets } from "./reserved-settings.ts";
import { parseConfiguration } from "./talos-yaml.ts";
import { generate, standInFor } from "./talosctl-generate.ts";
import type { PatchContext } from "./types.ts";

/**
 * Returns the configuration after all patches. It is generated without any real secret, so it cannot contain one.
 * @throws Error if `talosctl` is not installed or fails
 */
export function printedConfiguration(context: PatchContext, node: NodePlan, installer: string): string {
  const patches = finalPatches(placedClusterPatches(context)(node, installer), context, node);
  const contents = patches.map(({ content }) => content);
  const { text, error, failure } = generate(generationOf(context.facts, node), contents);
  if (text === undefined) {
    const reason = error === undefined ? (failure ?? "talosctl is not installed") : reasonOf(error);
    throw new Error(`cannot generate the configuration of ${node.name}: ${reason}`);
  }
  const names = [...secretReferences(contents).keys()];
  const documents = parseConfiguration(text);
  for (const document of documents) {
    for (const path of secretPathsIn(document)) {
      if (document.hasIn(path)) document.setIn(path, "[secret]");
    }
    visit(document, (_key, value) => {
      if (!isScalar(value) || typeof value.value !== "string") return;
      value.value = names.reduce((each, name) => each.replaceAll(standInFor(name), referenceTo(name)), value.value);
    });
  }
  return documents.map((document) => document.toString({ lineWidth: 0 })).join("");
}

function secretPathsIn(document: Document): (string | number)[][] {
  const kind = document.get("kind");
  if (kind === undefined) return clusterSecrets.map((setting) => setting.split("."));
  const isSecret = (older: string) => clusterSecrets.some((secret) => `${older}.`.startsWith(`${secret}.`));
  const paths = (kindOf(kind)?.fields ?? []).flatMap(([key, older]) => (isSecret(older) ? [key.split(".")] : []));
  // On a worker, the cluster's CA is the first entry of `acceptedCAs`, so that entry is hidden.
  return kind === "KubeAPIServerCAConfig" && !document.has("issuingCA") ? [["acceptedCAs", 0]] : paths;
}

/** Generates the configuration that a node in `kept` has before the import adds its patches. It needs no valid stack file. */

import { documentsOf } from "../../../talos/config/configuration-diff.ts";
import { withOlderKeys } from "../../../talos/config/forms/fold.ts";
import { documentForm, olderForm } from "../../../talos/config/forms/versions.ts";
import { requestedPatches } from "../../../talos/config/kept-nodes.ts";
import type { Plain } from "../../../talos/config/patches/stack-patches.ts";
import { generate } from "../../../talos/config/talosctl-generate.ts";
import { reasonOf } from "../../../util/run-tool.ts";
import { differencesOf, writtenDocuments } from "../operations/differences.ts";
import type { Description } from "./describe-cluster.ts";
import type { FoundNode } from "./found-nodes.ts";
import { olderFormats } from "./planned-configuration.ts";

/** @param patches of the user's files @throws Error if `talosctl` is not installed, or rejects a patch */
export function baseline(description: Description, node: FoundNode, format: string, patches: Plain[] = []): Plain[] {
  const { name: cluster, endpoint, talos, settings } = description;
  const { role, kubernetes } = node;
  const own = requestedPatches(settings.machine, settings.network, role, `ghcr.io/siderolabs/installer:${node.talos}`);
  const generation = { cluster, endpoint, role, talos, format, kubernetes };
  const written = withOlderKeys(patches.map((content) => ({ content }))).map(({ content }) => content);
  const { text, error } = generate(generation, [...(own as Plain[]), ...written]);
  if (text !== undefined) return writtenDocuments(text);
  const reason = error === undefined ? `talosctl ${talos} is not installed` : reasonOf(error);
  throw new Error(`cannot generate a configuration to compare ${node.name} with: ${reason}`);
}

/** Returns the Talos version that generates the most similar configuration. A cluster keeps the format that it was created with. */
export function closestFormat(description: Description, nodes: readonly FoundNode[]): string {
  const node = nodes[0] as FoundNode;
  const hasDocuments = ({ configuration }: FoundNode): boolean =>
    documentsOf(configuration).some(({ kind }) => kind === "KubeAPIServerCAConfig");
  // Only the older form can describe nodes of both. In the newer one, the older nodes would lose discovery and authorizers.
  if (hasDocuments(node)) return nodes.every(hasDocuments) ? documentForm : olderForm;
  const formats = olderFormats(node.talos);
  const distances = formats.map((format) => differencesOf(node.documents, baseline(description, node, format)).length);
  return formats[distances.indexOf(Math.min(...distances))] ?? node.talos;
}

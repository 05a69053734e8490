/**
 * Adds a node annotation to the configuration of a reused machine that boots the Talos already on its disk, and so
 * still needs an upgrade. Talos copies the annotation to the node in Kubernetes, where a later run finds it after an
 * interruption or an etcd restore. The planned configuration, which is applied after the upgrade, removes it.
 */
import { parseDocuments } from "../../talos/config/configuration-diff.ts";
import { nodeKind } from "../../talos/config/forms/sections.ts";
import { catchUpMark, reinstallValue } from "../clients/kubernetes-nodes.ts";
import { configurationText } from "./configuration-text.ts";

interface Document {
  kind?: string;
  annotations?: object;
  machine?: { nodeAnnotations?: object };
}

export function withReinstallMark(configuration: string): string {
  const documents: readonly Document[] = parseDocuments(configuration);
  const mark = { [catchUpMark]: reinstallValue };
  const node = documents.find(({ kind }) => kind === nodeKind);
  const { machine } = documents.find(({ kind }) => kind === undefined) ?? {};
  if (node) node.annotations = { ...node.annotations, ...mark };
  else if (machine) machine.nodeAnnotations = { ...machine.nodeAnnotations, ...mark };
  return configurationText(documents);
}

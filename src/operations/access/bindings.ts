/** Deletes the role bindings of personal credentials. */

import { type Kubectl, listObjects } from "../clients/kubectl.ts";
import { expiryAnnotation, userLabel } from "./roles.ts";

interface Metadata {
  name: string;
  labels: Record<string, string>;
  annotations?: Record<string, string>;
}

/** Deletes the bindings of expired kubeconfigs. Each kubeconfig has its own, so they would otherwise pile up. */
export async function deleteExpiredBindings(kubectl: Kubectl): Promise<void> {
  await deleteBindings(kubectl, ({ annotations }) => Date.parse(annotations?.[expiryAnnotation] ?? "") < Date.now());
}

/** Deletes the selected ClusterRoleBindings, and returns the names of their users. */
export async function deleteBindings(kubectl: Kubectl, isSelected: (metadata: Metadata) => boolean): Promise<string[]> {
  const all = await listObjects<{ metadata: Metadata }>(kubectl, "clusterrolebindings", "--selector", userLabel);
  const selected = all.map(({ metadata }) => metadata).filter(isSelected);
  for (const { name } of selected) await kubectl("delete", "clusterrolebinding", name, "--ignore-not-found");
  return [...new Set(selected.flatMap(({ labels }) => labels[userLabel] ?? []))].sort();
}

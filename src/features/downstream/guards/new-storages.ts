/** Completes a fix that moves volumes to a new storage, because `up` refuses one that the shared stack file lacks. */
import type { SharedConfig } from "../../../config/index.ts";
import type { Decision } from "../../../model/decisions.ts";

export function withNewStorages(decision: Decision, { proxmox }: SharedConfig): Decision {
  const { fix } = decision;
  if (typeof fix === "string") return decision;
  const missing = Object.entries(fix.set)
    .flatMap(([path, classes]) => (path.endsWith(".storageClasses") ? (classes as { storage: string }[]) : []))
    .filter(({ storage }) => !Object.hasOwn(proxmox.storages, storage))
    .map(({ storage }) => [`proxmox.storages.${storage}`, { content: ["images"] }]);
  return missing.length > 0 ? { ...decision, fix: { ...fix, setShared: Object.fromEntries(missing) } } : decision;
}

/** Checks the Proxmox storages that settings of add-ons name. */
import { type ClusterConfig, either, type Problem, pathOf, type SharedConfig, suggestion } from "../../config/index.ts";
import { valueAt } from "../../config/schema-tree.ts";
import type { Deployed } from "../../model/facts.ts";

const addon = "proxmox-csi";

/**
 * Refuses a storage of proxmox-csi that `orrery:shared` doesn't list for disks. If the deployed add-on may already use
 * the storage, it's accepted, because it can exist in Proxmox VE without being listed.
 * @param deployed undefined while the state is unknown
 */
export function addonStorageProblems(config: ClusterConfig, { proxmox }: SharedConfig, deployed?: Deployed): Problem[] {
  if (!deployed) return [];
  const forDisks = Object.keys(proxmox.storages).filter((name) => proxmox.storages[name]?.content.includes("images"));
  const chart = deployed.chartOf?.(addon);
  const inUse = listAt(chart?.values, ["storageClass"]).map((entry) => valueAt(entry, ["storage"]));
  const children = Object.keys(config.downstream?.clusters ?? {});
  const newChildren = children.filter((name) => !deployed.downstream?.has(name));
  const places = [
    // Skip the cluster's own add-on if Git manages it, because the state then doesn't show which storages it uses.
    ...(chart && !chart.values ? [] : [["addons"]]),
    ...(newChildren.length === children.length ? [["downstream", "addons"]] : []),
    ...newChildren.map((name) => ["downstream", "clusters", name, "addons"]),
  ].map((place) => [...place, addon, "settings", "storageClasses"]);
  return places.flatMap((place) =>
    listAt(config, place).flatMap((entry, index): Problem[] => {
      const storage = valueAt(entry, ["storage"]);
      if (typeof storage !== "string" || forDisks.includes(storage) || inUse.includes(storage)) return [];
      const hint =
        suggestion(storage, forDisks) ?? "add it to proxmox.storages in Pulumi.shared.yaml, with content images";
      const path = pathOf([...place, index, "storage"]);
      return [{ path, value: storage, message: "is not a storage for disks", allowed: either(forDisks), hint }];
    }),
  );
}

function listAt(value: unknown, path: readonly string[]): unknown[] {
  const found = valueAt(value, path);
  return Array.isArray(found) ? found : [];
}

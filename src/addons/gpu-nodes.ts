/** Selects the nodes of a GPU's device plugin. */
import { ownExtensions, requestedExtensions } from "../talos/nodes/node-extensions.ts";
import type { ClusterFacts, NodePlan, Platform } from "./addon.ts";

interface GpuVendor {
  /** Extensions with its kernel driver. One of them is enough. */
  drivers: readonly string[];
  /** Label of the nodes on which its plugin runs. */
  label: string;
  /**
   * Whether a driver among the extensions of the release, which all nodes get, also selects a node. That is only safe
   * if a node without such a GPU still boots with the driver.
   */
  countsRelease: boolean;
}

type Facts = Pick<ClusterFacts, "nodes" | "release">;

/**
 * Returns the nodes with GPUs of one vendor: VMs by their `gpu` override, bare-metal machines and VMs with `pciDevices`
 * by the driver among their extensions.
 * @param mappings PCI mappings of the vendor's GPUs; all mappings if undefined
 */
export function gpuNodes(
  { nodes, release }: Facts,
  mappings: readonly string[] | undefined,
  vendor: GpuVendor,
): NodePlan[] {
  const isOfVendor = (mapping: string) => mappings?.includes(mapping) ?? true;
  return nodes.filter((node) => {
    if (node.gpu && isOfVendor(node.gpu.mapping)) return true;
    const canHaveGpu = node.metal !== undefined || node.settings.pciDevices?.some(isOfVendor);
    const extensions = vendor.countsRelease ? requestedExtensions(release, node) : ownExtensions(node);
    return canHaveGpu && extensions.some((name) => vendor.drivers.includes(name));
  });
}

/**
 * With this add-on, Node Feature Discovery sets the GPU label, so the plugin can run on nodes that Orrery has not
 * selected.
 */
const discovery = "node-feature-discovery";

function hasOwnLabel({ settings }: NodePlan, { label }: GpuVendor): boolean {
  return settings.labels?.[label] === "true";
}

/**
 * Returns whether any node has, or can get, the label that the device plugin selects.
 * @param addons settings of the enabled add-ons, by name
 */
export function canRunPlugin(
  facts: Facts,
  mappings: readonly string[] | undefined,
  vendor: GpuVendor,
  addons: Platform["settings"] = {},
): boolean {
  const isLabeled = discovery in addons || facts.nodes.some((node) => hasOwnLabel(node, vendor));
  return isLabeled || gpuNodes(facts, mappings, vendor).length > 0;
}

/** Reports a plugin that runs on no node, and the VMs that have a GPU of `mappings` without its driver. */
export function gpuWarnings(
  facts: Facts,
  mappings: readonly string[] | undefined,
  vendor: GpuVendor,
  platform?: Platform,
): string[] {
  if (platform && discovery in platform.settings) return [];
  const selected = gpuNodes(facts, mappings, vendor);
  const others = facts.nodes.filter((node) => !selected.includes(node) && !hasOwnLabel(node, vendor));
  const hasNode = others.length < facts.nodes.length;
  // Without `mappings`, a PCI device may not be a GPU, so its VM is only reported if the plugin runs on no node.
  const lacking = others.filter(({ settings }) =>
    settings.pciDevices?.some((name) => mappings?.includes(name) ?? !hasNode),
  );
  const add = `add ${vendor.drivers.length > 2 ? `a driver such as ${vendor.drivers[0]}` : vendor.drivers.join(" or ")} to \`extensions\``;
  if (lacking.length > 0) {
    const names = lacking.map(({ name }) => name).join(", ");
    const where = hasNode
      ? `doesn't run on ${names}, where the GPU has no driver`
      : `runs on no node, because the GPU has no driver on ${names}`;
    return [`the plugin ${where}; ${add} of the pool or the node`];
  }
  if (hasNode) return [];
  const device = mappings ? `the mapping ${mappings.join(" or ")}` : "a GPU";
  return [
    `the plugin runs on no node, because no VM has ${device} and no bare-metal machine has the driver; set \`pciDevices\` for a VM, ${add} of a machine, or disable the add-on`,
  ];
}

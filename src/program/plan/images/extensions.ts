/**
 * Finds the Talos system extensions that the stack files request for a node, but that can't start on it. Pure
 * functions.
 */

import type { ClusterConfig, Problem, SharedConfig } from "../../../config/index.ts";
import type { ClusterFacts, MachineRequirement, NodePlan } from "../../../model/facts.ts";
import { requiredPatches } from "../../../talos/config/patches/patches.ts";
import { stackPatches } from "../../../talos/config/patches/stack-patches.ts";
import {
  type ExtensionNeeds,
  isGuest,
  needsOf,
  nvidiaGpu,
  qemuGuest,
  speakerService,
} from "../../../talos/nodes/extension-services.ts";
import { requestedExtensions } from "../../../talos/nodes/node-extensions.ts";
import {
  configuredServices,
  etcFiles,
  hasNvidiaDevice,
  loadedModules,
  pciMappingsOf,
} from "../../../talos/nodes/node-provisions.ts";
import { settingsLayers } from "../../../talos/nodes/node-settings.ts";

export interface ImageContext {
  facts: ClusterFacts;
  config: ClusterConfig;
  shared: SharedConfig;
  /** Patches of add-ons, which can load kernel modules. */
  requirements: readonly MachineRequirement[];
}

/** A requested extension that cannot start on a node. */
export interface Blocked {
  extension: string;
  missing: keyof ExtensionNeeds;
  /** The missing thing, for messages: `the kernel module zfs`. */
  needs: string;
  /** How to provide what is missing. */
  hint: string;
  /** Setting of a pool or a node that names the extension; undefined if the node only inherits it. */
  path?: string;
}

const rebootLoop = "Talos would wait for it and reboot every 70 minutes";

export function blockedExtensions(context: ImageContext, node: NodePlan): Blocked[] {
  const { facts, config, shared, requirements } = context;
  const wanted = requestedExtensions(facts.release, node).map((extension) => ({
    extension,
    ...needsOf(extension, facts.release),
  }));
  const patches = [
    ...(requiredPatches(requirements, node) as Record<string, unknown>[]),
    ...stackPatches(config, node).map(({ content }) => content),
  ];
  const modules = loadedModules(patches);
  const services = [...configuredServices(patches), ...(node.asn === undefined ? [] : [speakerService(facts.release)])];
  const isOwn = (extension: string) => node.metal?.extensions.includes(extension) === true;
  // The stack file doesn't describe the hardware of bare-metal machines, which can be VMs of another hypervisor. So
  // assume that a machine has the hardware for the extensions in its own entry.
  const has = (hardware: string, extension: string) => {
    if (hardware !== nvidiaGpu) return node.metal ? isOwn(extension) : hardware === qemuGuest;
    // Nor does it describe the devices of an imported VM, so a loaded nvidia module counts as a GPU too.
    if (node.metal || node.vm?.isImported) return isOwn(extension) || modules.includes("nvidia");
    return hasNvidiaDevice(pciMappingsOf(node), shared.proxmox);
  };
  return wanted.flatMap(({ extension, hardware, module, configuration, file }): Blocked | [] => {
    const path = pathOf(extension, config, node);
    if (hardware && !has(hardware, extension)) {
      const hint = hardware === nvidiaGpu ? "pass one through with gpu or pciDevices" : "remove the extension";
      // Omit the path for bare metal, so that this isn't an error: the machine can share its pool's extensions with
      // VMs.
      return { extension, missing: "hardware", needs: hardware, hint, ...(node.metal ? {} : { path }) };
    }
    if (module && !modules.includes(module)) {
      const patch = `add the patch { machine: { kernel: { modules: [{ name: ${module} }] } } }`;
      const hint = module === "nvidia" ? `enable the add-on nvidia-device-plugin, or ${patch}` : patch;
      return { extension, missing: "module", needs: `the kernel module ${module}`, hint, path };
    }
    if (file && !etcFiles(patches).includes(file)) {
      const hint = `add a patch with kind: EtcFileConfig and name: ${file}, or add the extension to \`excludedExtensions\``;
      // Always give a path, which makes this an error. Earlier Talos versions need no file, so an upgrade would
      // otherwise drop the extension while its volumes are in use.
      const source = path ?? (config.nodes?.extensions?.includes(extension) ? "nodes.extensions" : "release");
      return { extension, missing: "file", needs: `the file /etc/${file}`, hint, path: source };
    }
    if (!configuration || services.includes(configuration)) return [];
    const hint = `add a patch with kind: ExtensionServiceConfig and name: ${configuration}`;
    return { extension, missing: "configuration", needs: "a configuration", hint, path };
  });
}

/**
 * Returns the setting that requires an extension on a node. Extensions of the release and of `nodes` have none, because
 * they only apply to the nodes that can run them. Any other extension must be able to start on its node.
 */
function pathOf(extension: string, config: ClusterConfig, node: NodePlan): string | undefined {
  const layer = settingsLayers(config, node).findLast(({ settings }) => settings.extensions?.includes(extension));
  // With a custom installer, extensions of `nodes` are required too, because Orrery can't leave them out of it.
  if (!layer || (layer.path === "nodes" && !node.settings.installer)) return undefined;
  return `${layer.path}.extensions[${layer.settings.extensions?.indexOf(extension)}]`;
}

export function blockedProblems({ name }: NodePlan, blocked: readonly Blocked[]): Problem[] {
  return blocked.flatMap(({ extension, needs, hint, path }): Problem | [] => {
    if (path === undefined) return [];
    const message = `needs ${needs}, which ${name} ${isGuest(needs) ? "is not" : "does not have"}`;
    return { path, value: extension, message: `${message}: ${rebootLoop}`, hint };
  });
}

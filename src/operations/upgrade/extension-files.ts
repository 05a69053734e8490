/**
 * Gives upgraded nodes the files in `/etc` that extension services wait for from Talos 1.14 on. Talos 1.13 rejects the
 * documents for these files, even for its next boot, so a node gets them while the new version boots.
 * Source: github.com/siderolabs/talos, v1.14.0: hack/release.toml, "Multipath Configuration".
 */

import { talosHas } from "../../config/talos-versions.ts";
import { documentsOf } from "../../talos/config/configuration-diff.ts";
import { multipath } from "../../talos/nodes/extension-services.ts";
import type { Tools } from "../clients/live-cluster.ts";
import type { NodeAddress } from "../clients/talosctl.ts";
import { configurationText } from "../configuration/configuration-text.ts";

type Document = Record<string, unknown>;

const isFile = ({ kind, name }: Document) => kind === "EtcFileConfig" && name === multipath.file;
const isFormerFile = ({ kind, name }: Document) => kind === "ExtensionServiceConfig" && name === multipath.service;

function hasExtensionFile(configuration: string): boolean {
  return documentsOf(configuration).some(isFile);
}

/** Adds the multipath file from `next` to a node's running configuration, once its Talos version accepts that. */
export async function supplyExtensionFile(node: NodeAddress, next: string, { talosctl }: Tools): Promise<void> {
  if (!hasExtensionFile(next) || !talosHas(await talosctl.version(node), "multipathFile")) return;
  const running = await talosctl.machineConfiguration(node);
  if (hasExtensionFile(running)) return;
  const documents = [
    ...documentsOf(running).filter((each) => !isFormerFile(each)),
    ...documentsOf(next).filter(isFile),
  ];
  await talosctl.applyConfiguration(node, configurationText(documents), ["--mode", "auto"]);
}

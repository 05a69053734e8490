/**
 * Reads and guards the host name in a machine configuration. Talos applies a new name immediately: the kubelet
 * registers a second node, while the pods of the previous node still run.
 * Source: github.com/siderolabs/talos, v1.14.1: internal/app/machined/pkg/controllers/k8s/nodename.go.
 */

import { shortName } from "../../model/node-names.ts";
import { documentsOf, mainDocumentOf } from "../../talos/config/configuration-diff.ts";
import { settingAt } from "../../talos/config/patches/stack-patches.ts";
import type { NodeAddress } from "../clients/talosctl.ts";

/** Returns the settings that determine a node's name, from the v1alpha1 keys or from the newer documents. */
export function namingOf(configuration: string): { hostName?: string; isStable: boolean; hasDomain: boolean } {
  const older = (path: string) => settingAt(mainDocumentOf(configuration), `machine.${path}`);
  const document = (wanted: string) => documentsOf(configuration).find(({ kind }) => kind === wanted) ?? {};
  const { hostname = older("network.hostname"), auto } = document("HostnameConfig");
  const hostName = hostname ? String(hostname) : undefined;
  const usesDomain = (older("kubelet.registerWithFQDN") ?? document("KubeNodeConfig").registerWithFQDN) === true;
  return {
    hostName,
    isStable: !hostName && (auto === "stable" || older("features.stableHostname") === true),
    hasDomain: usesDomain && hostName?.includes(".") !== false,
  };
}

/** Returns the name of a node in Kubernetes; undefined if it comes from DHCP or the machine. */
export function nodeNameIn(configuration: string): string | undefined {
  const { hostName, hasDomain } = namingOf(configuration);
  return hostName && (hasDomain ? hostName : shortName(hostName)).toLowerCase();
}

/** Returns why the configuration at a node's address is that of another planned node, as DHCP can cause. */
export function takenAddressProblem(
  { name, address }: NodeAddress,
  running: string,
  nodes: readonly NodeAddress[],
): string | undefined {
  const other = nodeNameIn(running);
  if (other === name || !nodes.some((node) => node.name === other)) return undefined;
  return `the machine at ${address} is the node ${other}; give that node its own address first`;
}

/** Rejects a patch that gives a node another name than the stack file has for it. */
export function hostNameProblem(node: string, running: string, next: string): string | undefined {
  const name = nodeNameIn(next);
  if (name === undefined || name === node || name === nodeNameIn(running)) return undefined;
  return `a patch would register it in Kubernetes with another name than ${node}; revert the patch for its host name`;
}

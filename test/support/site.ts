/** A small site for tests: a minimal shared stack file, and clusters. */
import { type ClusterConfig, type SharedConfig, stackFileName } from "../../src/config/index.ts";
import { parseCluster, parseShared } from "./parse.ts";

/**
 * Returns the value of `orrery:shared` with three hosts, one shared storage and a release. Top-level keys can be
 * replaced.
 */
export function sharedValue(changes: Record<string, unknown> = {}): Record<string, unknown> {
  return {
    proxmox: {
      hosts: { pve01: { addresses: ["10.255.0.1"] }, pve02: {}, pve03: {} },
      storages: { files: { shared: true, content: ["iso"] }, disks: { shared: true, content: ["images"] } },
      diskStorage: "disks",
      imageStorage: "files",
    },
    releases: {
      stable: {
        talos: "v1.12.0",
        kubernetes: "1.32.10",
        cilium: "1.18.4",
        image: { source: "factory" },
        extensions: [{ name: "siderolabs/bird2", image: "ghcr.io/siderolabs/bird2:2.17.1" }],
        bgpSpeaker: "bird",
      },
    },
    sdn: {},
    ...changes,
  };
}

/** Returns the parsed configuration of {@link sharedValue}. */
export function testShared(changes: Record<string, unknown> = {}): SharedConfig {
  return parseShared(sharedValue(changes), "Pulumi.shared.yaml");
}

/** Returns a cluster's configuration with ID 101 and release `stable` by default. */
export function testCluster(changes: Record<string, unknown> = {}, stack = "sol"): ClusterConfig {
  return parseCluster({ id: 101, release: "stable", ...changes }, stackFileName(stack), stack);
}

/** Settings of an existing network. */
export const externalNetwork = {
  mode: "external",
  nodeSubnets: ["192.168.1.0/24"],
  gateways: ["192.168.1.1"],
  vip: "192.168.1.10",
  podSubnets: ["172.16.0.0/16"],
  serviceSubnets: ["172.17.0.0/16"],
};

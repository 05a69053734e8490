/** Kernel parameters, features of Talos and the installation. */
import type { ClusterFacts, NodePlan } from "../../model/facts.ts";
import type { MachineDescription } from "../infrastructure.ts";
import type { ConfigDocument, MachinePatch } from "./types.ts";

/** Enables routing on every node, and disables automatic addresses on links that are created later. */
export function sysctlsPatch({ addresses }: ClusterFacts): MachinePatch {
  const ipv6 = addresses.nodeSubnets.some(({ family }) => family === "ipv6");
  const ipv4 = addresses.nodeSubnets.some(({ family }) => family === "ipv4");
  return {
    machine: {
      sysctls: {
        ...(ipv4 ? { "net.ipv4.ip_forward": "1" } : {}),
        ...(ipv6
          ? {
              // Cilium and etcd would use an automatic address as the node's own.
              "net.ipv6.conf.all.accept_ra": "0",
              "net.ipv6.conf.default.accept_ra": "0",
              "net.ipv6.conf.all.forwarding": "1",
              // Talos announces a moved VIP only in IPv4; with this parameter, the kernel does it in IPv6.
              "net.ipv6.conf.all.ndisc_notify": "1",
            }
          : {}),
      },
    },
  };
}

/**
 * Enables the local load balancer for the API server, which Cilium uses, and Talos' DNS cache. CoreDNS queries the name
 * servers directly, because forwarding to the host uses a link-local address that BPF masquerading blocks
 * (siderolabs/talos#10002).
 */
export function featuresPatch(): MachinePatch {
  return {
    machine: {
      features: {
        kubePrism: { enabled: true, port: 7445 },
        hostDNS: { enabled: true, forwardKubeDNSToHost: false },
      },
    },
  };
}

/** Sets installer and disk. The image is always set, because the generated default does not contain extensions. */
export function installPatch(
  { installDisk: disk }: Pick<MachineDescription, "installDisk">,
  installer: string,
): MachinePatch {
  if (typeof disk === "string") return { machine: { install: { image: installer, disk } } };
  return { machine: { install: { image: installer, diskSelector: disk } } };
}

/** Sets installer and disk selector, and deletes the disk `/dev/sda` that Talos generates. */
export function selectedDiskPatch(diskSelector: Record<string, string>, installer: string): MachinePatch {
  return { machine: { install: { image: installer, disk: { $patch: "delete" }, diskSelector } } };
}

/** Resets a machine that hangs, with Proxmox' watchdog device or the machine's own. */
export function watchdogPatch(node: NodePlan): ConfigDocument | undefined {
  if (!node.settings.watchdog) return undefined;
  return { apiVersion: "v1alpha1", kind: "WatchdogTimerConfig", device: "/dev/watchdog0", timeout: "2m0s" };
}

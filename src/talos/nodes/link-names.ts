import type { Release } from "../../config/index.ts";

/** Returns whether links are called eth0, eth1 and so on. Images for nocloud boot with `net.ifnames=0`. */
export function hasKernelLinkNames(platform: Release["platform"], kernelArguments: readonly string[]): boolean {
  return platform === "nocloud" || kernelArguments.includes("net.ifnames=0");
}

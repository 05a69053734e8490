import { join } from "node:path";

/** Folder with the example's stack files. Tests do not use those in the project folder, because users change them. */
export const fleet = join(import.meta.dirname, "../../examples/fleet");

/** Folder with the stack files for an EVPN network and FRR. */
export const frr = join(import.meta.dirname, "../../examples/frr");

/**
 * Returns a stack file of an example as tests need it: one minor version of Kubernetes behind, so that they can upgrade,
 * and with downstream clusters that follow their management cluster.
 */
export function forUpgrades(text: string): string {
  return text
    .replace(/^ +# For the downstream clusters of sol\..*/ms, "")
    .replace(/^ +release: downstream\n/gm, "")
    .replace(/kubernetes: 1\.36\.\d+/, "kubernetes: 1.35.12");
}

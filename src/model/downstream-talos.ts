/**
 * Reads the Talos version from objects of Cluster API. Their `talosVersion` only selects the format of the machine
 * configuration.
 */
import { minorOf } from "../config/compatibility.ts";

/** The specification of a TalosConfig. */
export interface BootstrapConfig {
  talosVersion?: string;
  strategicPatches?: string[];
}

/** Returns the version in the tag of an installer, or of the installer in a patch: `v1.14.1`. */
export function installerVersion(text = ""): string | undefined {
  return /installer[^\s:]*:(v\d+\.\d+\.\d+)/.exec(text)?.[1];
}

/** Returns the minor version that machines install: `v1.14`. */
export function installedTalos({ talosVersion, strategicPatches }: BootstrapConfig = {}): string | undefined {
  const version = installerVersion(strategicPatches?.[0]);
  return version ? `v${minorOf(version)}` : talosVersion;
}

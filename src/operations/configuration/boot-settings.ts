import { isDeepStrictEqual } from "node:util";
import { talosHas } from "../../config/talos-versions.ts";
import { changedPathsOf, changesOf, foldedDocumentsOf } from "../../talos/config/configuration-diff.ts";
import { namingOf } from "./host-name.ts";
import { changesStartSettings } from "./start-settings.ts";

/**
 * Returns whether Orrery must reboot a node for a configuration change that Talos applies without a reboot. From 1.14
 * on, Talos never reboots for a change by itself.
 * Source: github.com/siderolabs/talos, v1.14.1: v1alpha1_server.go (`ApplyConfiguration`).
 * @param talos version that the node runs
 */
export function changesBootSettings(running: string, next: string, talos: string): boolean {
  // No Talos version reboots for a new host name, but pods must not run during that change, so it counts too.
  const isRenamed = !isDeepStrictEqual(namingOf(running), namingOf(next));
  return isRenamed || changesStartSettings(foldedDocumentsOf(running), foldedDocumentsOf(next), talos);
}

/** Returns whether a change will need a reboot on a Talos version that the node does not run yet. */
export function rebootsOn(talos: string, running: string, next: string): boolean {
  const isRebootedByTalos = changesOf(running, next).some(
    ({ document, path }) => document.kind === undefined && isReadAtBoot(path.map(String)),
  );
  return (!talosHas(talos, "appliesWithoutReboot") && isRebootedByTalos) || changesBootSettings(running, next, talos);
}

/** Returns whether a change only names another installer, which an installed node does not read. */
export function changesOnlyInstaller(running: string, next: string): boolean {
  return isDeepStrictEqual(changedPathsOf(running, next), ["machine.install.image"]);
}

/**
 * Matches the settings that Talos up to 1.13 applies without a reboot.
 * Source: github.com/siderolabs/talos, v1.13.9: `CanApplyImmediate` in internal/app/machined/pkg/runtime/v1alpha1.
 */
const immediate = new RegExp(
  `^(debug|cluster|machine\\.(${[
    "ca|acceptedCAs|time|certSANs|install|network|sysfs|sysctls|logging|controlPlane|kubelet|kernel|registries|pods",
    "seccompProfiles|nodeAnnotations|nodeLabels|nodeTaints",
    "features\\.(kubernetesTalosAPIAccess|kubePrism|hostDNS|imageCache|nodeAddressSortAlgorithm)",
  ].join("|")}))(\\.|$)`,
);

/** Returns whether Talos up to 1.13 reboots if a setting changes, even from an empty list to none. */
export function isReadAtBoot(path: readonly string[]): boolean {
  return path.length > 0 && !immediate.test(path.join("."));
}

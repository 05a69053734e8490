import type { SharedConfig } from "../../../config/index.ts";
import { type Problem, pathOf, problemIf } from "../../../config/problems.ts";
import type { Release } from "../../../config/shared.ts";
import type { Hazard } from "../../../model/hazard.ts";
import { isSameDevice } from "../../../talos/nodes/node-devices.ts";

type Releases = SharedConfig["releases"];

/**
 * Finds PCI and USB devices that the mappings list more than once. This is only a warning: two names for a device can
 * be intended, and the plans of clusters refuse two nodes that use it.
 */
export function repeatedDevices({ proxmox }: SharedConfig): Problem[] {
  return (["PCI", "USB"] as const).flatMap((kind) => {
    const key = kind === "PCI" ? "pciMappings" : "usbMappings";
    const all = Object.entries(proxmox[key]).flatMap(
      ([name, maps]: [string, { host: string; id: string; path?: string }[]]) =>
        maps.map(({ host, id, path }, index) => ({ name, index, host, device: path ?? id })),
    );
    return all.flatMap(({ name, index, host, device }) => {
      const first = all.find((other) => other.host === host && isSameDevice(kind, other.device, device));
      return problemIf(first?.name !== name, {
        path: pathOf(["proxmox", key, name, index]),
        message: `the device ${device} of ${host} is also in the mapping ${first?.name}, and only one VM can use it`,
        hint: "correct the entry, or remove one of the two",
      });
    });
  });
}

export function extensionHazards(releases: Releases, published: Releases): Hazard[] {
  // Compare with all published releases, because users start an upgrade by copying a release under a new name, with its
  // mistakes.
  const known = Object.entries(published).flatMap(([name, release]) => extensionProblems(name, release));
  return Object.entries(releases)
    .flatMap(([name, release]) => extensionProblems(name, release))
    .map((problem) => ({ problem, isNew: !known.some(({ message }) => message === problem.message) }));
}

function extensionProblems(release: string, { extensions = [], customExtensions = [] }: Release): Problem[] {
  const at = (key: string, index: number) => pathOf(["releases", release, key, index]);
  const all = [
    ...extensions.map((each, index) => ({ ...each, enabled: true, path: at("extensions", index) })),
    ...customExtensions.map((each, index) => ({ ...each, path: at("customExtensions", index) })),
  ].filter(({ enabled }) => enabled);
  return all.flatMap(({ name, image, path }, index): Problem[] => {
    const earlier = all.slice(0, index);
    if (earlier.some((other) => other.name === name)) {
      return [{ path, message: `lists the extension ${name} again`, hint: "remove one of the two" }];
    }
    if (image === undefined) return [];
    // An official extension has the name of its repository. A custom one can have any name.
    const official = image.match(/\/(siderolabs\/[a-z0-9-]+)([:@]|$)/)?.[1];
    const isNamed = official === name || (official !== undefined && index < extensions.length);
    const owner = isNamed ? official : (earlier.find((other) => other.image === image)?.name ?? name);
    return problemIf(owner !== name, {
      path: `${path}.image`,
      value: image,
      message: `is the image of ${owner}, not of ${name}`,
      hint: "correct the image or the name",
    });
  });
}

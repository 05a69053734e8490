import { driver } from "./driver.ts";

/**
 * Adapts a patch: a container has no physical link, Talos requires it to forward DNS, and the digest of the lab's
 * installer is not that of a real image.
 */
export async function forContainer(patch: string, canUpgrade: boolean): Promise<string> {
  const [pinned, installer] = patch.match(/(\S+installer\S+)@sha256:[0-9a-f]+/) ?? [];
  if (canUpgrade && pinned && installer)
    return patch.replace(pinned, `${installer}@${await driver("digest", installer)}`);
  return patch
    .replaceAll("physical: true", "driver: veth")
    .replace("forwardKubeDNSToHost: false", "forwardKubeDNSToHost: true");
}

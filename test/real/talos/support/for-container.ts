import { describeDriver, driver } from "./driver.ts";

/**
 * Adapts a patch or a configuration: a container has no physical link, Talos requires it to forward DNS, and the digest of
 * the lab's installer is not that of a real image. For VMs, the text stays as it is.
 */
export async function forContainer(text: string): Promise<string> {
  const { factory, canReboot, canRunCilium } = await describeDriver();
  if (factory) return text;
  let adapted = text.replaceAll("physical: true", "driver: veth");
  if (!canRunCilium) adapted = adapted.replace("forwardKubeDNSToHost: false", "forwardKubeDNSToHost: true");
  const [pinned, installer] = text.match(/(\S+installer\S+)@sha256:[0-9a-f]+/) ?? [];
  if (!canReboot || !pinned || !installer) return adapted;
  return adapted.replace(pinned, `${installer}@${await driver("digest", installer)}`);
}

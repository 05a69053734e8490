import { describeDriver, driver } from "./driver.ts";

/**
 * Adapts a patch or a configuration: a container has no physical link, Talos requires it to forward DNS, and the digest of
 * the lab's installer is not that of a real image.
 */
export async function forContainer(text: string, canUpgrade: boolean): Promise<string> {
  const [pinned, installer] = text.match(/(\S+installer\S+)@sha256:[0-9a-f]+/) ?? [];
  const adapted = await withDnsForwarding(text.replaceAll("physical: true", "driver: veth"));
  if (!canUpgrade || !pinned || !installer) return adapted;
  return adapted.replace(pinned, `${installer}@${await driver("digest", installer)}`);
}

async function withDnsForwarding(text: string): Promise<string> {
  const forwarding = text.replace("forwardKubeDNSToHost: false", "forwardKubeDNSToHost: true");
  return forwarding === text || (await describeDriver()).canRunCilium ? text : forwarding;
}

import { describeDriver } from "./driver.ts";

/**
 * Adapts a patch or a configuration to the official container, which has no physical link, and must forward DNS to the host.
 * For other nodes, the text stays as it is.
 */
export async function forContainer(text: string): Promise<string> {
  const { factory, registry } = await describeDriver();
  if (factory || registry) return text;
  return text
    .replaceAll("physical: true", "driver: veth")
    .replace("forwardKubeDNSToHost: false", "forwardKubeDNSToHost: true");
}

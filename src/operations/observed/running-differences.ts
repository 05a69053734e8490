/** Compares what a node runs with what the state has stored, or with what the stack files want. Pure functions. */
import { compareVersions } from "../../config/compatibility.ts";
import type { ClusterConfig } from "../../config/index.ts";
import type { Deployed, Versions } from "../../model/facts.ts";
import type { NodeImage } from "../../model/node-image.ts";
import { keptInstaller } from "../../talos/config/kept-nodes.ts";
import { isSameInstaller, schematicIn } from "./configured-versions.ts";
import type { RunningImage, RunningSystem } from "./running-system.ts";

type Content = Pick<NodeImage, "extensions" | "kernelArguments" | "overlay">;

export interface ExpectedSystem extends Versions {
  installer: string;
  /** @default unknown */
  content?: Content;
}

interface SystemDifference {
  /** Such as `runs Talos v1.14.1 instead of v1.14.2`. */
  text: string;
  /**
   * True if the node only needs an upgrade. False if it needs a downgrade, or would only lose what a user has added.
   */
  isBehind: boolean;
}

/**
 * Returns the system that the last successful `up` gave a node; undefined while an upgrade has not finished.
 * @param config has the installers that imported nodes keep. @default Orrery's installers
 */
export function storedSystem(deployed: Deployed, node: string, config?: ClusterConfig): ExpectedSystem | undefined {
  const { release, canaries, upgradingTo } = deployed;
  const { address, image } = deployed.nodes.get(node) ?? {};
  if (!release?.published || upgradingTo || address === undefined) return undefined;
  const { talos, kubernetes, published } = release;
  // A canary (a node that tries the next Talos first) gets no `content`: the stored one is for the previous version.
  if (canaries?.nodes.includes(node)) {
    return { talos: canaries.release.talos, kubernetes, installer: canaries.installers?.[node] ?? "" };
  }
  const installer = published.metalInstallers?.[node] ?? published.vmInstallers?.[node] ?? published.installer;
  return {
    talos,
    kubernetes,
    installer: keptInstaller(config, node, image?.installer ?? installer),
    content: contentOf(image, release),
  };
}

/**
 * Returns what a node's image must contain; undefined for a user's own installer, which can contain more than the stack
 * file lists.
 */
export function contentOf(image: NodeImage | undefined, release: { kernelArguments?: string[] }): Content | undefined {
  if (!image || image.installer) return undefined;
  return { ...image, kernelArguments: image.kernelArguments ?? release.kernelArguments };
}

/** Returns the parts of a running system that the expected one lacks, such as `the extension siderolabs/btrfs`. */
export function surplusOf(running: RunningImage, { installer, content }: ExpectedSystem): string[] {
  const isSame = running.schematic !== undefined && running.schematic === schematicIn(installer);
  return content && !isSame ? partsOnlyIn(running, content) : [];
}

/** Returns how an image differs; undefined if it does not, or if no schematic identifies the expected one. */
export function imageDifference(running: RunningImage, expected: ExpectedSystem): SystemDifference | undefined {
  const schematic = schematicIn(expected.installer);
  if (!schematic || schematic === running.schematic) return undefined;
  const surplus = surplusOf(running, expected);
  const missing = expected.content ? partsOnlyIn(expected.content, running) : [];
  const texts = [
    ...(missing.length > 0 ? [`lacks ${missing.join(", ")}`] : []),
    ...(surplus.length > 0 ? [`also has ${surplus.join(", ")}`] : []),
  ];
  if (texts.length > 0) return { text: texts.join(", and "), isBehind: surplus.length === 0 };
  // Talos' own images have no schematic to compare, so they count as equal.
  if (!running.schematic) return undefined;
  return { text: `runs the schematic ${running.schematic} instead of ${schematic}`, isBehind: false };
}

/** Returns how a node's versions and image differ from the expected ones; undefined if they do not. */
export function systemDifference(running: RunningSystem, expected: ExpectedSystem): SystemDifference | undefined {
  const versions = [
    { part: "Talos", runs: running.talos, wanted: expected.talos },
    ...[...new Set([running.kubernetes, running.kubelet])]
      .filter(Boolean)
      .map((runs) => ({ part: "Kubernetes", runs, wanted: expected.kubernetes })),
  ].filter(({ runs, wanted }) => compareVersions(runs, wanted) !== 0);
  const image = imageDifference(running.image, expected);
  const texts = versions.map(({ part, runs, wanted }) => `runs ${part} ${runs} instead of ${wanted}`);
  if (image) texts.push(image.text);
  if (texts.length === 0) return undefined;
  const isNewer = versions.some(({ runs, wanted }) => compareVersions(runs, wanted) > 0);
  const hasOlderTalos = compareVersions(running.talos, expected.talos) < 0;
  return { text: texts.join(", and "), isBehind: !isNewer && (hasOlderTalos || image?.isBehind !== false) };
}

/**
 * Reports a configuration that names another installer than expected.
 * An interrupted run can have upgraded a node without applying its configuration.
 */
export function installerDifference(running: RunningSystem, expected: ExpectedSystem): SystemDifference | undefined {
  if (isSameInstaller(running.installer, expected.installer)) return undefined;
  return { text: "has a configuration with another installer", isBehind: true };
}

function partsOnlyIn(one: Content, other: Content): string[] {
  // Without its schematic, a node reports extensions without their publisher, and no kernel arguments.
  const short = (name: string) => name.split("/").at(-1);
  const extensions = one.extensions.filter((name) => !other.extensions.map(short).includes(short(name)));
  const words = (one.kernelArguments ?? []).filter((word) => other.kernelArguments?.includes(word) === false);
  return [
    ...extensions.map((name) => `the extension ${name}`),
    // Hide the value, because it can be a token.
    ...words.map((word) => `the kernel argument ${word.replace(/=.*/s, "=...")}`),
    ...(one.overlay && one.overlay.name !== other.overlay?.name ? [`the overlay ${one.overlay.name}`] : []),
  ];
}

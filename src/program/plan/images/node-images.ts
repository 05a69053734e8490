/** Plans the image of each node. Pure functions. */

import { withoutDigest } from "../../../../components/talos-image/image-names.ts";
import { installerOf } from "../../../../components/talos-image/image-plan.ts";
import { schematicId, schematicOf } from "../../../../components/talos-image/schematic.ts";
import { type Problem, type Release, uniqueByPath } from "../../../config/index.ts";
import { forAllNodes } from "../../../config/problems.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import type { Deployed, NodePlan } from "../../../model/facts.ts";
import { joinTruncated } from "../../../model/truncate-list.ts";
import { foldedPatch, pathIn } from "../../../talos/config/forms/fold.ts";
import { stackPatches } from "../../../talos/config/patches/stack-patches.ts";
import { isGuest, needsOf, qemuGuest, speakerService } from "../../../talos/nodes/extension-services.ts";
import { releaseExtensions, requestedExtensions } from "../../../talos/nodes/node-extensions.ts";
import { fixedImageProblems } from "../guards/upgrades/image-changes.ts";
import { type Blocked, blockedExtensions, blockedProblems, type ImageContext } from "./extensions.ts";
import { kernelArgumentsOf } from "./kernel-arguments.ts";
import { ownInstallerOf, ownInstallerProblems, unusedSettings } from "./own-installer.ts";
import { machineOf, variantOf, variantProblems } from "./variants.ts";

interface NodeImages {
  /** Nodes of the cluster, each with its image. */
  nodes: NodePlan[];
  problems: Problem[];
  warnings: string[];
  /** Paths of patches that set the installer that their nodes get anyway, as in configurations from other tools. */
  repeatedInstallers: string[];
}

/** A warning that several nodes can share. */
interface Notice {
  node: string;
  /** Text with `{nodes}` for their names. */
  text: string;
}

export function planNodeImages(context: ImageContext, deployed?: Deployed): NodeImages {
  const { facts, config } = context;
  const planned = facts.nodes.map((member) => {
    const blocked = blockedExtensions(context, member);
    const variant = {
      ...variantOf(facts.release, machineOf(config, member)?.machine),
      ...(ownInstallerOf(facts.release, member) ?? kernelArgumentsOf(facts.release, member)),
    };
    const requested = { ...variant, extensions: requestedExtensions(facts.release, member) };
    const isKept = blocked.length > 0 && isInstalledUnchecked({ ...member, image: requested }, facts.release, deployed);
    const extensions = requested.extensions.filter((name) => !blocked.some(({ extension }) => extension === name));
    const image = isKept ? { ...requested, keepsExtensions: true as const } : { ...variant, extensions };
    const node = { ...member, image };
    const problems = [
      ...blockedProblems(node, blocked),
      ...variantProblems(context, node),
      ...ownInstallerProblems(context, node),
    ];
    const texts = [
      ...(isKept ? keptTexts : omittedTexts)(blocked, facts.release),
      ...otherTexts(node, facts.release),
      ...unusedSettings(config, node).map((path) => `${path} has no effect on {nodes}, because of a custom installer`),
    ];
    return { name: node.name, node, problems, notices: texts.map((text) => ({ node: node.name, text })) };
  });
  const nodes = planned.map(({ node }) => node);
  const problems = [
    ...forAllNodes(planned, (each) => each.problems),
    ...(deployed ? fixedImageProblems(deployed, context, nodes) : []),
  ];
  const repeated = repeatedInstallers(context, nodes);
  const warnings = [
    ...merged(planned.flatMap(({ notices }) => notices)),
    ...repeated.map((path) => `${path} is already the installer of the release; remove it before the next upgrade`),
    ...Object.entries(config.downstream?.clusters ?? {}).flatMap(([name, { release = config.release }]) =>
      downstreamImageWarnings(name, context.shared.releases[release] ?? facts.release),
    ),
  ];
  return { nodes, problems: uniqueByPath(problems), warnings, repeatedInstallers: repeated };
}

function repeatedInstallers({ config, facts }: ImageContext, nodes: readonly NodePlan[]): string[] {
  const uses = nodes.flatMap((node) =>
    stackPatches(config, node).flatMap(({ path, content }) => {
      const image = valueAt(foldedPatch(content).older, ["machine", "install", "image"]);
      return image
        ? {
            path: `${path}.${pathIn(content, "machine.install.image")}`,
            isSame: image === installerOf(facts.release, node),
          }
        : [];
    }),
  );
  return [...Map.groupBy(uses, ({ path }) => path)].flatMap(([path, all]) =>
    all.every(({ isSame }) => isSame) ? path : [],
  );
}

/**
 * Returns whether a node already runs this image, and was installed before Orrery checked whether extensions can start.
 * Another image would reboot the node, so it keeps this one until its next upgrade.
 */
function isInstalledUnchecked(node: NodePlan, release: Release, deployed?: Deployed): boolean {
  const { address, image } = deployed?.nodes.get(node.name) ?? {};
  const { talos, published } = deployed?.release ?? {};
  if (address === undefined || !published || (image && !image.keepsExtensions)) return false;
  if (talos !== release.talos || published.schematic !== schematicId(schematicOf(release))) return false;
  const before = node.metal ? published.metalInstallers?.[node.name] : published.installer;
  return before === undefined || withoutDigest(before) === installerOf(release, node);
}

function keptTexts(blocked: readonly Blocked[]): string[] {
  return blocked.map(
    ({ extension, needs }) =>
      `the extension ${extension} needs ${needs}, and can make {nodes} reboot every 70 minutes; ` +
      "the next upgrade removes it there; to remove it now, add it to `excludedExtensions`",
  );
}

/** Warns about omitted extensions, except for missing hardware and the BGP daemon, which nothing could use there. */
function omittedTexts(blocked: readonly Blocked[], release: Release): string[] {
  return blocked
    .filter(({ missing, extension }) => missing !== "hardware" && !isSpeaker(extension, release))
    .map(
      ({ extension, needs, hint }) =>
        `the extension ${extension} is not installed on {nodes}, because it needs ${needs}; ` +
        `${hint}, or add it to \`excludedExtensions\``,
    );
}

function otherTexts({ image, metal, asn }: NodePlan, release: Release): string[] {
  const extensions = image?.extensions ?? [];
  const agents = (metal?.extensions ?? []).flatMap((name) => {
    const { hardware = "" } = needsOf(name, release);
    if (!isGuest(hardware)) return [];
    return `the extension ${name} needs ${hardware}; remove it from {nodes} if that is a physical machine, which would reboot every 70 minutes`;
  });
  const speaker = releaseExtensions(release).find((name) => isSpeaker(name, release));
  if (asn === undefined || !speaker || extensions.some((name) => isSpeaker(name, release))) return agents;
  return [...agents, `the network uses BGP, but no routes are announced for {nodes} without the extension ${speaker}`];
}

function isSpeaker(extension: string, release: Release): boolean {
  const { configuration } = needsOf(extension, release);
  return configuration !== undefined && configuration === speakerService(release);
}

function merged(notices: readonly Notice[]): string[] {
  return [...Map.groupBy(notices, ({ text }) => text)].map(([text, group]) => {
    const names = group.map(({ node }) => node);
    const list = joinTruncated(names, 4, { keep: 3 });
    return text.replace("{nodes}", list);
  });
}

/**
 * Warns about extensions that cannot start on downstream machines.
 * Machines of Cluster API all get the image of their release, and no devices or patches for its extensions.
 */
export function downstreamImageWarnings(cluster: string, release: Release): string[] {
  return releaseExtensions(release).flatMap((extension) => {
    const { hardware = "", module, configuration, file } = needsOf(extension, release);
    const isBlocked = module ?? configuration ?? file ?? (isGuest(hardware) && hardware !== qemuGuest);
    if (!isBlocked) return [];
    return `cluster ${cluster}: the extension ${extension} of its release cannot start on its machines, which then reboot every 70 minutes; use a release without it`;
  });
}

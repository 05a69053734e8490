/** Refuses image changes that an installed node can't make, or can't make in one step. Pure functions. */

import { cli, needsRealCluster } from "../../../../config/command-name.ts";
import { type Problem, problemIf, sharedKey, stackFileName } from "../../../../config/index.ts";
import { httpFactoryOf } from "../../../../model/factory-mirror.ts";
import type { Deployed, DeployedNode, NodePlan } from "../../../../model/facts.ts";
import { addAgainHint, removalSteps } from "../../../../model/removal-hints.ts";
import { guestAgent, needsOf } from "../../../../talos/nodes/extension-services.ts";
import { hasKernelLinkNames } from "../../../../talos/nodes/link-names.ts";
import { hasNvidiaDevice } from "../../../../talos/nodes/node-provisions.ts";
import { settingsPath } from "../../../../talos/nodes/node-settings.ts";
import { sharedStack } from "../../../names.ts";
import type { ImageContext } from "../../images/extensions.ts";
import { machineOf } from "../../images/variants.ts";

interface Change extends ImageContext {
  node: NodePlan;
  before: DeployedNode;
  release: Deployed["release"];
}

/**
 * Refuses image changes that an installed node cannot make, such as another architecture.
 * @param nodes with their planned images
 */
export function fixedImageProblems(deployed: Deployed, context: ImageContext, nodes: readonly NodePlan[]): Problem[] {
  return nodes.flatMap((node) => {
    const before = deployed.nodes.get(node.name);
    if (!before) return [];
    const change = { ...context, node, before, release: deployed.release };
    const checks = [
      architectureProblems,
      secureBootProblems,
      overlayProblems,
      agentProblems,
      gpuProblems,
      linkNameProblems,
      factoryProblems,
    ];
    return checks.flatMap((check) => check(change));
  });
}

/**
 * Returns the setting to blame: a key of the release in `Pulumi.shared.yaml`, or the cluster's `release` if the cluster
 * has switched to another one.
 */
function inRelease({ facts, release }: Change, key: string): Pick<Problem, "file" | "path"> {
  if (release && release.name !== facts.releaseName) return { path: "release" };
  return { file: stackFileName(sharedStack), path: `${sharedKey}.releases.${facts.releaseName}.${key}` };
}

/**
 * Refuses another architecture. An Image Factory's installers are multi-arch, so bare-metal machines that use one are
 * exempt.
 */
function architectureProblems(change: Change): Problem[] {
  const { node, release, facts } = change;
  const { architecture, image } = facts.release;
  const before = release?.architecture ?? architecture;
  return problemIf(before !== architecture && (node.vm || image.source === "imager"), {
    ...inRelease(change, "architecture"),
    message: `${node.name} runs on ${before}, and cannot boot an image for ${architecture}`,
    hint: `use a release with architecture: ${before}`,
  });
}

/**
 * Refuses to turn Secure Boot on or off. Only the boot image enrolls the keys in the firmware, which then refuses
 * unsigned systems.
 * Source: siderolabs/docs, secureboot.mdx.
 */
function secureBootProblems(change: Change): Problem[] {
  const { node, before, release, config } = change;
  const own = machineOf(config, node);
  const inherited = release?.image?.source === "factory" && release.image.secureBoot === true;
  const was = before.image ? before.image.secureBoot === true : inherited;
  return problemIf(was !== (node.image?.secureBoot === true), {
    ...(own ? { path: `${own.path}.secureBoot` } : inRelease(change, "image.secureBoot")),
    message: `${node.name} was installed ${was ? "with" : "without"} Secure Boot, which an upgrade cannot change`,
    hint: own
      ? `set secureBoot: ${was}, or ${removalSteps(node.role, "the machine")}, boot the other image, then add it again`
      : `keep this cluster on a release ${was ? "with" : "without"} Secure Boot, and add another release for new clusters`,
  });
}

/**
 * Refuses another overlay image, because the installer writes its overlay's boot loader. Another board of the same
 * family, or other options, are ordinary upgrades.
 */
function overlayProblems({ node, before, config }: Change): Problem[] {
  const was = before.image?.overlay?.image;
  return problemIf(was !== undefined && node.metal && !node.image?.installer && was !== node.image?.overlay?.image, {
    path: `${machineOf(config, node)?.path}.overlay`,
    message: `${node.name} was installed with an overlay of ${was}, and would not boot without it`,
    hint: `restore it; for another board, ${removalSteps(node.role, "the machine")}, then add the new one`,
  });
}

/**
 * Refuses a new Image Factory without TLS until the nodes have its HTTP mirror. A node pulls the installer of an
 * upgrade before it gets the new configuration with that mirror.
 */
function factoryProblems(change: Change): Problem[] {
  const { before, release, facts, config, shared } = change;
  const url = httpFactoryOf(facts.release);
  if (!url || !release?.image || before.address === undefined || httpFactoryOf(release)?.host === url.host) return [];
  return problemIf(!(url.host in shared.registryMirrors || url.host in config.machine.registryMirrors), {
    ...inRelease(change, "image.url"),
    message: `running nodes would use HTTPS to pull their installers from ${url.host}`,
    hint: `with the previous Image Factory, add "${url.host}": ["${url.origin}"] to registryMirrors and deploy the cluster first`,
  });
}

/**
 * Refuses kernel arguments that rename network interfaces. After an upgrade, a node boots with its previous
 * configuration, which has the old names.
 */
function linkNameProblems({ node, before, release, config, facts }: Change): Problem[] {
  const { image, metal } = node;
  const [old, next] = [before.image?.kernelArguments, image?.kernelArguments];
  if (before.address === undefined || !(old ?? next) || image?.installer || before.image?.installer) return [];
  const isByName = !metal || (metal.bond ? !metal.bond.links[0]?.includes(":") : metal.interface !== undefined);
  const platform = metal ? "metal" : facts.release.platform;
  const was = hasKernelLinkNames(platform, old ?? release?.kernelArguments ?? []);
  return problemIf(isByName && was !== hasKernelLinkNames(platform, next ?? facts.release.kernelArguments), {
    path: settingsPath(config, node, "kernelArguments"),
    message: `would rename the network interfaces of ${node.name}, which would lose its connection`,
    hint: `restore net.ifnames; ${addAgainHint(node.role)}`,
  });
}

/**
 * Refuses to add the guest agent to a running VM. Proxmox VE only adds the agent's port when it starts a VM, and not
 * when an upgrade reboots it.
 */
function agentProblems(change: Change): Problem[] {
  const { node, before, config } = change;
  const isAdded = node.vm && isRunning(before) && !before.hasAgent && node.image?.extensions.includes(guestAgent);
  const isOwn = node.settings.extensions?.includes(guestAgent);
  const wasInRelease = change.release?.extensions?.some(({ name }) => name === guestAgent) ?? true;
  // If the state lacks the node's image, assume that it has the extension, unless its deployed release lacked it.
  return problemIf(isAdded && (before.image ? !before.image.extensions.includes(guestAgent) : !wasInRelease), {
    ...(isOwn ? { path: settingsPath(config, node, "extensions") } : inRelease(change, "extensions")),
    message: `cannot add ${guestAgent} to ${node.name}, whose VM has no port for the agent until it is powered off and on`,
    hint: `for one VM at a time, run \`${needsRealCluster(`qm set ${before.vmId} --agent 1`)}\`, shut it down and start it; then run \`${cli("pulumi")} refresh\` and \`up\``,
  });
}

/**
 * Refuses to change a GPU together with its extension, because the VM changes before its image, and must be able to
 * boot in between.
 */
function gpuProblems({ node, before, config, shared, facts }: Change): Problem[] {
  if (!node.vm || !before.image || !isRunning(before)) return [];
  const withService = (extensions: string[] = []) =>
    extensions.find((name) => needsOf(name, facts.release).module === "nvidia");
  const [installed, next] = [withService(before.image.extensions), withService(node.image?.extensions)];
  const had = hasNvidiaDevice(before.pciMappings ?? [], shared.proxmox);
  const mappings = [node.gpu?.mapping ?? [], node.settings.pciDevices ?? []].flat();
  const path = settingsPath(config, node, "extensions");
  return [
    ...problemIf(installed && had && !hasNvidiaDevice(mappings, shared.proxmox), {
      path,
      message: `cannot remove the GPU of ${node.name} while it runs ${installed}, which does not start without one`,
      hint: "restore the GPU, remove or exclude the extension, deploy the cluster, then remove the GPU",
    }),
    ...problemIf(next && !installed && !had && !before.hasAgent, {
      path,
      message: `cannot add ${next} to ${node.name}, whose VM has no guest agent and gets its GPU when it is powered off and on`,
      hint: "deploy the GPU without the extension, shut the VM down and start it, then add the extension",
    }),
  ];
}

function isRunning({ vmId, address, isOff }: DeployedNode): boolean {
  return vmId !== undefined && address !== undefined && !isOff;
}

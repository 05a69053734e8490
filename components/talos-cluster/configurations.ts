/** The machine configurations of a cluster's nodes. */

import * as pulumi from "@pulumi/pulumi";
import {
  type GetConfigurationArgs,
  getConfiguration,
  getConfigurationOutput,
} from "@pulumiverse/talos/machine/getConfiguration.js";
import type { Secrets } from "@pulumiverse/talos/machine/secrets.js";
import type { Canaries } from "../../src/model/canaries.ts";
import type { ClusterFacts, Deployed, MachineRequirement, NodePlan } from "../../src/model/facts.ts";
import { observe } from "../../src/model/observation.ts";
import type { MaybeObserved } from "../../src/model/observed.ts";
import { revealed } from "../../src/model/secret-marks.ts";
import { isMocked } from "../../src/operations/sdk-patches/mock-monitor.ts";
import { bootTimeoutWarning } from "../../src/talos/config/boot-timeout.ts";
import { generationOf } from "../../src/talos/config/checks/index.ts";
import { startsWithFixedVolumes } from "../../src/talos/config/disk-volumes.ts";
import { documentForm, hasDocuments, olderForm } from "../../src/talos/config/forms/versions.ts";
import { nodeConfiguration } from "../../src/talos/config/node-configuration.ts";
import { currentForm, flagsOf } from "../../src/talos/config/patches/patch-forms.ts";
import { clusterPatches } from "../../src/talos/config/patches/patches.ts";
import { SimilarNodes } from "../../src/talos/config/similar-nodes.ts";
import type { PatchForm } from "../../src/talos/config/types.ts";
import type { MachineContext } from "../../src/talos/infrastructure.ts";
import { resolveTexts, type SecretKeys } from "../secrets/secret-references.ts";
import { type AppliedConfiguration, appliedConfiguration } from "./applied-configuration.ts";
import { guessedForms } from "./guessed-forms.compat.ts";

export interface ConfigurationArgs extends MachineContext {
  /** Cluster in the state of the stack, with the answers of the running systems. */
  deployed: MaybeObserved;
  /** Installers of bare-metal machines by node name. */
  metalInstallers: Record<string, pulumi.Input<string>>;
  /** Installers of VMs with their own extensions, by node name. */
  vmInstallers: Record<string, pulumi.Input<string>>;
  /** The nodes that are upgraded first, with the Talos installers of the new release. @default none */
  canaries?: Canaries & { installers: Record<string, pulumi.Input<string>> };
  /** Requirements of add-ons for the machines. */
  requirements: readonly MachineRequirement[];
  /** Secrets that patches refer to. */
  secretKeys: SecretKeys;
}

interface Cluster {
  secrets: Secrets;
  deployed: Deployed;
  parent: pulumi.Resource;
}

/** Texts of a node's patches. They can contain secrets. */
type Patches = pulumi.Output<string[]>;

interface Configurations {
  /** The secret configuration of each node, by name. */
  configurations: Map<string, pulumi.Output<string>>;
  /** The version of Orrery's own patches (the "form") that each node has, to be stored in the state. */
  forms: Map<string, AppliedConfiguration["record"]>;
}

/** Generates each node's Talos machine configuration from the cluster's secrets and the node's patches. */
export function renderConfigurations(args: ConfigurationArgs, cluster: Cluster): Configurations {
  const { image, metalInstallers, vmInstallers, secretKeys, facts, deployed } = args;
  const patchesIn = onceForEachForm((form) => clusterPatches({ ...args, ...form }));
  const similar = new SimilarNodes();
  const nodes = facts.nodes.map((node) => {
    const own = args.canaries?.installers[node.name] ?? metalInstallers[node.name] ?? vmInstallers[node.name];
    const installer = pulumi.output(own ?? image.installer);
    const patches = (form: PatchForm): Patches =>
      installer.apply((each) => pulumi.all(resolveTexts(patchesIn(form)(node, each), secretKeys)));
    // Use Pulumi's Talos provider for the Talos versions that its library can read, because deployed nodes have the
    // text that it generates. Newer versions need `talosctl`.
    const generate = onceForEachForm((form) =>
      hasDocuments(facts.release.talos)
        ? withTalosctl(facts, node, patches(form), cluster, similar)
        : withProvider(facts, node, patches(form), cluster),
    );
    const applied = appliedConfiguration(deployed.nodes.get(node.name), {
      next: { name: currentForm, ...(startsWithFixedVolumes(args, node) && { hasFixedVolumes: true }) },
      generate: (form) => generate(flagsOf(form)),
      guesses: guessedForms(facts, node).map(
        ({ form, isOfProvider }) =>
          () =>
            isOfProvider ? formerText(facts, node, patches(form), cluster) : generate(form),
      ),
    });
    return { name: node.name, ...applied };
  });
  // Warn from the finished texts, because only they show whether a node keeps an earlier version of the patches.
  pulumi.all(nodes.map(({ text }) => text)).apply((texts) => {
    const warning = isMocked() ? undefined : bootTimeoutWarning(args, texts);
    if (warning) void pulumi.log.warn(warning);
  });
  return {
    configurations: new Map(nodes.map(({ name, text }) => [name, pulumi.secret(text)])),
    forms: new Map(nodes.map(({ name, record }) => [name, record])),
  };
}

function onceForEachForm<T>(create: (form: PatchForm) => T): (form: PatchForm) => T {
  const results = new Map<string, T>();
  return (form) => {
    const key = JSON.stringify(form);
    const result = results.get(key) ?? create(form);
    results.set(key, result);
    return result;
  };
}

function withTalosctl(facts: ClusterFacts, node: NodePlan, patches: Patches, cluster: Cluster, similar: SimilarNodes) {
  return pulumi.all([cluster.secrets.machineSecrets, patches]).apply(async ([secrets, texts]) => {
    // In a destroy, `facts` is planned without the state and can lack the configuration version, so take it from the
    // state.
    const { firstTalos = documentForm, nodes } = cluster.deployed;
    const configurationVersion = facts.configurationVersion ?? (firstTalos === documentForm ? firstTalos : olderForm);
    const plain = revealed<object>(secrets);
    if (!plain && isMocked()) return mockedConfiguration(texts);
    const appliedHash = nodes.get(node.name)?.configurationHash;
    return similar.configuration({ role: node.role, patches: texts, appliedHash }, () =>
      nodeConfiguration(generationOf({ ...facts, configurationVersion }, node), plain, texts),
    );
  });
}

function withProvider(facts: ClusterFacts, node: NodePlan, patches: Patches, { secrets, parent }: Cluster) {
  const { machineConfiguration } = getConfigurationOutput(requestFor(facts, node, patches, secrets), { parent });
  // Combine the result with its inputs to keep their dependencies, which the SDK drops if a preview does not know an
  // argument.
  return pulumi
    .all([machineConfiguration, patches, secrets.urn])
    .apply(([text, texts]) => (!text && isMocked() ? mockedConfiguration(texts) : text));
}

/** Mocks have no keys from which a configuration could be generated, so a test gets the node's patches instead. */
function mockedConfiguration(patches: string[]): string {
  return patches.join("\n---\n");
}

/**
 * Returns a Talos 1.14 configuration as Pulumi's Talos provider generates it, with other quoting than `talosctl`. A
 * node that an earlier Orrery configured can still have this text. The result is empty if the provider rejects a newer
 * setting. Only `getConfiguration` lets us catch that error; `getConfigurationOutput` doesn't.
 */
function formerText(facts: ClusterFacts, node: NodePlan, patches: Patches, { secrets, parent }: Cluster) {
  const request = requestFor(facts, node, patches, secrets) as unknown as GetConfigurationArgs;
  return patches.apply(async () => {
    const result = await observe(() => getConfiguration(request, { parent }));
    return result.isKnown ? result.value.machineConfiguration : "";
  });
}

function requestFor(facts: ClusterFacts, node: NodePlan, patches: Patches, secrets: Secrets) {
  return {
    clusterName: facts.name,
    clusterEndpoint: facts.addresses.endpoint,
    machineType: node.role,
    machineSecrets: pulumi.secret(secrets.machineSecrets),
    talosVersion: facts.configurationVersion ?? facts.release.talos,
    kubernetesVersion: facts.release.kubernetes,
    configPatches: patches,
    docs: false,
    examples: false,
  };
}

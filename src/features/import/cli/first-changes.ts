/** Lists what the first `up` after an import changes on the nodes. */

import { messageOf } from "../../../model/message.ts";
import { StoredResources } from "../../../model/stored-resources.ts";
import { runsSystem, versionsIn } from "../../../operations/observed/configured-versions.ts";
import type { ClusterPlan } from "../../../program/plan/plan.ts";
import { parseDocuments } from "../../../talos/config/configuration-diff.ts";
import { earlierForms, fixedVolumesForm } from "../../../talos/config/earlier-forms.compat.ts";
import type { PatchForm } from "../../../talos/config/types.ts";
import { differencesOf, writtenDocuments } from "../operations/differences.ts";
import { listedChanges, secretChanges } from "../operations/listed-changes.ts";
import type { RunningNode } from "../operations/running-node.ts";
import { encryptionRecordOf, keptIssuerIn } from "./kept-settings.ts";
import { formatOf, plannedConfiguration, timeRecordOf } from "./planned-configuration.ts";

/** Returns the Talos version whose format the configurations of an imported cluster get. */
export function importedFormat(plan: ClusterPlan, controlPlane: RunningNode): string {
  return plan.config.kept?.format ?? formatOf(plan, controlPlane);
}

type Secrets = Record<string, string | undefined>;

/**
 * Returns one warning for each change, with the nodes that it affects.
 * @param nodes with a control plane
 * @param secrets values of the stack's secret keys. @default they were read from the nodes
 */
export function firstChanges(plan: ClusterPlan, nodes: readonly RunningNode[], secrets?: Secrets): string[] {
  const controlPlane = nodes.find(({ role }) => role === "controlplane") as RunningNode;
  const tokenIssuer = keptIssuerIn(parseDocuments(controlPlane.configuration), plan.facts.addresses.endpoint);
  const facts = { ...plan.facts, tokenIssuer, configurationVersion: importedFormat(plan, controlPlane) };
  const changes = nodes.flatMap((node) => changesOf({ ...plan, facts }, node, secrets).map((text) => ({ text, node })));
  return [...Map.groupBy(changes, ({ text }) => text)].map(
    ([text, group]) => `on ${group.map(({ node }) => node.name).join(", ")}, the first \`up\` ${text}`,
  );
}

function changesOf(plan: ClusterPlan, node: RunningNode, secrets?: Secrets): string[] {
  const { name, talos, configuration, schematic } = node;
  const withoutDigest = (text: string) => text.replace(/(installer\S*)@sha256:[0-9a-f]{64}/, "$1");
  const nodes = new Map([
    [name, { address: node.address, ...timeRecordOf(configuration), ...encryptionRecordOf(configuration) }],
  ]);
  const deployed = { nodes, clusterNames: [], hasSecrets: true, urns: [], resources: StoredResources.none };
  const compare = (form: PatchForm) => {
    const planned = plannedConfiguration(plan, name, { ...form, deployed });
    const [own = [], next = []] = [configuration, planned].map(withoutDigest).map(writtenDocuments);
    return { planned, own, next, differences: differencesOf(own, next) };
  };
  try {
    const { planned, own, next, differences } = compare({});
    const ofSecrets = secrets ? secretChanges(own, next, secrets, talos) : [];
    // A node keeps an earlier form of Orrery's patches as long as nothing else changes.
    const forms = [fixedVolumesForm, ...(plan.config.kept ? [] : earlierForms)];
    const isUnchanged = differences.length === 0 || forms.some((form) => compare(form).differences.length === 0);
    const wanted = versionsIn(planned);
    const system = `Talos ${talos} ${schematic ? `with the schematic ${schematic}` : "without a schematic"}`;
    return [
      ...(runsSystem({ ...versionsIn(configuration), talos, schematic }, plan.facts.release.talos, wanted)
        ? []
        : [`replaces ${system} by ${wanted.installer}, with a reboot`]),
      ...(isUnchanged ? [] : listedChanges(differences, talos).map((text) => `changes ${text}`)),
      ...ofSecrets,
    ];
  } catch (error) {
    return [`can change any setting, because they cannot be compared: ${messageOf(error)}`];
  }
}

/** The resources that an import writes before the engine runs, because no provider can read them. */
import { createRequire } from "node:module";
import type { DeploymentResource } from "../../../cli/state/format.ts";
import { defaultProvider, withSchemaVersion } from "../../../cli/state/private-fields.ts";
import { ConfigError, clusterKey, locate, stackFileName } from "../../../config/index.ts";
import type { DeployedNode, KubernetesObject } from "../../../model/facts.ts";
import { types } from "../../../model/resource-types.ts";
import { StoredResources } from "../../../model/stored-resources.ts";
import { providerReference, type StackName, urnOf } from "../../../model/urn.ts";
import { fixedImageProblems } from "../../../program/plan/guards/upgrades/image-changes.ts";
import type { ClusterPlan } from "../../../program/plan/plan.ts";
import { parseDocuments } from "../../../talos/config/configuration-diff.ts";
import { sha256 } from "../../../util/checksums.ts";
import { recordedImage } from "../operations/installed-image.ts";
import type { Survey } from "../operations/survey.ts";
import { encryptionRecordOf, keptIssuerIn } from "./kept-settings.ts";
import { timeRecordOf } from "./planned-configuration.ts";

/** Returns the stack itself, and the mark of an unfinished import. */
export function markedStack(name: StackName): DeploymentResource[] {
  const root = { urn: rootOf(name), type: types.stack, custom: false };
  const urn = urnOf(name, [types.unfinishedImport], "import");
  return [root, { urn, type: types.unfinishedImport, custom: false, parent: root.urn }];
}

/** An import stores no Kubernetes objects. These records stand in for some until the first complete `up` deletes them. */
function labelRecords(name: StackName, secrets: KubernetesObject[] = []): DeploymentResource[] {
  const type = types.importedLabels;
  return secrets.map((outputs) => ({
    urn: urnOf(name, [type], outputs.metadata.name),
    type,
    custom: false,
    parent: rootOf(name),
    outputs,
  }));
}

/**
 * Returns the cluster with its configured nodes. Its secrets have no values yet.
 * @param talosVersion whose format the machine configurations have
 * @param hosts on which the program must plan VMs, by node. @default those of a new cluster
 */
export function runningCluster(
  name: StackName,
  { facts }: ClusterPlan,
  survey: Survey,
  talosVersion: string,
  hosts: ReadonlyMap<string, string> = new Map(),
) {
  const records = nodeRecordsOf(facts, survey);
  for (const [node, host] of hosts) records.set(node, { ...records.get(node), host });
  const documents = survey.nodes.flatMap(({ configuration }) => parseDocuments(configuration));
  const tokenIssuer = keptIssuerIn(documents, facts.addresses.endpoint);
  const cluster = {
    urn: urnOf(name, [types.talosCluster], facts.name),
    type: types.talosCluster,
    custom: false,
    parent: rootOf(name),
    outputs: {
      ...(tokenIssuer ? { tokenIssuer } : {}),
      nodes: Object.fromEntries(records),
    },
  };
  const plugin = createRequire(import.meta.url)("@pulumiverse/talos/package.json").pulumi;
  const talos = defaultProvider(name, types.talosProvider, plugin);
  const child = (type: string, child: string) => {
    const urn = urnOf(name, [types.talosCluster, type], child);
    return { urn, type, custom: true, parent: cluster.urn, provider: providerReference(talos) };
  };
  const secrets = {
    ...child(types.secrets, `${facts.name}-secrets`),
    id: "machine_secrets",
    inputs: { talosVersion },
    additionalSecretOutputs: ["machineSecrets", "clientConfiguration"],
  };
  const configurations = facts.nodes.flatMap(({ name: node, addresses: [address], metal }) => {
    const running = survey.nodes.find((each) => each.name === node);
    if (!running && !survey.silent.some((each) => each.name === node)) return [];
    const inputs = { applyMode: "auto", node: address, ...(metal ? { endpoint: metal.maintenanceAddress } : {}) };
    const id = "machine_configuration_apply";
    const outputs = {
      // A refresh takes the ID from the outputs.
      ...{ id, endpoint: address, ...inputs, resolvedApplyMode: "auto" },
      // Another hash than that of the planned configuration is an update, which passes the gate. A creation would not.
      machineConfigurationHash: sha256(running?.configuration ?? ""),
    };
    return { ...child(types.configurationApply, node), id, inputs, outputs: withSchemaVersion(outputs, 1) };
  });
  return [
    cluster,
    talos,
    secrets,
    ...configurations,
    ...labelRecords(name, survey.credentials),
  ] satisfies DeploymentResource[];
}

/** @throws ConfigError if the stack file gives a node an image that it could not boot */
export function requireBootableImages(stack: string, plan: ClusterPlan, survey: Survey): void {
  const records = nodeRecordsOf(plan.facts, survey);
  const nodes = new Map(survey.nodes.map(({ name, address }) => [name, { address, ...records.get(name) }]));
  const deployed = { nodes, clusterNames: [], hasSecrets: true, urns: [], resources: StoredResources.none };
  const problems = fixedImageProblems(deployed, { ...plan, requirements: [] }, plan.facts.nodes);
  if (problems.length > 0) throw new ConfigError(locate(problems, stackFileName(stack), clusterKey));
}

/** A node that does not answer counts as installed with its planned image. */
function nodeRecordsOf({ nodes }: ClusterPlan["facts"], survey: Survey): Map<string, DeployedNode> {
  const planned = (name: string) => nodes.find((node) => node.name === name)?.image;
  const records = new Map<string, DeployedNode>(
    survey.silent.map(({ name, isOffline }) => [name, { image: planned(name), ...(isOffline && { isOffline }) }]),
  );
  for (const node of survey.nodes) {
    records.set(node.name, {
      image: recordedImage(node, planned(node.name)),
      ...timeRecordOf(node.configuration),
      ...encryptionRecordOf(node.configuration),
    });
  }
  return records;
}

function rootOf(name: StackName): string {
  return urnOf(name, [types.stack], `${name.project}-${name.stack}`);
}

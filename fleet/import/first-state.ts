/** The resources that an import writes before the engine runs, because no provider can read them. */
import { randomUUID } from "node:crypto";
import { createRequire } from "node:module";
import { sha256 } from "../../io/checksums.ts";
import type { Survey } from "../../operations/import/survey.ts";
import { unfinishedImportType } from "../../stacks/guards/unfinished-import.ts";
import type { ClusterPlan } from "../../stacks/plan/plan.ts";
import type { DeploymentResource } from "../resume/identities.ts";
import { secretsType } from "./secrets-state.ts";

export interface StackName {
  project: string;
  stack: string;
}

const clusterType = "orrery:index:TalosCluster";
const applyType = "talos:machine/configurationApply:ConfigurationApply";

/** Returns the stack itself, and the mark of an unfinished import. */
export function markedStack(name: StackName): DeploymentResource[] {
  const root = { urn: rootOf(name), type: "pulumi:pulumi:Stack", custom: false };
  const urn = urnOf(name, unfinishedImportType, "import");
  return [root, { urn, type: unfinishedImportType, custom: false, parent: root.urn }];
}

/**
 * Returns the cluster with its configured nodes. Its secrets have no values yet.
 * @param talosVersion whose format the machine configurations have
 */
export function runningCluster(name: StackName, { facts }: ClusterPlan, survey: Survey, talosVersion: string) {
  const cluster = { urn: urnOf(name, clusterType, facts.name), type: clusterType, custom: false, parent: rootOf(name) };
  const talos = defaultProvider(name);
  const child = (type: string, child: string) => {
    const urn = urnOf(name, `${clusterType}$${type}`, child);
    return { urn, type, custom: true, parent: cluster.urn, provider: `${talos.urn}::${talos.id}` };
  };
  const secrets = {
    ...child(secretsType, `${facts.name}-secrets`),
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
      // Without the version, the provider would convert the state from its first format.
      // Source: github.com/pulumi/pulumi-terraform-bridge, pkg/pf/tfbridge/resource_state.go (`parseMeta`).
      __meta: '{"schema_version":"1"}',
    };
    return { ...child(applyType, node), id, inputs, outputs };
  });
  return [cluster, talos, secrets, ...configurations] satisfies DeploymentResource[];
}

/** Returns the provider that the engine would create. Source: github.com/pulumi/pulumi, pkg/resource/deploy/providers. */
function defaultProvider(name: StackName) {
  const { version, server } = createRequire(import.meta.url)("@pulumiverse/talos/package.json").pulumi;
  const type = "pulumi:providers:talos";
  const urn = urnOf(name, type, `default_${version.replaceAll(".", "_")}_${server.replace("://", "_/")}`);
  const inputs = { __internal: { pluginDownloadURL: server }, version };
  return { urn, type, custom: true, id: randomUUID(), inputs, outputs: { version } };
}

function rootOf(name: StackName): string {
  return urnOf(name, "pulumi:pulumi:Stack", `${name.project}-${name.stack}`);
}

function urnOf({ project, stack }: StackName, type: string, name: string): string {
  return `urn:pulumi:${stack}::${project}::${type}::${name}`;
}

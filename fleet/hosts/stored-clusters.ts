/** Reads clusters from the resources of their states. The outputs of a stack only change with a successful `up`. */
import { existsSync, readdirSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { stringify } from "yaml";
import type { ClusterConfig } from "../../config/cluster.ts";
import type { ProxmoxServer } from "../../config/host-groups.ts";
import { messageOf } from "../../facts/message.ts";
import { types } from "../../facts/resource-types.ts";
import { chainOf, nameOf } from "../../facts/urn.ts";
import { storedGroups } from "../../machines/proxmox/stored-groups.ts";
import type { HostedNode } from "../../operations/hosts/hosted-cluster.ts";
import { sharedStack } from "../../stacks/names.ts";
import { runCli } from "../engine/cli.ts";
import type { Engine, EngineStack } from "../engine/engine.ts";
import { settingsIn } from "../project/program-clusters.ts";
import { withValidCredentials } from "../rotation/expired.ts";
import { runSteps } from "../run/schedule.ts";
import { type Bag, type ExportedState, outputsIn, resourcesOf } from "../state/format.ts";
import { plainOutputs, revealed } from "../state/secrets.ts";
import { clusterFiles, writeClusterFiles } from "../summary/cluster-files.ts";
import { type ClusterSummary, clusterSummary } from "../summary/stack-summary.ts";

export interface StoredCluster {
  /** Name of the cluster, which its VMs have as a tag. */
  tag: string;
  /** @default unknown */
  id?: number;
  /** @default unknown */
  talos?: string;
  /** The role of a node is unknown if only its secrets tell it, and those cannot be read. */
  nodes: (Omit<HostedNode, "role"> & Partial<Pick<HostedNode, "role">>)[];
  hasDownstream: boolean;
  /** Arguments of a `Cluster` in a program. @default none, or they cannot be decrypted */
  config?: ClusterConfig;
  /** Of the last successful `up`. @default none has succeeded */
  summary?: ClusterSummary;
  /** Settings of the providers. */
  proxmox: ProxmoxServer;
}

/** Absent cluster and error: the stack is not deployed. */
export type StoredClusters = Map<string, { cluster?: StoredCluster; error?: unknown }>;

/** Number of states that are read at the same time. */
const parallel = 4;

/** Rejects when the time is over, and does not keep the process alive. */
export function timeLimit(seconds: number | undefined): Promise<never> {
  if (seconds === undefined) return new Promise(() => {});
  const limit = sleep(seconds * 1000, undefined, { ref: false }).then(() => {
    throw new Error(`no answer in ${seconds} seconds`);
  });
  limit.catch(() => {});
  return limit;
}

/** Returns the stacks of the backend. Without it, returns those whose credentials this machine has. */
export async function listStacks(engine: Engine, limit: Promise<never>): Promise<string[]> {
  const { folders } = engine;
  const list = async () => {
    const text = await runCli(["stack", "ls", "--json"], folders.work, await engine.connect());
    return (JSON.parse(text) as { name: string }[]).map(({ name }) => name.replace(/.*\//, ""));
  };
  const names = await Promise.race([limit, list()]).catch(() =>
    readdirSync(folders.root).filter((name) => existsSync(clusterFiles(folders, name).talosconfig)),
  );
  return names.filter((name) => name !== sharedStack);
}

/** Also writes the credentials of the clusters to `.orrery`. A stack that cannot be read does not stop the others. */
export async function readStoredClusters(
  engine: Engine,
  stacks: string[],
  limit: Promise<never>,
  warn: (message: string) => void,
): Promise<StoredClusters> {
  const results: StoredClusters = new Map(stacks.map((name) => [name, {}]));
  let isOver = false;
  limit.catch(() => {
    isOver = true;
  });
  const inTime = <T>(work: () => Promise<T>) => (isOver ? limit : Promise.race([limit, work()]));
  const read = async (name: string): Promise<StoredCluster | undefined> => {
    const stack = await inTime(() => engine.open(name));
    const { clusterNames = [] } = stack?.deployed ?? {};
    if (!stack || clusterNames.length === 0) return undefined;
    if (clusterNames.length > 1) return void warn(`warning: skipping stack ${name}, because it has several clusters`);
    const state = await inTime(() => saveCredentials(stack)).catch((error: unknown) => {
      warn(`warning: using the credentials of ${name} on this machine: ${messageOf(error)}`);
      return stack.opened;
    });
    return { ...clusterIn(stack, state), config: settingsIn(state, stack) };
  };
  const store = async (name: string) => {
    const result = await read(name).then(
      (cluster) => ({ cluster }),
      (error: unknown) => ({ error }),
    );
    results.set(name, result);
    return true;
  };
  await runSteps([stacks], parallel, store, () => {});
  return results;
}

/** Returns the state with its secrets. */
export async function saveCredentials(stack: EngineStack): Promise<ExportedState> {
  const state = revealed<ExportedState>(await stack.state.read({ showSecrets: true }));
  const outputs = { talosconfig: talosconfigIn(state, stack.name), ...outputsIn(state) };
  writeClusterFiles(stack.engine.folders, stack.name, await withValidCredentials(stack, outputs));
  return state;
}

function talosconfigIn(state: ExportedState, context: string): string | undefined {
  const client = ownResources(state, types.secrets).at(-1)?.outputs?.clientConfiguration as Bag | undefined;
  if (!client) return undefined;
  const { caCertificate: ca, clientCertificate: crt, clientKey: key } = client;
  const controlPlanes = ownResources(state, types.configurationApply).filter((each) => roleIn(each) === "controlplane");
  const endpoints = controlPlanes.map(({ outputs }) => outputs?.node);
  return stringify({ context, contexts: { [context]: { endpoints, ca, crt, key } } });
}

function clusterIn({ name: stack, deployed, opened, engine }: EngineStack, state: ExportedState): StoredCluster {
  const summary = clusterSummary(plainOutputs(opened) ?? {}, undefined, clusterFiles(engine.folders, stack));
  const byName = (type: string) => new Map(ownResources(state, type).map((each) => [nameOf(each.urn), each]));
  const [vms, configurations] = [byName(types.vm), byName(types.configurationApply)];
  const order = (name: string) => (summary?.nodes.findIndex((node) => node.name === name) ?? -1) >>> 0;
  const nodes = [...deployed.nodes].map(([name, { vmId, host, role, address }]) => {
    const tags = vms.get(name)?.outputs?.tags;
    const tagged = (["controlplane", "worker"] as const).find((each) => Array.isArray(tags) && tags.includes(each));
    return {
      ...{ name, vmId, host, role: role ?? roleIn(configurations.get(name)) ?? tagged },
      address: address ?? summary?.nodes.find((node) => node.name === name)?.addresses[0] ?? "",
      ...(role === undefined ? { isUnfinished: true } : {}),
    };
  });
  const [first] = deployed.nodes.values();
  const resources = resourcesOf(state);
  const { endpoint, insecure } = resources.findLast(({ type }) => type === types.proxmoxProvider)?.inputs ?? {};
  const hosts = storedGroups(resources).flatMap((group) =>
    group.listsHosts ? group.hosts.map((host) => [host, group]) : [],
  );
  return {
    tag: deployed.clusterNames[0] ?? stack,
    id: first?.number?.clusterId ?? (first?.vmId === undefined ? undefined : Math.floor(first.vmId / 1000)),
    talos: deployed.release?.talos,
    nodes: nodes.sort((a, b) => order(a.name) - order(b.name) || a.name.localeCompare(b.name)),
    hasDownstream: resources.some(({ type }) => type === types.downstreamClusters),
    summary,
    proxmox: {
      hosts: Object.fromEntries(hosts),
      endpoint: typeof endpoint === "string" ? endpoint : undefined,
      insecure: String(insecure) === "true",
    },
  };
}

function ownResources(state: ExportedState, wanted: string) {
  return resourcesOf(state).filter(
    ({ type, urn, delete: isOld }) => type === wanted && !isOld && chainOf(urn).includes(types.talosCluster),
  );
}

/** Returns the role in an applied machine configuration. */
function roleIn({ inputs }: { inputs?: Bag } = {}): HostedNode["role"] | undefined {
  const text = String(inputs?.machineConfigurationInputWo ?? inputs?.machineConfigurationInput);
  return /^ +type: (controlplane|worker)$/m.exec(text)?.[1] as HostedNode["role"] | undefined;
}

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { packChart } from "../../../../src/addons/charts/archive.ts";
import type { Clusters } from "../../../../src/lab/kubernetes/clusters.ts";
import { openKubernetes } from "../../../../src/lab/kubernetes/open.ts";
import type { Properties } from "../../../../src/lab/protocol/properties.ts";
import type { CallContext, LabProvider, ResourceState, ResourceType } from "../../../../src/lab/protocol/provider.ts";
import type { RunningNode } from "../../../../src/lab/talos/interface.ts";
import { emptyWorld } from "../../../../src/lab/world/store.ts";
import { World } from "../../../../src/lab/world/world.ts";

/** A world with one cluster, whose nodes and quorum tests can change. */
export interface Rig {
  world: World;
  kubernetes: Clusters;
  provider: LabProvider;
  nodes: RunningNode[];
  quorum: boolean;
  /** Context of a call for the stack luna. */
  context: CallContext;
  /** Returns the resource type of a token. */
  type(token: string): ResourceType;
  /** Validates inputs and creates a resource; fails the test if they are invalid. */
  create(token: string, inputs: Properties): Promise<ResourceState>;
  release(chart: keyof typeof charts, more?: Properties): Properties;
}

const kubeconfig = `apiVersion: v1
kind: Config
clusters: [{name: luna, cluster: {server: "https://[fd00:102::10]:6443"}}]
users: [{name: admin, user: {client-certificate-data: "${Buffer.from("luna's certificate").toString("base64")}"}}]
contexts: [{name: admin@luna, context: {cluster: luna, user: admin}}]
current-context: admin@luna
`;

const charts = {
  cilium: { name: "cilium", version: "1.18.4" },
  "metrics-server": { name: "metrics-server", version: "3.13.1" },
  "cloudnative-pg": { name: "cloudnative-pg", version: "0.26.1" },
  longhorn: { name: "longhorn", version: "1.12.1" },
  minio: { name: "minio", version: "5.4.0" },
  "proxmox-csi": { name: "proxmox-csi-plugin", version: "0.5.9" },
};

const archives = mkdtempSync(join(tmpdir(), "orrery-charts-"));
process.once("exit", () => rmSync(archives, { recursive: true }));
for (const { name, version } of Object.values(charts)) {
  writeFileSync(join(archives, `${name}.tgz`), packChart(name, version));
}

/** Opens a world with the cluster `luna`, which has one control plane and one worker, and configures the provider. */
export async function openRig(settings: Properties = {}): Promise<Rig> {
  const world = new World(emptyWorld(), () => undefined);
  const rig = {
    world,
    quorum: true,
    nodes: [nodeOf("lunacp01", "controlplane"), nodeOf("lunawk01", "worker")],
    context: { urn: "urn:pulumi:luna::orrery::x::luna-x", timeoutSeconds: 0 },
  } as unknown as Rig;
  const { provider, clusters } = openKubernetes(world, {
    hasApi: () => rig.quorum,
    runningNodes: () => rig.nodes,
    clusterAt: (server, certificate) =>
      server === "https://[fd00:102::10]:6443" && certificate === "luna's certificate" ? "luna" : undefined,
  });
  Object.assign(rig, { provider, kubernetes: clusters });
  await provider.configure?.(
    { kubeconfig, ...settings },
    { urn: "urn:pulumi:luna::orrery::pulumi:providers:kubernetes::luna-kubernetes" },
  );
  rig.type = (token) => {
    const { resources, otherResources } = provider;
    const type = resources[token] ?? otherResources?.(token);
    if (!type) throw new Error(`no type ${token}`);
    return type;
  };
  rig.create = async (token, inputs) => {
    const checked = await rig.type(token).check(inputs);
    if (checked.failures.length > 0) throw new Error(JSON.stringify(checked.failures));
    return rig.type(token).create(checked.inputs, rig.context);
  };
  rig.release = (chart, more = {}) => ({
    name: chart,
    namespace: "kube-system",
    chart: join(archives, `${charts[chart].name}.tgz`),
    ...more,
  });
  return rig;
}

/** Returns a node with a running kubelet. */
export function nodeOf(name: string, role: RunningNode["role"]): RunningNode {
  return {
    name,
    role,
    addresses: ["fd00:102::11"],
    labels: { "topology.kubernetes.io/zone": "pve01" },
    taints: role === "controlplane" ? { "node-role.kubernetes.io/control-plane": "NoSchedule" } : {},
    kubeletVersion: "v1.31.4",
    talosVersion: "v1.11.5",
    runningSinceMs: 0,
  };
}

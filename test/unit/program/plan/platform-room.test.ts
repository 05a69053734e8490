import assert from "node:assert/strict";
import { join } from "node:path";
import { readStackFiles } from "../../../../src/config/load.ts";
import { repositoryObjects } from "../../../../src/features/downstream/resources/cluster-plan.ts";
import { type ClusterPlan, planCluster } from "../../../../src/program/plan/plan.ts";

/** Cores and MiB. */
type Amount = { cpu: number; memory: number };

/** Estimate for the kernel, Talos' services and the kubelet's eviction threshold. */
const reserved: Amount = { cpu: 0.1, memory: 1024 };
/** Estimate for what charts request by default. Sveltos has the largest part, about 2 GiB. */
const chartDefaults: Amount = { cpu: 1, memory: 3072 };
const onEveryNode = /^cilium\.(envoy\.)?resources|^proxmox-csi\.node\.|node-exporter/;

interface Request extends Amount {
  path: string;
  pods: number;
}

function requestsIn(value: unknown, path: string, around = 1): Request[] {
  if (typeof value !== "object" || value === null) return [];
  // biome-ignore lint/suspicious/noExplicitAny: values of a chart
  const { replicas, replicaCount, instances, ha, requests } = value as any;
  const pods = replicas ?? replicaCount ?? instances ?? ha?.replicas ?? around;
  if (requests?.memory) {
    const cpu = Number.parseFloat(requests.cpu ?? "0") / (/m$/.test(requests.cpu) ? 1000 : 1);
    const memory = Number.parseFloat(requests.memory) * (requests.memory.endsWith("Gi") ? 1024 : 1);
    return [{ path, pods, cpu, memory }];
  }
  return Object.entries(value).flatMap(([key, inner]) =>
    key === "initContainers" ? [] : requestsIn(inner, `${path}.${key}`, pods),
  );
}

/** Returns what the other workers lack while one is drained. */
function shortages({ addons, downstream, facts }: ClusterPlan): string[] {
  const requests = [
    ...addons.flatMap(({ name, values, objectsBefore, objects }) =>
      [values, objectsBefore, objects].flatMap((part) => requestsIn(part, name)),
    ),
    ...requestsIn(downstream && repositoryObjects(downstream), "downstream"),
  ];
  const [, ...left] = facts.nodes.flatMap(({ role, vm }) => (role === "worker" && vm ? vm : []));
  const lacks = (key: keyof Amount, offered: number[]) => {
    const podsOf = ({ path, pods }: Request) => (onEveryNode.test(path) ? left.length : pods);
    const needed = requests.reduce((sum, each) => sum + each[key] * podsOf(each), chartDefaults[key]);
    return needed > offered.reduce((sum, each) => sum + each - reserved[key], 0);
  };
  const servers = requests.find(({ path }) => path === "openbao.server.resources")?.pods ?? assert.fail();
  const [cores, memory] = [left.map((vm) => vm.cores), left.map((vm) => vm.memoryMiB)];
  return Object.entries({ cpu: lacks("cpu", cores), memory: lacks("memory", memory), nodes: servers > left.length })
    .filter(([, isShort]) => isShort)
    .map(([what]) => what);
}

describe("sol in examples/platform, with a drained worker", () => {
  const files = () => structuredClone(readStackFiles(join(import.meta.dirname, "../../../../examples/platform")));

  it("has room for all pods, and a node for each server of OpenBAO", () => {
    assert.deepEqual(shortages(planCluster("sol", files())), []);
  });

  it("would not with three workers of the default size", () => {
    const small = files();
    Object.assign(small.clusters.sol ?? {}, { workers: { wk: { count: 3 } } });
    assert.deepEqual(shortages(planCluster("sol", small)), ["memory", "nodes"]);
  });
});

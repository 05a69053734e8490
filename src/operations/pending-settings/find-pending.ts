/**
 * Runs the checks for settings that are deployed, but not in effect, such as a volume size that needs a reboot. They
 * compare a cluster with the configuration that it has received, so edits that are not deployed yet are not reported.
 */

import { messageOf } from "../../model/message.ts";
import { observe } from "../../model/observation.ts";
import { mapConcurrently } from "../../model/worker-pool.ts";
import { whileAnswering } from "../../util/idle-timeout.ts";
import { nodeOf } from "../clients/cluster-description.ts";
import { failedWith } from "../clients/errors.ts";
import { listObjects } from "../clients/kubectl.ts";
import { KubernetesNodes } from "../clients/kubernetes-nodes.ts";
import { LiveCluster, type Tools } from "../clients/live-cluster.ts";
import { foreignText } from "../observed/platform/foreign-text.ts";
import { readDisks } from "../observed/storage/disk-contents.ts";
import { clusterChecks, hostChecks, nodeChecks, type RemainingOptions } from "./checks.ts";
import { type ClusterView, toolFor } from "./cluster-view.ts";
import { type Finding, grouped, type Remaining } from "./finding.ts";

const nodesAtOnce = 8;

/**
 * Finds a cluster's settings that are deployed, but not in effect.
 * Never throws: a check that fails returns the kind `unknown`.
 */
export async function findRemaining(options: RemainingOptions): Promise<Remaining[]> {
  const { stack, cluster } = options;
  const all = (reason: unknown): Finding[] =>
    cluster.nodes.map(({ name }) => ({ node: name, ...unread(reason, `${toolFor("kubectl", stack)} get nodes`) }));
  const [inCluster, onHosts] = await Promise.all([
    whileAnswering(() => askCluster(options).catch(all)),
    Promise.all(hostChecks.map((check) => check(options))),
  ]);
  return grouped([...(inCluster ?? all("the cluster does not answer")), ...onHosts.flat()]);
}

/** Returns whether nothing in a cluster could be checked. */
export function isSilent(remaining: readonly Remaining[], nodeCount: number): boolean {
  return remaining.some(
    ({ kind, nodes, cluster }) => kind === "unknown" && !cluster && nodes.length > 0 && nodes.length === nodeCount,
  );
}

async function askCluster(options: RemainingOptions): Promise<Finding[]> {
  const tools = await new LiveCluster(options.cluster).connect();
  const view = await viewOf(options, tools);
  const ofCluster = clusterChecks.map((check) =>
    check(view, options).catch((error) => [{ subject: "the cluster", ...unread(error, `${view.kubectl} get nodes`) }]),
  );
  return (await Promise.all([askNodes(options, view, tools), ...ofCluster, askAddons(options, view, tools)])).flat();
}

async function viewOf({ stack, cluster }: RemainingOptions, tools: Tools): Promise<ClusterView> {
  const api = cluster.answers ? new KubernetesNodes(cluster.answers.kubectl) : tools.kubernetes;
  const nodes = (await api.objects()).filter(
    ({ metadata, status }) =>
      cluster.nodes.some(({ name }) => name === metadata.name) &&
      status?.conditions?.some((each) => each.type === "Ready" && each.status === "True"),
  );
  const lists = new Map<string, Promise<unknown[]>>();
  const read = (args: string[]): Promise<unknown[]> =>
    listObjects(api.kubectl, ...args).catch((error) =>
      failedWith(error, "missing-type") ? [] : Promise.reject(error),
    );
  return {
    stack,
    kubectl: toolFor("kubectl", stack),
    nodes,
    list<T>(type: string, { namespace, selector }: Parameters<ClusterView["list"]>[1] = {}) {
      const place = namespace ? ["--namespace", namespace] : ["--all-namespaces"];
      const args = [type, ...place, ...(selector ? ["--selector", selector] : [])];
      const list = lists.get(args.join(" ")) ?? read(args);
      lists.set(args.join(" "), list);
      return list as Promise<T[]>;
    },
    disks: (node) => readDisks(nodeOf(cluster, node), tools.talosctl),
    links: (node) => tools.talosctl.linkKinds(nodeOf(cluster, node)),
  };
}

async function askNodes(options: RemainingOptions, view: ClusterView, { talosctl }: Tools): Promise<Finding[]> {
  const { stack, cluster, planned } = options;
  const found = await mapConcurrently(cluster.nodes, nodesAtOnce, async (node) => {
    const object = view.nodes.find(({ metadata }) => metadata.name === node.name);
    if (!object) return [];
    const own: Finding[] = [];
    try {
      const configuration = await talosctl.machineConfiguration(node, { timeoutSeconds: 10 });
      const plan = planned?.find(({ name }) => name === node.name);
      for (const check of nodeChecks)
        own.push(...(await check({ node, object, configuration, plan, talosctl }, view, options)));
    } catch (error) {
      const command = `${toolFor("talosctl", stack)} -n ${node.address} get machinestatus`;
      own.push({ node: node.name, ...unread(error, command) });
    }
    return own;
  });
  return found.flat();
}

async function askAddons({ addons = [] }: RemainingOptions, view: ClusterView, tools: Tools): Promise<Finding[]> {
  const { line } = foreignText();
  const found = addons.flatMap(({ checks, ...addon }) =>
    checks.map(async (check): Promise<Finding[]> => {
      try {
        const all = await check(view, addon);
        // `values` is only set at the end of an `up`, so `status` never repairs anything.
        const left = addon.values ? await repaired(all, tools) : all;
        return left.map((each) => ({ ...each, reason: line(each.reason), addon: addon.name }));
      } catch (error) {
        const command = `${view.kubectl} get pods --namespace ${addon.namespace}`;
        return [{ subject: `the add-on ${addon.name}`, addon: addon.name, ...unread(error, command) }];
      }
    }),
  );
  return (await Promise.all(found)).flat();
}

/** Returns the findings that have no repair, or whose repair has failed. */
async function repaired(findings: readonly Finding[], { kubectl }: Tools): Promise<Finding[]> {
  const left: Finding[] = [];
  for (const finding of findings) {
    const { repair } = finding;
    if (!repair || !(await observe(() => repair(kubectl))).isKnown) left.push(finding);
  }
  return left;
}

function unread(error: unknown, command: string): Finding {
  const reason = foreignText().line(messageOf(error));
  return { kind: "unknown", reason, next: () => `check the access with \`${command}\`` };
}

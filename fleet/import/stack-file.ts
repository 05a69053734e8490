/** Writes the text of a stack file for a running cluster. */
import { Document, visit } from "yaml";
import { checkFile } from "../../config/check-file.ts";
import { ConfigError, clusterKey, type StackFiles, stackFileName } from "../../config/index.ts";
import { secretReference } from "../../config/secret-text.ts";
import { clusterName } from "../../config/values.ts";
import { type Plain, settingAt } from "../../machines/config/stack-patches.ts";
import { rangeOf } from "../../machines/nodes/node-members.ts";
import { withPrivateFolder } from "../../machines/tools/private-folder.ts";
import {
  isForEveryNode,
  otherSettings,
  patchesOf,
  type Setting,
  takeCommon,
  writtenDocuments,
} from "../../operations/import/other-settings.ts";
import { withoutSecrets } from "../../operations/import/setting-secrets.ts";
import { type ClusterPlan, checkCluster } from "../../stacks/plan/plan.ts";
import { describeNetwork, type FoundNode, requireSame } from "./describe-network.ts";
import { describeNode, imageProblem, nodeWarnings } from "./describe-nodes.ts";
import { plainConfiguration, plannedConfiguration } from "./planned-configuration.ts";

export interface Request {
  stack: string;
  files: StackFiles;
  id: number;
  /** @default the first one that fits */
  release?: string;
}

export interface StackFile {
  text: string;
  release: string;
  /** Values of the secret keys that its patches refer to. */
  secrets: Map<string, string>;
  warnings: string[];
  /** Why Orrery cannot use the file; undefined if it can. */
  error?: ConfigError;
}

/** @param found control planes first @throws Error if no stack file can describe the cluster */
export async function describeCluster(request: Request, found: FoundNode[]): Promise<StackFile> {
  const nodes = found as [FoundNode, ...FoundNode[]];
  const { settings, entries, warnings } = withoutPatches(request, nodes);
  const { release } = settings;
  const secrets = new Map<string, string>();
  const first = await check(request, settings);
  if (!first.plan || first.error) return { text: first.text, error: first.error, release, secrets, warnings };
  const { plan } = first;
  const lists = nodes.map((node) => withoutSecrets(missingSettings(plan, node), secrets));
  const ofRole = (role: string) => lists.filter((_, index) => nodes[index]?.role === role);
  const listOf = (key: string, patches: Plain[]) => (patches.length > 0 ? { [key]: patches } : {});
  // Without workers, only the settings that every node of a cluster needs also apply to the first one.
  const ofAll = takeCommon(lists, ofRole("worker").length > 0 ? undefined : isForEveryNode);
  Object.assign(
    settings.machine,
    listOf("patches", patchesOf(ofAll)),
    listOf("controlPlanePatches", patchesOf(takeCommon(ofRole("controlplane")))),
    listOf("workerPatches", patchesOf(takeCommon(ofRole("worker")))),
  );
  for (const [index, entry] of entries.entries())
    Object.assign(entry, listOf("patches", patchesOf(lists[index] ?? [])));
  const { text, error, plan: patched } = await check(request, settings);
  if (patched && !error) warnings.push(...nodes.flatMap((node) => lostSettings(patched, node)));
  return { text, error, release, secrets, warnings };
}

function missingSettings(plan: ClusterPlan, { name, documents, link }: FoundNode): Setting[] {
  const [planned = [], plain = []] = [plannedConfiguration(plan, name), plainConfiguration(plan, name)].map(
    writtenDocuments,
  );
  return otherSettings(documents, planned, plain, link);
}

/** Warns about settings that differ even with the patches, because Talos or Orrery merges them differently. */
function lostSettings(plan: ClusterPlan, node: FoundNode): string[] {
  const paths = withoutSecrets(missingSettings(plan, node), new Map())
    // The planned configuration has references instead of secrets.
    .filter(({ path, value }) => path.length > 0 && JSON.stringify(value).search(secretReference) < 0)
    .map(({ path }) => path.join("."))
    // These are merged with Orrery's own entries.
    .filter((path) => !["machine.network.interfaces", "machine.files"].includes(path));
  return paths.length > 0
    ? [`the first \`up\` changes settings of ${node.name} that no patch can keep: ${paths.join(", ")}`]
    : [];
}

function withoutPatches({ stack, files, id, release: wanted }: Request, nodes: [FoundNode, ...FoundNode[]]) {
  const [first] = nodes;
  requireSame(nodes, "Talos version", ({ talos }) => talos);
  requireSame(nodes, "Kubernetes version", ({ kubernetes }) => kubernetes);
  const [releaseName, release] = releaseFor(nodes, files, wanted);
  const running = String(settingAt(first.main, "cluster.clusterName"));
  const name = clusterName.safeParse(running).success ? running : stack;
  const entries = nodes.map((node) => describeNode(node, release));
  const [overrides, metal]: [Plain, Plain[]] = [{}, []];
  const counts = { controlplane: 0, worker: 0 };
  const numbers = { controlplane: 0, worker: 0 };
  // VMs get the first suffixes, so that their pools only need a count.
  for (const node of nodes.toSorted((a, b) => Number(!a.vm) - Number(!b.vm))) {
    const entry = entries[nodes.indexOf(node)] as Plain;
    const number = ++numbers[node.role];
    if (node.vm) {
      counts[node.role] += 1;
      overrides[`${name}${node.role === "worker" ? "wk" : "cp"}${String(number).padStart(2, "0")}`] = entry;
    } else metal.push(Object.assign(entry, { suffix: rangeOf(node.role).first + number - 1 }));
  }
  const isScheduled = ["ControlPlanes", "Masters"].some((key) =>
    settingAt(first.main, `cluster.allowSchedulingOn${key}`),
  );
  const listed = (key: "dnsServers" | "searchDomains" | "ntpServers") =>
    first[key].length > 0 ? first[key] : undefined;
  const settings = {
    id,
    release: releaseName,
    name: name === stack ? undefined : name,
    network: describeNetwork(nodes),
    controlPlanes: { count: counts.controlplane },
    workers: counts.worker > 0 ? { wk: { count: counts.worker } } : {},
    overrides: counts.controlplane + counts.worker > 0 ? overrides : undefined,
    metal: metal.length > 0 ? metal : undefined,
    provided: ["cni"],
    addons: { cilium: false, "gateway-api": false },
    machine: {
      ...{ dnsServers: listed("dnsServers"), searchDomains: first.searchDomains, ntpServers: listed("ntpServers") },
      scheduleOnControlPlanes: isScheduled || undefined,
      etcdMetrics: false,
    },
  };
  const warnings = nodes.flatMap(nodeWarnings);
  if (!isScheduled && numbers.worker === 0) {
    warnings.push("the cluster has no workers, so the first `up` allows ordinary pods on its control planes");
  }
  if (name !== running) warnings.push(`the first \`up\` renames the cluster from "${running}" to ${name}`);
  const others = nodes.filter(
    (node) => `${node.dnsServers} ${node.ntpServers}` !== `${first.dnsServers} ${first.ntpServers}`,
  );
  if (others.length > 0) {
    warnings.push(`${others.map((node) => node.name).join(", ")} will get the name and time servers of ${first.name}`);
  }
  return { settings, entries, warnings };
}

/** @throws Error if no release has the versions and kernel arguments of the nodes */
function releaseFor(nodes: [FoundNode, ...FoundNode[]], { shared }: StackFiles, wanted?: string) {
  const { talos, kubernetes } = nodes[0];
  const candidates = Object.entries(shared.releases).filter(
    ([name, release]) => (wanted ?? name) === name && release.talos === talos && release.kubernetes === kubernetes,
  );
  const problems = candidates.map(([, release]) => nodes.map((node) => imageProblem(node, release)).find(Boolean));
  const found = candidates[problems.indexOf(undefined)];
  if (found) return found;
  const file = stackFileName("shared");
  if (candidates[0]) throw new Error(`release "${candidates[0][0]}" in ${file} does not fit: ${problems[0]}`);
  throw new Error(
    `${file} has no release${wanted ? ` "${wanted}"` : ""} with the versions that the cluster runs; add one with \`talos: ${talos}\` and \`kubernetes: ${kubernetes}\`, and deploy it`,
  );
}

async function check(
  { stack, files }: Request,
  settings: Plain,
): Promise<{ text: string; plan?: ClusterPlan; error?: ConfigError }> {
  const text = textOf(settings);
  const name = stackFileName(stack);
  const { cluster, problems } = await withPrivateFolder(async ({ write }) => checkFile(await write(name, text), name));
  if (!cluster || problems.length > 0) return { text, error: new ConfigError(problems) };
  // The running cluster cannot change its addresses, but conflicts must be reported for it.
  const created = { ...files.created, [stack]: Date.now() };
  const checked = checkCluster(stack, { ...files, created, clusters: { ...files.clusters, [stack]: cluster } });
  return {
    text,
    plan: checked.plan,
    error: checked.problems.length > 0 ? new ConfigError(checked.problems) : undefined,
  };
}

function textOf(settings: Plain): string {
  // Pulumi reads YAML 1.1, in which `on` and `0644` need quotes.
  const document = new Document(
    { config: { [clusterKey]: settings } },
    { aliasDuplicateObjects: false, compat: "yaml-1.1" },
  );
  visit(document, {
    Seq(_key, list) {
      list.flow = list.items.every((item) =>
        /^[\w.:/-]{1,40}$/.test(String((item as { value?: unknown }).value ?? "")),
      );
    },
  });
  return document.toString({ lineWidth: 0, flowCollectionPadding: false });
}

/** Writes the text of a stack file for a running cluster, and checks it. */
import { parse } from "yaml";
import { installerOf } from "../../../../components/talos-image/image-plan.ts";
import { checkCluster as checkValue } from "../../../config/check-value.ts";
import { ConfigError, clusterKey, type Problem, stackFileName } from "../../../config/index.ts";
import type { PatchReader } from "../../../config/patch-sources.ts";
import { locate } from "../../../config/problems.ts";
import { type ClusterPlan, checkCluster } from "../../../program/plan/plan.ts";
import { evenCountWarnings } from "../../../talos/nodes/control-plane-count.ts";
import { installerFor } from "../operations/installed-image.ts";
import { type Description, describeKeys, type Request } from "./describe-cluster.ts";
import { firstChanges } from "./first-changes.ts";
import type { FoundNode } from "./found-nodes.ts";
import { readGivenFile } from "./given-files.ts";
import { extractLargePatches } from "./large-patches.ts";
import { mixedVersionWarnings } from "./mixed-versions.ts";
import { addPatches } from "./node-patches.ts";
import { stackText } from "./stack-text.ts";

export interface StackFile {
  text: string;
  release: string;
  /** Values of the secret keys that its patches refer to. */
  secrets: Map<string, string>;
  /** Texts of new patch files, by their paths in the project. */
  files: Map<string, string>;
  /** Including everything that the first `up` changes. */
  warnings: string[];
  /** Why Orrery cannot use the file; undefined if it can. */
  error?: ConfigError;
}

/** Linux limits an environment variable to 128 KiB. */
const largestConfiguration = 120 * 1024;

/** @param found control planes first @throws Error if no stack file can describe the cluster */
export async function describeCluster(request: Request, found: FoundNode[]): Promise<StackFile> {
  const nodes = found as [FoundNode, ...FoundNode[]];
  const { patchFiles = new Map<string, string>(), patchFolder } = request;
  const given = [...patchFiles].map(([name, text]) => readGivenFile(name, () => ({ text })));
  const description = describeKeys(
    request,
    nodes,
    given.flatMap(({ documents }) => documents),
  );
  const { settings, warnings } = description;
  if (request.files.shared.backup) {
    Object.assign(settings, { backup: false });
    warnings.push(
      "the cluster has no backups yet, because they change the configuration of its control plane nodes; remove `backup: false` from its stack file after the first `up`",
    );
  }
  const secrets = new Map<string, string>();
  const unpatched = given.length > 0 ? check(request, stackText(settings), () => ({})).plan : undefined;
  addPatches(description, nodes, { files: given, plan: unpatched }, secrets);
  const files = patchFolder ? extractLargePatches(description, patchFolder) : new Map<string, string>();
  const read: PatchReader = (name) => ({ text: files.get(name) ?? patchFiles.get(name) });
  const first = check(request, stackText(settings), read);
  if (first.plan) addInstallers(description, nodes, first.plan);
  const text = stackText(settings);
  const { plan, problems } = check(request, text, read);
  if (plan) warnings.push(...evenCountWarnings(plan.facts.nodes));
  warnings.push(...mixedVersionWarnings(request.stack, nodes));
  if (plan && problems.length === 0) warnings.push(...firstChanges(plan, nodes));
  if (JSON.stringify([settings, ...secrets.values()]).length > largestConfiguration) {
    warnings.push(
      "the stack file and its secrets are too large for the Pulumi CLI, so only `orrery` can deploy the stack; move large patches to files",
    );
  }
  const all = [...locate(description.problems, stackFileName(request.stack), clusterKey), ...problems];
  return {
    text,
    release: settings.release,
    secrets,
    files,
    warnings,
    error: all.length > 0 ? new ConfigError(all) : undefined,
  };
}

/** Another installer would upgrade a node, even if its image only lists the same extensions in another order. */
function addInstallers({ settings: { kept } }: Description, nodes: readonly FoundNode[], { facts }: ClusterPlan): void {
  for (const planned of facts.nodes) {
    const node = nodes.find(({ name }) => name === planned.name);
    const insteadOf = installerOf(facts.release, planned);
    const image = node?.talos === facts.release.talos ? installerFor(node, insteadOf) : insteadOf;
    if (kept && image !== insteadOf)
      kept.nodes[planned.name] = { installer: { image, insteadOf }, ...kept.nodes[planned.name] };
  }
}

function check(
  { stack, files }: Request,
  text: string,
  read: PatchReader,
): { plan?: ClusterPlan; problems: Problem[] } {
  const { config: cluster, problems } = checkValue(
    parse(text).config[clusterKey],
    stackFileName(stack),
    stack,
    undefined,
    read,
  );
  if (!cluster || problems.length > 0) return { problems };
  // The running cluster cannot change its addresses, but conflicts must be reported for it.
  const created = { ...files.created, [stack]: Date.now() };
  return checkCluster(stack, { ...files, created, clusters: { ...files.clusters, [stack]: cluster } });
}

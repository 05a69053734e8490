/** DNS domain of services and pods, which a patch can set. Pure functions. */

import { type ClusterConfig, type Problem, problemIf } from "../../config/index.ts";
import { dnsName } from "../../config/values.ts";
import { describeSetting } from "../../model/answers.ts";
import { type Deployed, defaultDnsDomain, type NodePlan } from "../../model/facts.ts";
import { isDeletion, settingAt, stackPatches } from "../../talos/config/patches/stack-patches.ts";

interface Setting {
  node: string;
  value: unknown;
  /** Path of the patch that sets the domain; absent if no patch does. */
  path?: string;
}

/**
 * Returns the cluster's DNS domain, unless it's the default or invalid. It must match on all nodes, and can't change.
 */
export function planDnsDomain(
  config: ClusterConfig,
  nodes: readonly NodePlan[],
  deployed?: Deployed,
): { dnsDomain?: string; problems: Problem[] } {
  const settings = nodes.map((node) => settingOf(config, node));
  const { value = defaultDnsDomain, path = "machine.patches" } = settings.find((each) => each.path) ?? {};
  const { data: dnsDomain, error } = dnsName.safeParse(value);
  if (dnsDomain === undefined) {
    return { problems: [{ path, value, message: "is not valid", allowed: error?.issues[0]?.message }] };
  }
  const other = settings.find((each) => each.value !== dnsDomain);
  const running = runningDomain(deployed) ?? dnsDomain;
  const problems = [
    ...problemIf(other, {
      path,
      value,
      message: `must be the same on all nodes, but ${other?.node} has ${other?.value}`,
      hint: "set it once, in machine.patches",
    }),
    ...problemIf(running !== dnsDomain, {
      path,
      value,
      message:
        "the DNS domain cannot change while the cluster is deployed, because running pods and certificates use it",
      allowed: describeSetting("cluster.network.dnsDomain", running),
    }),
    ...problemIf(`.${config.domain}`.endsWith(`.${dnsDomain}`), {
      path: "domain",
      value: config.domain,
      message: `is in the DNS domain of the pods, ${dnsDomain}, so they could not resolve its names`,
      allowed: "another domain",
    }),
  ];
  return { ...(dnsDomain === defaultDnsDomain ? {} : { dnsDomain }), problems };
}

function settingOf(config: ClusterConfig, node: NodePlan): Setting {
  const found = stackPatches(config, node).flatMap(({ path, content }) => {
    const key = content.kind === "KubeNetworkConfig" ? "dnsDomain" : "cluster.network.dnsDomain";
    const value = settingAt(content, key);
    if (value === undefined || value === "") return [];
    return { value: isDeletion(value) ? defaultDnsDomain : value, path: `${path}.${key}` };
  });
  return { node: node.name, value: defaultDnsDomain, ...found.at(-1) };
}

/** Returns the deployed domain. Nodes whose state is too old to include it have the default domain. */
function runningDomain(deployed?: Deployed): string | undefined {
  if (!deployed?.isBootstrapped) return undefined;
  const nodes = [...deployed.nodes.values()].filter(({ role, number }) => role ?? number);
  return nodes.length === 0 ? undefined : (nodes.find((node) => node.dnsDomain)?.dnsDomain ?? defaultDnsDomain);
}

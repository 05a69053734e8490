import type { NetworkTexts } from "../../../cli/cluster-state/network-texts.ts";

export default (({ downstream, facts }) => ({
  downstream: downstream?.router ?? `# cluster ${facts.addresses.clusterName} has no downstream clusters\n`,
})) satisfies NetworkTexts;

/** Keeps one invalid address range in a stack file from being reported by every check that uses it. */
import type { ClusterConfig } from "../../../config/index.ts";
import type { Problem } from "../../../config/problems.ts";
import { omittedEntries } from "../../../config/valid-part.ts";

const rangePath = /\bnetwork\.(node|pod|service|loadBalancer|cluster)(Subnet|Range)s?(\[\d+\])?$/;
const nodeSubnetPath = /^network\.nodeSubnets/;
const nodeAddressPath = /^(metal|overrides)\b.*\.addresses\[\d+\]$/;
const comparedPath = /^network\.(\w+Subnets|loadBalancerRanges|gateways|vip|primaryFamily)/;

/**
 * Removes the problems that follow from a range that is already reported.
 * @param problems with paths below `orrery:cluster`, unless they name another file
 * @param ofNetwork the subset of `problems` that the address planning has found
 */
export function withoutRangeEffects(
  problems: readonly Problem[],
  ofNetwork: readonly Problem[],
  config: ClusterConfig,
): Problem[] {
  // If the schema has dropped an invalid entry, its list seems to lack an address family, so skip the comparisons.
  const isIncomplete = omittedEntries(config).some((path) => /^network\.(\w+Subnets|gateways)\[/.test(path));
  const hasWrongSubnet = isIncomplete || ofNetwork.some(({ path }) => nodeSubnetPath.test(path));
  return problems.filter(({ file, path }, index) => {
    if ((isIncomplete && comparedPath.test(path)) || (hasWrongSubnet && nodeAddressPath.test(path))) return false;
    const isSame = (other: Problem) =>
      other.file === file && (other.path.startsWith(path) || path.startsWith(`${other.path}[`));
    return !rangePath.test(path) || problems.findIndex(isSame) === index;
  });
}

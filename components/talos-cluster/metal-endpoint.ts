import * as pulumi from "@pulumi/pulumi";
import { sha256 } from "../../machines/tools/checksums.ts";
import type { Deployed, NodePlan } from "../../model/facts.ts";

/**
 * Returns the address to which the provider sends the configuration of a bare-metal node. It would erase any machine at
 * `maintenanceAddress`, so a known node of a running cluster gets changes at its own address, and `Rejoin` installs its
 * replacement. The address of the installation stays in the state until the configuration changes.
 */
export function metalEndpoint(
  { name, metal, addresses }: NodePlan,
  { nodes, isBootstrapped }: Deployed,
  configuration: pulumi.Output<string> | undefined,
): pulumi.Input<string> {
  const [address = ""] = addresses;
  const first = metal?.maintenanceAddress ?? address;
  if (addresses.includes(first)) return first;
  const before = nodes.get(name);
  if (!isBootstrapped || before?.address === undefined) return first;
  if (before.configuredAt !== first || before.address !== address || !configuration) return address;
  return pulumi.unsecret(configuration.apply((text) => (sha256(text) === before.configurationHash ? first : address)));
}

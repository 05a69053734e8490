import * as pulumi from "@pulumi/pulumi";
import type { NodePlan } from "../../src/model/facts.ts";
import type { MaybeObserved } from "../../src/model/observed.ts";
import { sha256 } from "../../src/util/checksums.ts";

/**
 * Returns the address to which the provider sends the configuration of a bare-metal node. A new machine gets it at its
 * `maintenanceAddress`. An installed node gets changes at its own address, because another machine may be waiting at
 * `maintenanceAddress`, and would be erased. While the configuration is unchanged, this still returns the address in
 * the state, so that Pulumi shows no diff. Replacement machines are installed by `Rejoin`.
 */
export function metalEndpoint(
  { name, metal, addresses }: NodePlan,
  { nodes, isBootstrapped, arrived }: MaybeObserved,
  configuration: pulumi.Output<string> | undefined,
): pulumi.Input<string> {
  const [address = ""] = addresses;
  const first = metal?.maintenanceAddress ?? address;
  if (addresses.includes(first)) return first;
  const before = nodes.get(name);
  const isInstalled = (isBootstrapped && before?.address !== undefined) || arrived?.has(name) || before?.foundAt;
  if (!isInstalled) return first;
  if (before?.configuredAt !== first || before.address !== address || !configuration) return address;
  return pulumi.unsecret(configuration.apply((text) => (sha256(text) === before.configurationHash ? first : address)));
}

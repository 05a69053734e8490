import type * as pulumi from "@pulumi/pulumi";

/** The Pulumi provider for a group: the Proxmox hosts that have the same API endpoint. */
export interface GroupProvider {
  hosts: string[];
  /** Appended to the names of resources that exist once for each group. It must never change. */
  suffix: string;
  /** @default the provider of the component */
  provider?: pulumi.ProviderResource;
}

export interface WithGroups {
  /** Providers of hosts with different endpoints. @default the provider of the component reaches all hosts */
  groups?: readonly GroupProvider[];
}

/** Returns the option `provider` for a resource on a host. */
export function providerOn({ groups }: WithGroups, host = ""): { provider?: pulumi.ProviderResource } {
  const provider = groups?.find(({ hosts }) => hosts.includes(host))?.provider;
  return provider ? { provider } : {};
}

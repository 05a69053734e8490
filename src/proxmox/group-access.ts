/**
 * Selects and checks the API endpoints of a site. A group is the set of hosts behind one endpoint: a Proxmox cluster or
 * a standalone host. One group can be down while the others work.
 */
import { messageOf } from "../model/message.ts";
import { hasStatus } from "../model/request-error.ts";
import type { ProxmoxApi } from "./api.ts";
import { isSilence } from "./connection.ts";
import { tokenVariable } from "./credentials.ts";

/** A client for the API of Proxmox VE. Without `of` and `groups`, it has one endpoint. */
export type Client = Pick<ProxmoxApi, "call"> & Partial<Pick<ProxmoxApi, "of" | "groups" | "account" | "previewReads">>;

/** Returns the client for requests that concern the whole group of a host. */
export function clientOf<T extends Client>(api: T, host: string | undefined): T | ProxmoxApi {
  return api.of?.(host) ?? api;
}

interface EndpointCheck {
  /** Errors of the endpoints that are down, by host. */
  silent: Map<string, string>;
  /** All hosts of each endpoint that answers, by the first host of its group. */
  members: Map<string, string[]>;
  /** Mistakes in the endpoints or the tokens. */
  problems: EndpointProblem[];
}

interface EndpointProblem {
  message: string;
  /** @default none */
  hint?: string;
}

export function describeEndpointProblem({ message, hint }: EndpointProblem): string {
  return hint ? `${message}; ${hint}` : message;
}

/** Asks each endpoint for its hosts. At the wrong endpoint, the provider would take all VMs for deleted. */
export async function checkEndpoints({ groups }: ProxmoxApi): Promise<EndpointCheck> {
  const result: EndpointCheck = { silent: new Map(), members: new Map(), problems: [] };
  const ask = async (group: ProxmoxApi) => {
    try {
      const listed = (await group.reply("GET", "/nodes")).data as { node: string }[];
      return [{ hosts: group.hosts, found: listed.map(({ node }) => node).sort() }];
    } catch (error) {
      if (isSilence(error)) for (const host of group.hosts) result.silent.set(host, messageOf(error));
      else
        result.problems.push({
          message: `cannot use the endpoint of ${group.hosts.join(", ")}: ${messageOf(error)}`,
          hint: tokenHint(error, group),
        });
      return [];
    }
  };
  const answers = (await Promise.all(groups.map(ask))).flat();
  const complete = answers.filter(({ hosts, found }) => hosts.every((host) => found.includes(host)));
  for (const { hosts, found } of answers) {
    result.members.set(hosts[0] ?? "", found);
    const missing = hosts.find((host) => !found.includes(host));
    const [twin] = complete.find((other) => other.found.join() === found.join())?.hosts ?? [];
    if (missing) {
      result.problems.push({
        message: `the endpoint of ${missing} has no host with this name, only ${found.join(", ")}`,
        hint: `correct the name or the endpoint of proxmox.hosts.${missing} in Pulumi.shared.yaml`,
      });
    } else if (twin !== hosts[0]) {
      result.problems.push({
        message: `${twin} and ${hosts[0]} are in one Proxmox cluster`,
        hint: "give all its hosts the same endpoint in proxmox.hosts in Pulumi.shared.yaml",
      });
    }
  }
  return result;
}

/** Returns a hint for a rejected token. A group without its own token has used the common token. */
function tokenHint(error: unknown, { hosts: [first = ""] }: ProxmoxApi): string {
  return hasStatus(error, 401) ? `check the endpoint, and set its token in ${tokenVariable(first)}` : "";
}

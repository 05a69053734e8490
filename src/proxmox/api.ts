/** Requests to Proxmox VE that its Pulumi provider does not offer, with the provider's settings. */
import { createRequire } from "node:module";
import { type HostGroup, hostGroups, type ProxmoxServer } from "../config/host-groups.ts";
import { messageOf } from "../model/message.ts";
import { waitUntil } from "../util/wait.ts";
import { Connection, isSilence, type Method, type Reply } from "./connection.ts";
import { stackVariables, type Variables } from "./credentials.ts";

const taskTimeoutSeconds = 120;

/** API paths of lists whose entries each belong to a host. */
const lists = ["/nodes", "/cluster/resources?type=vm"];

/**
 * Client for the REST API. A group is the set of hosts behind one endpoint: a Proxmox cluster or a standalone host. The
 * client sends a request below `/nodes/<host>` to the endpoint of that host, and joins the lists of hosts and guests of
 * all endpoints. Other requests concern one group of hosts, which {@link of} selects.
 */
export class ProxmoxApi {
  /** A client for each group. */
  readonly groups: ProxmoxApi[];
  /** The hosts that the stack file lists for this client. */
  readonly hosts: string[];
  /** Configurations of guests that a preview has requested, by path. @default each decision reads them again */
  previewReads?: Map<string, Promise<unknown>>;
  private readonly foreignHosts: string[];
  /** Hosts that its endpoint has listed. A VM can be on a host that is not in the stack file. */
  private readonly seenHosts = new Set<string>();
  private readonly connect: () => Promise<Connection>;
  private connection?: Promise<Connection>;

  /**
   * @param env variables of the provider, or a function that reads them for the first request. @default those of this
   * process and the stack's configuration, which is read now because hooks cannot read it
   */
  constructor(
    server: ProxmoxServer,
    env: Variables | (() => Promise<Variables>) = currentVariables(server),
    groups: HostGroup[] = hostGroups(server),
  ) {
    this.groups = groups.length > 1 ? groups.map((group) => new ProxmoxApi(server, env, [group])) : [this];
    this.hosts = groups.flatMap(({ hosts }) => hosts);
    this.foreignHosts = Object.keys(server.hosts ?? {}).filter((host) => !this.hosts.includes(host));
    this.connect = async () =>
      new Connection(server, groups[0] as HostGroup, typeof env === "function" ? await env() : env);
  }

  /** Returns the client for the group of a host; this one if the host is unknown. */
  of(host = ""): ProxmoxApi {
    return this.groups.find(({ hosts, seenHosts }) => hosts.includes(host) || seenHosts.has(host)) ?? this;
  }

  /** Returns the user or token of its first group, without the secret. */
  async account(): Promise<string> {
    return (await this.connect()).account;
  }

  /** @param path below `/api2/json` @throws Error with the status and the message of Proxmox VE, without credentials */
  async call<T>(method: Method, path: string, parameters?: Record<string, string>): Promise<T> {
    if (lists.includes(path) && (this.groups.length > 1 || this.foreignHosts.length > 0)) {
      return (await Promise.all(this.groups.map((group) => group.list(path)))).flat() as T;
    }
    return (await this.reply(method, path, parameters)).data as T;
  }

  /** Like {@link call}, but returns the whole reply of one endpoint, with the attributes next to `data`. */
  async reply(method: Method, path: string, parameters?: Record<string, string>): Promise<Reply> {
    const client = this.of(/^\/nodes\/([^/?]+)/.exec(path)?.[1]);
    if (client.groups.length > 1) throw new Error(`Proxmox VE: ${method} ${path}: it names no host of proxmox.hosts`);
    client.connection ??= client.connect();
    return (await client.connection).reply(method, path, parameters);
  }

  /** Sends a request that starts a task, and waits until it has ended. */
  async run(method: Method, path: string, parameters?: Record<string, string>, seconds = taskTimeoutSeconds) {
    const task = await this.call<string>(method, path, parameters);
    const [, host = ""] = task.split(":");
    const place = `/nodes/${host}/tasks/${encodeURIComponent(task)}/status`;
    const [problem] = await waitUntil(async () => {
      const reply = await this.call<{ status: string; exitstatus?: string }>("GET", place).catch((error: unknown) => {
        // The task continues while the API does not answer, so keep polling.
        if (isSilence(error)) return messageOf(error);
        throw error;
      });
      if (typeof reply === "string") return [`the result of the task on ${host} is unknown: ${reply}`];
      const { status, exitstatus = "" } = reply;
      if (status !== "stopped") return [`the task on ${host} has not ended after ${seconds} seconds`];
      if (exitstatus === "OK" || exitstatus.startsWith("WARNINGS")) return [];
      throw new Error(`Proxmox VE: ${method} ${path}: ${exitstatus}`);
    }, seconds);
    if (problem) throw new Error(`Proxmox VE: ${method} ${path}: ${problem}`);
  }

  /**
   * Reads one of `lists` from this group's endpoint. Omits the entries of a host whose name the stack file assigns to
   * another group.
   */
  private async list(path: string): Promise<object[]> {
    const all = (await this.reply("GET", path)).data as { node: string }[];
    const own = all.filter(({ node }) => !this.foreignHosts.includes(node));
    for (const { node } of own) this.seenHosts.add(node);
    return own;
  }
}

function currentVariables({ endpoint }: ProxmoxServer): Variables {
  // Loaded on demand, because the SDK is large, and a command without an engine passes its own variables.
  const { runtime }: typeof import("@pulumi/pulumi") = createRequire(import.meta.url)("@pulumi/pulumi");
  return { ...process.env, ...stackVariables(process.env, runtime.allConfig(), endpoint) };
}

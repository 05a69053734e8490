import { parse } from "yaml";
import { withRecentResults } from "../../../config/recent-results.ts";
import { addressesOf } from "../../talos/machines.ts";
import type { TalosLab } from "../../talos/open.ts";
import { ToolFailure } from "../tool.ts";

const parseKubeconfig = withRecentResults((text) => parse(text));

/**
 * Returns the name of the control plane whose API server gets a request.
 * @param target value of `--server`. @default the endpoint, which is on the control plane that holds the VIP
 * @throws ToolFailure if that API server does not answer
 */
export function serverOf({ api, apiServers }: TalosLab, clusterId: string, endpoint: string, target?: string): string {
  const { etcd, machines } = api;
  if (!etcd.hasQuorum(clusterId))
    throw new ToolFailure("Unable to connect to the server: net/http: TLS handshake timeout");
  const { host, hostname } = new URL(target ?? endpoint);
  const holders = etcd.of(clusterId).map((cluster) => etcd.vipOf(cluster));
  // IPv6 addresses in URLs have brackets.
  const address = hostname.replace(/^\[|\]$/g, "");
  const server = machines
    .all()
    .filter((machine) => machine.active?.clusterId === clusterId && apiServers.serves(machine))
    .find((machine) => (target ? addressesOf(machine).includes(address) : holders.includes(machine.hardware.key)));
  if (server?.active) return server.active.nodeName;
  throw new ToolFailure(`The connection to the server ${host} was refused - did you specify the right host or port?`);
}

/**
 * Returns the name of the context to use.
 * @param chosen value of `--context`. @default the current context
 */
export function contextOf(kubeconfig: string, chosen?: string): string {
  const config = parseKubeconfig(kubeconfig) ?? {};
  const name: string | undefined = chosen ?? config["current-context"];
  if (!name) throw new ToolFailure("error: current-context is not set");
  const { context } = config.contexts?.find((entry: { name: string }) => entry.name === name) ?? {};
  if (!context) throw new ToolFailure(`error: context "${name}" does not exist`);
  const { user } = config.users?.find((entry: { name: string }) => entry.name === context.user) ?? {};
  if (user?.exec) throw new ToolFailure(`error: the lab does not support the login of context "${name}"`);
  return name;
}

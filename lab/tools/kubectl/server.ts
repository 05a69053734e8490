import { addressesOf } from "../../talos/machines.ts";
import type { TalosLab } from "../../talos/open.ts";
import { ToolFailure } from "../tool.ts";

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

/** Servers in a network namespace that only has loopback addresses, so that fixed ports are free. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync } from "node:fs";
import { join } from "node:path";
import { eventually, Servers } from "../servers.ts";

/** Returns the process that holds a new network namespace, until it is killed or the test ends. */
export async function privateNetwork(): Promise<ChildProcess> {
  const command = ["--map-root-user", "--net", "sh", "-ec", "ip link set lo up; echo ready; exec cat"];
  const holder = spawn("unshare", command, { stdio: ["pipe", "pipe", "inherit"] });
  const [output] = await Promise.race([once(holder.stdout, "data"), once(holder, "exit")]);
  if (!Buffer.isBuffer(output)) throw new Error("cannot create a network namespace; allow user namespaces");
  return holder;
}

export class PrivateServers extends Servers {
  private readonly enter: string[];

  constructor(network: ChildProcess) {
    super();
    this.enter = ["nsenter", `--target=${network.pid}`, "--user", "--net", "--preserve-credentials"];
  }

  override run(...[command, ...rest]: Parameters<Servers["run"]>): string {
    return super.run([...this.enter, ...command], ...rest);
  }

  override start(...[command, ...rest]: Parameters<Servers["start"]>): ChildProcess {
    return super.start([...this.enter, ...command], ...rest);
  }
}

/** A network for pods, which only reaches the Kubernetes API and the ports that are forwarded to it. It needs socat. */
export class PodNetwork extends PrivateServers {
  private readonly holder: ChildProcess;

  private constructor(holder: ChildProcess) {
    super(holder);
    this.holder = holder;
  }

  /** @param ports of other servers next to the cluster's API */
  static async of(cluster: Servers, ...ports: number[]): Promise<PodNetwork> {
    const network = new PodNetwork(await privateNetwork());
    for (const port of [Number(new URL(cluster.endpoint).port), ...ports]) network.forward(port, cluster);
    network.endpoint = cluster.endpoint;
    network.env.KUBECONFIG = cluster.env.KUBECONFIG;
    cpSync(cluster.authority, network.authority);
    await eventually(() => network.kubectl("get --raw /readyz"));
    return network;
  }

  forward(port: number, target: Servers, targetPort: number = port): void {
    const socket = join(this.folder, `${port}.socket`);
    target.start(["socat", `UNIX-LISTEN:${socket},fork,backlog=100`, `TCP:127.0.0.1:${targetPort}`]);
    this.start(["socat", `TCP-LISTEN:${port},fork,backlog=100`, `UNIX-CONNECT:${socket}`]);
  }

  override async stop(): Promise<void> {
    await super.stop();
    this.holder.kill();
  }
}

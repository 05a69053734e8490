/** Servers in a network namespace that only has loopback addresses, so that fixed ports are free. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { Servers } from "../servers.ts";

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

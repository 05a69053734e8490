/** A host with the code of Proxmox VE. Hosts are not clustered, so each gets all requests. */
import type { Machine } from "./guest.ts";

export class Host {
  readonly machine: Machine;

  constructor(machine: Machine) {
    this.machine = machine;
  }

  async boot([ipv4, ipv6]: string[], isVlanAware: boolean): Promise<void> {
    const { machine } = this;
    const interfaces = [
      "auto lo\niface lo inet loopback\n",
      "iface eno1 inet manual\n",
      `auto vmbr0\niface vmbr0 inet static\n address ${ipv4}/24\n gateway 10.0.0.1`,
      " bridge-ports eno1\n bridge-stp off\n bridge-fd 0",
      isVlanAware ? " bridge-vlan-aware yes\n bridge-vids 2-200\n" : "",
      `iface vmbr0 inet6 static\n address ${ipv6}/64\n gateway fd00::1\n`,
      "source /etc/network/interfaces.d/*",
    ];
    await machine.write("/etc/network/interfaces", interfaces.join("\n"));
    await machine.run(
      `echo ${ipv4} ${machine.name} >/etc/hosts`,
      "mkdir -p /run/network /etc/network/interfaces.d",
      "sysctl -qe --system",
      "ifup -a",
      "pmxcfs --local",
      `mkdir -p /etc/pve/nodes/${machine.name}/qemu-server /etc/pve/sdn /etc/pve/firewall /etc/pve/priv`,
      "perl /guest/proxmox.pl",
    );
    // VMs only get their firewall bridges after the first run.
    await this.act("firewall");
  }

  /** Runs an action of `proxmox.pl`. */
  async act<T>(action: "api" | "sdn" | "firewall" | "plug", ...values: unknown[]): Promise<T> {
    const request = [action, ...values];
    const { data, error } = await this.machine.call<{ data: T; error?: string }>("proxmox", { request });
    if (error)
      throw new Error(`${JSON.stringify(request)}: ${error}${await this.machine.run("tail /run/proxmox.log")}`);
    return data;
  }

  /** Sends a request of the REST API. */
  call<T>(method: string, path: string, values: object = {}): Promise<T> {
    const { pathname, searchParams } = new URL(path, "file:");
    const entries = [...Object.entries(values), ...searchParams].flatMap(([key, value]) =>
      value === undefined ? [] : [[key, String(typeof value === "boolean" ? Number(value) : value)]],
    );
    return this.act("api", method, pathname, Object.fromEntries(entries));
  }
}

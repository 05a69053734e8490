import type { World } from "../world/world.ts";
import { isDown, visible } from "./endpoints.ts";
import { ProxmoxError } from "./errors.ts";
import { emptyProxmox, type HostState, type ProxmoxState, type StorageState } from "./state.ts";
import { taskRunner } from "./tasks.ts";

/** The simulated Proxmox VE cluster. */
export class DataCenter {
  readonly world: World;
  readonly state: ProxmoxState;
  readonly runTask: ReturnType<typeof taskRunner>;

  constructor(world: World, state: ProxmoxState = world.part("proxmox", emptyProxmox)) {
    this.world = world;
    this.state = state;
    this.runTask = taskRunner(world);
  }

  /** The part that the endpoint of the current request knows. */
  get visible(): ProxmoxState {
    return visible(this.state);
  }

  /**
   * Executes a REST API call. It is counted as `proxmox.<method> <path>` and can be affected by injected faults.
   * @param route method and path with placeholders, such as `POST /nodes/{node}/qemu`
   */
  async call<T>(route: string, subject: string, work: () => T | Promise<T>): Promise<T> {
    const call = { provider: "proxmox", operation: route, token: "", subject };
    await this.world.enter(call);
    if (isDown(this.state)) throw new Error(`failed to perform HTTP request ${route}: connect: no route to host`);
    const answer = await work();
    if (!route.startsWith("GET ")) this.world.touch();
    await this.world.leave(call);
    return answer;
  }

  /** @throws ProxmoxError if the host does not exist or does not answer */
  host(name: string): HostState {
    const host = this.visible.hosts[name];
    if (!host)
      throw new ProxmoxError(596, `hostname lookup '${name}' failed - failed to get address info for: ${name}`);
    if (this.state.offlineHosts?.includes(name)) throw new ProxmoxError(595, "No route to host");
    if (this.state.hostsWithoutApi?.includes(name)) throw new ProxmoxError(595, "Connection refused");
    return host;
  }

  /** @throws ProxmoxError if the storage does not exist or does not support the content type */
  storage(name: string, content: string): StorageState {
    const storage = this.state.storages[name];
    if (!storage) throw new ProxmoxError(500, `storage '${name}' does not exist`);
    if (!storage.content.includes(content)) {
      throw new ProxmoxError(500, `storage '${name}' does not support content-type '${content}'`);
    }
    return storage;
  }
}

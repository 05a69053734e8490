/**
 * Restores the HA rules of a stopped VM after the provider has migrated it. For that migration, the provider deletes
 * the VM's HA resource, and creates it again without `failback`. Proxmox VE removes a deleted resource from all rules,
 * and deletes empty rules.
 * Sources: github.com/bpg/terraform-provider-proxmox, v0.111.1: proxmoxtf/resource/vm/vm.go (`migrateStoppedHAVM`);
 * github.com/proxmox/pve-ha-manager, 5.2.0: src/PVE/HA/Config.pm (`delete_service_from_config`).
 */

import { hasStatus } from "../../model/request-error.ts";
import type { ProxmoxApi } from "../api.ts";
import { type Client, clientOf } from "../group-access.ts";
import { VmControl } from "../vms/vm-control.ts";

type Rule = { rule: string; type: string; resources: string } & Record<string, unknown>;

const ruleOptions = ["rule", "type", "nodes", "strict", "affinity", "comment", "disable"];

export class HaMembership {
  private readonly api: Pick<ProxmoxApi, "call" | "run">;
  /** One VM moves at a time, because each one changes the same rules. */
  private lastMove: Promise<void> = Promise.resolve();

  constructor(api: HaMembership["api"]) {
    this.api = api;
  }

  /**
   * Saves a stopped VM's HA rules and `failback` before its migration. Returns the function that restores them, which
   * must be called even if the migration fails.
   * @throws Error if the VM or its rules cannot be read
   */
  async keep(vmId: number, host?: string): Promise<() => Promise<void>> {
    const vms = new VmControl(this.api);
    const vm = await vms.locate({ vmId, host });
    if (!vm.haState || (await vms.isRunning(vm))) return async () => {};
    const [earlier, { promise, resolve }] = [this.lastMove, Promise.withResolvers<void>()];
    this.lastMove = promise;
    await earlier;
    try {
      const api = clientOf(this.api, vm.host);
      const id = `vm:${vmId}`;
      const { failback = 1 } = await api.call<{ failback?: number }>("GET", `/cluster/ha/resources/${id}`);
      const rules = (await this.rules(api)).filter(({ resources }) => resources.split(",").includes(id));
      return () => this.restore(api, id, Number(failback) > 0, rules).finally(resolve);
    } catch (error) {
      resolve();
      throw error;
    }
  }

  private async restore(api: Client, id: string, failsBack: boolean, rules: readonly Rule[]): Promise<void> {
    if (!failsBack) await api.call("PUT", `/cluster/ha/resources/${id}`, { failback: "0" });
    const current = await this.rules(api);
    for (const before of rules) {
      const { rule, type } = before;
      const members = current.find((each) => each.rule === rule)?.resources.split(",");
      if (members?.includes(id)) continue;
      const resources = [...(members ?? []), id].join();
      const options = ruleOptions.flatMap((key) => (before[key] ? [[key, String(before[key])]] : []));
      if (members) await api.call("PUT", `/cluster/ha/rules/${rule}`, { type, resources });
      else await api.call("POST", "/cluster/ha/rules", { ...Object.fromEntries(options), resources });
    }
  }

  /** Lists the HA rules. Proxmox VE 8 has none, and answers with the status 501. */
  private rules(api: Client): Promise<Rule[]> {
    return api.call<Rule[]>("GET", "/cluster/ha/rules").catch((error: Error) => {
      if (hasStatus(error, 501)) return [];
      throw error;
    });
  }
}

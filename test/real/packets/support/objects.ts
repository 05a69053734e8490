/** Sends the resources of Orrery's program to a host, as its hooks and the provider do. */

import { ResourceHook } from "@pulumi/pulumi";
import type { ApiContext, ChangePlan } from "../../../../components/network/api-resources.ts";
import { planSdnObject, type SdnObject } from "../../../../components/network/sdn-objects.ts";
import type { SharedConfig } from "../../../../config/index.ts";
import { createVm } from "../../../../machines/proxmox/vms/vm.ts";
import { settingsIn } from "../../../../model/api-settings.ts";
import { types } from "../../../../model/resource-types.ts";
import { networkArgs } from "../../../../stacks/cluster/component-args.ts";
import type { ClusterPlan } from "../../../../stacks/plan/plan.ts";
import { FirewallRequests } from "../../../../stacks/shared/firewall/requests.ts";
import { firewallSettings, planFirewall } from "../../../../stacks/shared/firewall.ts";
import { evpnZone } from "../../../../stacks/shared/sdn.ts";
import { type Registered, runMocked } from "../../../support/mocks.ts";
import { wiredNetwork } from "../../../support/wired.ts";
import type { Open } from "../../proxmox/support/client.ts";
import type { Host } from "./host.ts";

const deployed = { has: () => false, refuseReplacement: (name: string) => new ResourceHook(name, () => {}) };
const apiContext = { state: {}, deployed, api: {} } as unknown as ApiContext;

export async function sharedResources(shared: SharedConfig): Promise<Registered[]> {
  return (await runMocked(() => evpnZone(shared, apiContext, {}))).resources;
}

export async function clusterResources(plan: ClusterPlan): Promise<Registered[]> {
  const { resources } = await runMocked(() => {
    const args = networkArgs({ ...plan, apiContext, published: { sdn: plan.shared.sdn }, secrets: {} } as Open);
    const { securityGroup } = wiredNetwork(plan.facts.name, args);
    for (const node of plan.facts.nodes) createVm(node, { ...plan, securityGroup, image: { fileIds: {} } as Open }, {});
  });
  return resources;
}

/** Returns `net0` of a VM's configuration. */
export function deviceOf({ networkDevices: [{ macAddress, bridge, firewall, mtu, vlanId }] }: Open): string {
  return `virtio=${macAddress},bridge=${bridge},firewall=${Number(firewall)},mtu=${mtu}${vlanId ? `,tag=${vlanId}` : ""}`;
}

/** In the order of their dependencies. */
const creators: Record<string, (host: Host, inputs: Open) => Promise<unknown>> = {
  [types.sdnController]: (host, { sdnControllerEvpnId: controller, ...values }) =>
    host.call("POST", "/cluster/sdn/controllers", { type: "evpn", controller, ...values }),
  async [types.localCommand](host, inputs) {
    const object = settingsIn<SdnObject>(inputs);
    if (object?.kind) await applyChanges(await planSdnObject(host, object, undefined));
    // Proxmox VE generates one address for the gateways of all hosts.
    if (object?.kind === "zone")
      await host.call("PUT", `/cluster/sdn/zones/${object.id}`, { mac: "BC:24:11:00:00:01" });
  },
  [types.subnet]: (host, { vnet, cidr, ...values }) =>
    host.call("POST", `/cluster/sdn/vnets/${vnet}/subnets`, { type: "subnet", subnet: cidr, ...values }),
  async [types.securityGroup](host, { name, rules }) {
    await host.call("POST", "/cluster/firewall/groups", { group: name });
    for (const rule of rules.toReversed()) {
      await host.call("POST", `/cluster/firewall/groups/${name}`, { ...rule, enable: true });
    }
  },
  [types.vm]: (host, vm) => host.machine.write(`/etc/pve/qemu-server/${vm.vmId}.conf`, `net0: ${deviceOf(vm)}`),
  async [types.firewallRules](host, { nodeName, vmId, rules }) {
    for (const { securityGroup: action } of rules) {
      await host.call("POST", `/nodes/${nodeName}/qemu/${vmId}/firewall/rules`, {
        type: "group",
        action,
        enable: true,
      });
    }
  },
  [types.firewallOptions](host, { nodeName, vmId, enabled, inputPolicy, outputPolicy, ...values }) {
    const options = { enable: enabled, policy_in: inputPolicy, policy_out: outputPolicy, ...values };
    return host.call("PUT", `/nodes/${nodeName}/qemu/${vmId}/firewall/options`, options);
  },
};

export async function createResources(host: Host, resources: Registered[]): Promise<void> {
  const own = resources.filter(({ inputs: { nodeName } }) => !nodeName || nodeName === host.machine.name);
  for (const [type, create] of Object.entries(creators)) {
    for (const { inputs } of own.filter((each) => each.type === type)) await create(host, inputs);
  }
}

export async function applyFirewall(host: Host, shared: SharedConfig): Promise<void> {
  await applyChanges(await planFirewall(new FirewallRequests(host), firewallSettings(shared)));
  await host.act("firewall");
}

async function applyChanges({ changes, refusal }: ChangePlan): Promise<void> {
  if (refusal) throw new Error(refusal);
  for (const change of changes) await change.apply();
}

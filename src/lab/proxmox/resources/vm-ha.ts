/** Source: github.com/bpg/terraform-provider-proxmox, v0.111.1: fwprovider/cluster/ha/resource_ha{resource,rule}.go. */
import { z } from "zod";
import { type Properties, withoutNotes } from "../../protocol/properties.ts";
import type { ResourceType } from "../../protocol/provider.ts";
import { withSome } from "../../schema/check-inputs.ts";
import type { DataCenter } from "../datacenter.ts";
import { ProxmoxError } from "../errors.ts";
import { assertRule, haOf, purgeResource } from "../ha.ts";
import type { VirtualMachines } from "../vm.ts";
import { define } from "./define.ts";

export function haResources(vms: VirtualMachines): [string, ResourceType][] {
  const { dataCenter } = vms;
  const { state } = dataCenter;
  const assertVm = ({ resourceId }: Properties) => {
    if (!state.vms[resourceId.slice("vm:".length)])
      throw new ProxmoxError(500, `resource '${resourceId}' does not exist`);
  };
  const resources = operations(dataCenter, "resources", "resourceId", assertVm);
  const rules = operations(dataCenter, "rules", "rule", (inputs) => assertRule(state, inputs));
  /** The manager starts or stops the VM. */
  const enforce = async ({ resourceId, state: requested = "started" }: Properties) => {
    const vmId = Number(resourceId.slice("vm:".length));
    const { status } = state.vms[vmId] ?? {};
    // It only logs a failure.
    if (requested === "started" && status === "stopped") await vms.start(vmId).catch(() => {});
    if (requested === "stopped" && status === "running") await vms.shutdown(vmId).catch(() => {});
  };
  return [
    define({
      token: "proxmoxve:index/haresource:Haresource",
      ...resources,
      async create(inputs, context) {
        const created = await resources.create(inputs, context);
        await enforce(inputs);
        return created;
      },
      async update(id, olds, outputs, news, context) {
        // The provider sends all settings, and the bridge takes the ignored ones from the outputs.
        const stored = (context.ignoreChanges ?? []).map((name) => [name, outputs[name]]);
        const sent = await resources.update(id, olds, outputs, { ...news, ...Object.fromEntries(stored) }, context);
        await enforce(sent);
        return sent;
      },
    }),
    define({
      token: "proxmoxve:index/harule:Harule",
      type: withSome({ rule: z.string().regex(/^[a-zA-Z][a-zA-Z0-9\-_.]*[a-zA-Z0-9]$/, "a name") }),
      replaces: ["rule", "type"],
      ...rules,
      // Proxmox VE ignores `disable=0`.
      update: (id, olds, outputs, news, context) =>
        rules.update(id, olds, outputs, state.ha?.rules[id]?.disable ? { ...news, disable: true } : news, context),
    }),
  ];
}

/** @param key input with the ID */
function operations(
  dataCenter: DataCenter,
  list: "resources" | "rules",
  key: string,
  check: (inputs: Properties) => void,
): Pick<ResourceType, "create" | "read" | "update" | "delete"> {
  const route = `/cluster/ha/${list}`;
  const all = () => haOf(dataCenter.state)[list];
  const store = (id: string, inputs: Properties) => {
    check(inputs);
    all()[id] = withoutNotes(inputs);
    return withoutNotes(inputs);
  };
  return {
    create: (inputs) =>
      dataCenter.call(`POST ${route}`, inputs[key], () => {
        const id = String(inputs[key]);
        if (all()[id]) throw new ProxmoxError(500, `ID '${id}' already defined`);
        return { id, outputs: store(id, inputs) };
      }),
    read: (id, inputs) =>
      dataCenter.call(`GET ${route}/{id}`, id, () => {
        const current = all()[id];
        return current && { id, inputs: { ...inputs, ...current }, outputs: current };
      }),
    update: (id, _olds, _outputs, news) => dataCenter.call(`PUT ${route}/{id}`, id, () => store(id, news)),
    delete: (id) =>
      dataCenter.call(`DELETE ${route}/{id}`, id, () => {
        if (list === "resources") purgeResource(dataCenter.state, id);
        else delete all()[id];
      }),
  };
}

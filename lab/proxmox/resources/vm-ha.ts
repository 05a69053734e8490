/** Source: github.com/bpg/terraform-provider-proxmox, v0.111.1: fwprovider/cluster/ha/resource_ha{resource,rule}.go. */
import { z } from "zod";
import { type Properties, withoutNotes } from "../../protocol/properties.ts";
import type { ResourceType } from "../../protocol/provider.ts";
import { withSome } from "../../schema/check-inputs.ts";
import type { DataCenter } from "../datacenter.ts";
import { ProxmoxError } from "../errors.ts";
import { assertRule, haOf, purgeResource } from "../ha.ts";
import { define } from "./define.ts";

export function haResources(dataCenter: DataCenter): [string, ResourceType][] {
  const { state } = dataCenter;
  const assertVm = ({ resourceId }: Properties) => {
    if (!state.vms[resourceId.slice("vm:".length)])
      throw new ProxmoxError(500, `resource '${resourceId}' does not exist`);
  };
  return [
    define({
      token: "proxmoxve:index/haresource:Haresource",
      ...operations(dataCenter, "resources", "resourceId", assertVm),
    }),
    define({
      token: "proxmoxve:index/harule:Harule",
      type: withSome({ rule: z.string().regex(/^[a-zA-Z][a-zA-Z0-9\-_.]*[a-zA-Z0-9]$/, "a name") }),
      replaces: ["rule", "type"],
      ...operations(dataCenter, "rules", "rule", (inputs) => assertRule(state, inputs)),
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

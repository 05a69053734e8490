import { z } from "zod";
import { messageOf } from "../../../model/message.ts";
import { type Properties, withoutNotes } from "../../protocol/properties.ts";
import { PartialFailure, type ResourceType } from "../../protocol/provider.ts";
import { withSome } from "../../schema/check-inputs.ts";
import type { DataCenter } from "../datacenter.ts";
import { groupRules, type RuleList } from "../firewall.ts";
import { deleteGroup } from "../rest-rules.ts";
import { define } from "./define.ts";
import { createRules, deleteRules, updateRules } from "./provider-rules.ts";

export const policy = z.enum(["ACCEPT", "DROP", "REJECT"]);

export const logLevel = z.enum(["emerg", "alert", "crit", "err", "warning", "notice", "info", "debug", "nolog"]);

export const rules = z.array(withSome({ action: policy, type: z.enum(["in", "out", "forward"]), log: logLevel }));

const groupName = z.string().regex(/^[A-Za-z][A-Za-z0-9_-]{1,17}$/, "2 to 18 letters, digits, - and _");

const route = "/cluster/firewall/groups";

export function rulesOf(inputs: Properties): Properties[] {
  return (withoutNotes(inputs).rules ?? []) as Properties[];
}

/** Returns the provider's outputs for inputs with rules. */
export function withPositions(inputs: Properties): Properties {
  const rules = rulesOf(inputs).map((rule, pos) => ({ enabled: true, ...rule, pos }));
  return { ...withoutNotes(inputs), rules };
}

/**
 * `GroupLegacy`: a security group with its rules. If the group exists, the provider adopts it and does not create its
 * rules, and the next run updates them.
 * Source: github.com/bpg/terraform-provider-proxmox, v0.111.1: proxmoxtf/resource/cluster/firewall/security_group.go
 * (`SecurityGroupCreate`).
 */
export function securityGroup(dataCenter: DataCenter): [string, ResourceType] {
  const listOf = (name: string): RuleList => {
    const rules = () => groupRules(dataCenter, name);
    return { route: `${route}/{group}`, subject: name, rules };
  };
  return define({
    token: "proxmoxve:cluster/firewall/security/groupLegacy:GroupLegacy",
    type: z.looseObject({ name: groupName, rules: rules.optional() }),
    endless: (news, _context, outputs) => (rulesOf(news).length === rulesOf(outputs).length ? [] : ["rules"]),
    async create(inputs) {
      const name = String(inputs.name);
      const found = await dataCenter.call(`POST ${route}`, name, () => {
        const known = dataCenter.visible.securityGroups[name];
        if (!known) {
          dataCenter.visible.securityGroups[name] = { comment: inputs.comment as string | undefined, rules: [] };
        }
        return known;
      });
      if (found) return { id: name, outputs: withPositions({ ...inputs, rules: found.rules }) };
      try {
        await createRules(dataCenter, listOf(name), rulesOf(inputs));
      } catch (error) {
        // The provider creates the rules under a temporary ID. If that fails, the ID in the state is not the group's
        // name.
        throw new PartialFailure(messageOf(error), {
          id: `rule-${dataCenter.world.clock.nowMs}`,
          outputs: withoutNotes(inputs),
        });
      }
      return { id: name, outputs: withPositions(inputs) };
    },
    async read(id, inputs) {
      return dataCenter.call(`GET ${route}`, id, () => {
        const group = dataCenter.visible.securityGroups[id];
        if (!group) return undefined;
        const current = { ...inputs, name: id, comment: group.comment, rules: group.rules };
        return { id, inputs: current, outputs: withPositions(current) };
      });
    },
    async update(id, _olds, outputs, news) {
      await dataCenter.call(`PUT ${route}/{group}`, id, () => {
        dataCenter.visible.securityGroups[id] = { comment: news.comment, rules: groupRules(dataCenter, id) };
      });
      await updateRules(dataCenter, listOf(id), rulesOf(outputs), rulesOf(news));
      return withPositions(news);
    },
    // The provider only accepts a missing group if the state has no rules.
    async delete(id, _inputs, outputs) {
      await deleteRules(dataCenter, listOf(id), rulesOf(outputs));
      await dataCenter.call(`DELETE ${route}/{group}`, id, () => {
        if (dataCenter.visible.securityGroups[id]) deleteGroup(dataCenter, id);
      });
    },
  });
}

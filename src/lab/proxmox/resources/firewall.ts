import { isDeepStrictEqual } from "node:util";
import { crc32 } from "node:zlib";
import { z } from "zod";
import { type Properties, withoutNotes } from "../../protocol/properties.ts";
import type { ResourceType } from "../../protocol/provider.ts";
import { unsupported, withSome } from "../../schema/check-inputs.ts";
import type { DataCenter } from "../datacenter.ts";
import { isMissing } from "../errors.ts";
import { prune, type RuleList, routeOf, scopeOf, storedRange } from "../firewall.ts";
import { type Definition, define } from "./define.ts";
import { createRules, deleteRules, updateRules } from "./provider-rules.ts";
import { logLevel, policy, rules, rulesOf, securityGroup, withPositions } from "./security-group.ts";
import { storedObject } from "./stored-object.ts";

export function firewallResources(dataCenter: DataCenter): [string, ResourceType][] {
  return [
    options(dataCenter, {
      token: "proxmoxve:cluster/firewallLegacy:FirewallLegacy",
      defaults: {
        forwardPolicy: "ACCEPT",
        inputPolicy: "DROP",
        outputPolicy: "ACCEPT",
      },
      type: withSome({ inputPolicy: policy, outputPolicy: policy, forwardPolicy: z.enum(["ACCEPT", "DROP"]) }),
    }),
    options(dataCenter, {
      token: "proxmoxve:firewall/optionsLegacy:OptionsLegacy",
      defaults: {
        inputPolicy: "DROP",
        logLevelIn: "nolog",
        logLevelOut: "nolog",
        macfilter: true,
        outputPolicy: "ACCEPT",
        radv: true,
      },
      type: withSome({ inputPolicy: policy, outputPolicy: policy, logLevelIn: logLevel, logLevelOut: logLevel }),
    }),
    securityGroup(dataCenter),
    ruleList(dataCenter),
    storedObject(dataCenter, {
      token: "proxmoxve:firewall/ipsetLegacy:IpsetLegacy",
      route: "/cluster/firewall/ipset",
      type: z.looseObject({ name: z.string().regex(/^[A-Za-z][A-Za-z0-9_-]+$/, "letters, digits, - and _") }),
      validate: (inputs) => unsupported(inputs, ["nodeName", "vmId", "containerId"]),
      // Source: github.com/bpg/terraform-provider-proxmox, v0.112.0: proxmoxtf/resource/firewall/ipset.go (`ForceNew`, and
      // `ipSetCreate`, which adopts an existing set without adding its ranges).
      replaces: ["cidrs"],
      deleteBeforeReplace: true,
      isAdopted: true,
      endless: (news, _context, outputs) =>
        isDeepStrictEqual(rangesOf(news).sort(), rangesOf(outputs).sort()) ? [] : ["cidrs"],
      stored: (inputs) => ({ ...inputs, cidrs: rangesOf(inputs).map((name) => ({ name: storedRange(name) })) }),
      all: () => scopeOf(dataCenter, "cluster").ipsets,
    }),
  ];
}

function rangesOf({ cidrs = [] }: Properties): string[] {
  return cidrs.map(({ name }: Properties) => name);
}

/** Returns the provider's ID for lists of rules and options, a number derived from their path. */
function numbered(prefix: string, scope: string): string {
  return `${prefix}-${crc32(scope)}`;
}

/** Returns the scope of a resource with an optional VM. An import has no inputs, and the ID `vm/<host>/<id>`. */
function targetOf(inputs: Properties, importId = ""): { target: Properties; scope: string } {
  const [kind, nodeName, id] = importId.split("/");
  const isImport = Object.keys(inputs).length === 0 && kind === "vm";
  const target = isImport ? { nodeName, vmId: Number(id) } : inputs;
  return { target, scope: target.vmId === undefined ? "cluster" : `vm/${target.vmId}` };
}

/**
 * Options exist as long as their scope: creating the resource sets them, and deleting it changes nothing.
 * Source: github.com/bpg/terraform-provider-proxmox, v0.112.0: proxmoxtf/resource/cluster/firewall/firewall.go
 * (`firewallDelete`) and proxmoxtf/resource/firewall/options.go (`optionsDelete`, `optionsRead`);
 * github.com/proxmox/pve-firewall, src/PVE/API2/Firewall/VM.pm (`get_options`).
 */
function options(
  dataCenter: DataCenter,
  definition: Pick<Definition, "token" | "defaults" | "type">,
): [string, ResourceType] {
  const idOf = (scope: string) => (scope === "cluster" ? "cluster-firewall" : numbered("options", scope));
  const put = async (inputs: Properties) => {
    const { scope } = targetOf(inputs);
    const outputs = withoutNotes(inputs);
    await dataCenter.call(`PUT ${routeOf(scope)}/options`, scope, () => {
      scopeOf(dataCenter, scope).options = outputs;
    });
    return { id: idOf(scope), outputs };
  };
  return define({
    ...definition,
    create: put,
    async read(id, inputs) {
      const { target, scope } = targetOf(inputs, id);
      return dataCenter.call(`GET ${routeOf(scope)}/options`, scope, () => {
        // Unlike for rules, Proxmox VE forwards the request to the host in its path.
        if (target.vmId !== undefined) dataCenter.host(target.nodeName);
        // Proxmox VE returns no options for a deleted VM, and the provider keeps those in the state.
        const current = { ...withoutNotes(inputs), ...dataCenter.state.firewall[scope]?.options };
        if (Object.keys(current).length === 0) return undefined;
        // The options of a restored VM were stored under its former ID.
        if (target.vmId !== undefined) current.vmId = target.vmId;
        return { id: idOf(scope), inputs: { ...inputs, ...current }, outputs: current };
      });
    },
    update: async (_id, _olds, _outputs, news) => (await put(news)).outputs,
    async delete() {},
  });
}

/** `RulesLegacy` manages all rules of its scope. */
function ruleList(dataCenter: DataCenter): [string, ResourceType] {
  const listOf = (inputs: Properties): RuleList => {
    const { scope } = targetOf(inputs);
    const rules = () => scopeOf(dataCenter, scope).rules;
    return { route: `${routeOf(scope)}/rules`, subject: scope, rules };
  };
  return define({
    token: "proxmoxve:firewall/rulesLegacy:RulesLegacy",
    type: withSome({ rules }),
    // A changed host does not replace the resource: the file of rules is shared by all hosts.
    replaces: ["vmId"],
    async create(inputs) {
      const list = listOf(inputs);
      await createRules(dataCenter, list, rulesOf(inputs));
      return { id: numbered("rule", list.subject), outputs: withPositions(inputs) };
    },
    async read(id, inputs) {
      const { target, scope } = targetOf(inputs, id);
      return dataCenter.call(`GET ${routeOf(scope)}/rules`, scope, () => {
        // The same applies to rules.
        const { rules = [] } = dataCenter.state.firewall[scope] ?? {};
        const current = { ...target, rules };
        return { id: numbered("rule", scope), inputs: current, outputs: withPositions(current) };
      });
    },
    async update(_id, _olds, outputs, news) {
      await updateRules(dataCenter, listOf(news), rulesOf(outputs), rulesOf(news));
      return withPositions(news);
    },
    async delete(_id, inputs, outputs) {
      try {
        const list = listOf(inputs);
        await deleteRules(dataCenter, list, rulesOf(outputs));
        prune(dataCenter, list.subject);
      } catch (error) {
        if (!isMissing(error)) throw error;
      }
    },
  });
}

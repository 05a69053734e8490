/**
 * Renames a running bare-metal control plane node. Pulumi sees a new node, and would apply its configuration without a
 * drain or a health check. Instead, the machine gets its new name with a drain and a reboot, so that the kubelet and
 * etcd change together.
 */

import type { PlannedChange } from "../../model/effects.ts";
import { messageOf } from "../../model/message.ts";
import { observe } from "../../model/observation.ts";
import type { GateNode } from "../clients/cluster-nodes.ts";
import { Operation, type OperationOptions } from "../clients/operation.ts";
import { configurationProblem } from "../configuration/configuration-problem.ts";
import { nodeNameIn } from "../configuration/host-name.ts";
import type { Gate } from "../gate/gate.ts";
import { rebootNode } from "../gate/reboot-node.ts";
import { sameVersions, versionsIn } from "../observed/configured-versions.ts";
import { oldMachineProblem } from "../observed/find-machine.ts";
import type { Removal } from "./removal.ts";

interface RenamingOptions extends OperationOptions {
  node: GateNode;
  /** Name of the deployed node with the same address. */
  former: string;
  gate: Pick<Gate, "restart">;
  removal: Pick<Removal, "verdict">;
}

export class Renaming extends Operation<RenamingOptions> {
  /** Returns the effect for a preview; undefined if no running machine gets another name. */
  async describe(): Promise<PlannedChange | undefined> {
    const found = await this.inspect({ isPreview: true }).catch(messageOf);
    const what = `name ${this.options.former} -> ${this.options.node.name}`;
    // A failed check isn't a refusal, because previews often run without access to the nodes.
    if (typeof found === "string") return { what, impact: "reboot", detail: `; not checked, because ${found}` };
    if (!found?.problem) return found && { what, impact: "reboot" };
    // An empty `next` means that an empty machine takes the former node's place. That refusal is provisional, because
    // `up` waits until the old kubelet stops reporting.
    const refusal = {
      error: this.notRenamed(found.problem),
      ...(found.next === "" && { isProvisional: true as const }),
    };
    return { what, impact: "refusal", detail: found.problem, refusal };
  }

  private notRenamed(problem: string): string {
    return `${this.options.former} was not renamed to ${this.options.node.name}: ${problem}`;
  }

  async run(): Promise<void> {
    const { node, former, gate, progress } = this.options;
    const found = await this.inspect();
    if (!found) return;
    if (found.problem) throw new Error(this.notRenamed(found.problem));
    await gate.restart(
      node.name,
      "was renamed",
      (tools, _, update) => rebootNode(node, tools, { update, configuration: found.next, progress }),
      { formerName: former },
    );
  }

  /** Returns undefined if the machine already has its name, or if an empty one takes the place of the former node. */
  private async inspect({ isPreview = false } = {}): Promise<{ next: string; problem?: string } | undefined> {
    const { node, former, cluster, removal } = this.options;
    const tools = await this.live.connect();
    const { talosctl } = tools;
    const stage = await observe(() => talosctl.stage(node));
    if (stage.isKnown ? stage.value === "maintenance" : node.maintenanceAddress) {
      const problem = await oldMachineProblem({ ...node, name: former }, cluster, tools, isPreview);
      return problem ? { next: "", problem } : undefined;
    }
    const next = await this.options.machineConfiguration(node.name);
    if (!stage.isKnown)
      throw new Error(`no machine answers at ${node.address}, the address of ${former}; start it, then run \`up\``);
    const running = await talosctl.machineConfiguration(node);
    if (nodeNameIn(running) === node.name) return undefined;
    if (nodeNameIn(next) !== node.name) {
      return { next, problem: "its configuration does not set this host name; remove it from `kept`" };
    }
    if (!sameVersions(versionsIn(running), versionsIn(next))) {
      return { next, problem: `it also needs an upgrade; run \`up\` with the name ${former} first` };
    }
    const problem = await configurationProblem(node, running, next, cluster, talosctl);
    if (problem) return { next, problem };
    const verdict = await removal.verdict(former);
    if (verdict.kind === "unknown") throw new Error(verdict.text);
    return { next, problem: verdict.kind === "refused" ? verdict.text : undefined };
  }
}

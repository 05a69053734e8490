import type { ApiContext } from "../../../components/network/api-resources.ts";
import type { RuleLists } from "../../../components/network/rule-lists.ts";
import type { Deployed } from "../../model/facts.ts";
import type { DeployedStack } from "../../operations/guards/deployed-stack.ts";
import type { OwnVms } from "../../operations/nodes/vms/own-vms.ts";
import type { Leftovers } from "../../proxmox/leftovers.ts";
import type { ConditionGuard } from "../guards/condition-guard.ts";
import type { Begun, ProgramOptions } from "../options.ts";
import type { ConnectedGroup, ProxmoxGroups } from "../proxmox-groups.ts";
import type { ProxmoxProvider } from "../proxmox-provider.ts";
import type { DeploymentRecord } from "./deployment-record.ts";
import type { Protection } from "./protection.ts";

/** Options of the run, and the state of the stack before it. */
export interface ClusterRun
  extends Pick<ProgramOptions, "folder" | "mode" | "caller" | "own" | "signal" | "compose">,
    Begun {
  deployed: Deployed;
  /** Scripts of the commands in the state, by resource name. */
  builds: Readonly<Record<string, string>>;
  leftovers: Leftovers;
  ownVms: OwnVms;
  apiContext: ApiContext;
  /** State of the stack, for hooks that must detect replacements. */
  deployedStack: DeployedStack;
  conditions: ConditionGuard;
  /** Detects an outdated copy of the state; undefined in tests with Pulumi's mocks. */
  deployment: DeploymentRecord | undefined;
  protection: Protection;
  /** Provider of resources that belong to no host. */
  providers: ProxmoxProvider;
  groups: ConnectedGroup[];
  /** @default none */
  formerGroups?: ProxmoxGroups["former"];
  /** Keeps the firewall rules that administrators add; undefined with mocks. */
  ruleLists: RuleLists | undefined;
}

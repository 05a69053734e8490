import type { ApiContext } from "../../components/network/api-resources.ts";
import type { Deployed } from "../../facts/facts.ts";
import type { Leftovers } from "../../machines/proxmox/leftovers.ts";
import type { DeployedStack } from "../../operations/guards/deployed-stack.ts";
import type { ConditionGuard } from "../guards/condition-guard.ts";
import type { ProgramOptions } from "../options.ts";
import type { ConnectedGroup } from "../proxmox-groups.ts";
import type { ProxmoxProvider } from "../proxmox-provider.ts";

/** Purpose of the run, and the state of the stack before it. */
export interface ClusterRun
  extends Required<Pick<ProgramOptions, "folder" | "destroying" | "afterShared">>,
    Pick<
      ProgramOptions,
      | "afterRefresh"
      | "isRefreshed"
      | "correctsState"
      | "reportsRemaining"
      | "emptiedNode"
      | "importing"
      | "recovery"
      | "chartChecks"
      | "own"
      | "signal"
      | "compose"
    > {
  deployed: Deployed;
  /** Scripts of the commands in the state, by resource name. */
  builds: Readonly<Record<string, string>>;
  leftovers: Leftovers;
  apiContext: ApiContext;
  /** State of the stack, for hooks that must detect replacements. */
  deployedStack: DeployedStack;
  conditions: ConditionGuard;
  /** Provider of resources that belong to no host. */
  providers: ProxmoxProvider;
  groups: ConnectedGroup[];
}

/**
 * Explains why a name that looks like a stack is not one: it names a downstream cluster, or includes an organization.
 */
import { cliWithoutStack } from "../../config/command-name.ts";
import { clusterStacksIn } from "../../config/load.ts";
import { sharedStack } from "../../program/names.ts";
import { UsageError } from "../command-line/arguments.ts";
import { refuseDownstream } from "./downstream-names.ts";

export const organizationsPage = "docs/state.md#organizations-in-pulumi-cloud";

/** For a name without a stack file. @throws UsageError for a downstream cluster, and for a stack with its organization */
export function refuseOtherName(project: string, name: string): void {
  refuseDownstream(project, name);
  const [, organization, stack = ""] = /^([\w.-]+)\/(?:[\w.-]+\/)?([^/]+)$/.exec(name) ?? [];
  if (![sharedStack, ...clusterStacksIn(project)].includes(stack)) return;
  const select = `, and select the organization with \`${cliWithoutStack("pulumi")} org set-default ${organization}\` or PULUMI_DEFAULT_ORGANIZATION=${organization}: ${organizationsPage}`;
  // Self-managed backends have a single organization, named `organization`.
  throw new UsageError(
    `"${name}" includes an organization, but all stacks of a site have the same one; write ${stack}${organization === "organization" ? "" : select}`,
  );
}

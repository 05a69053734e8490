/**
 * Adds the checks of changed, renamed and removed nodes to the preflight, which can refuse an `up` before it changes
 * anything.
 */
import type * as pulumi from "@pulumi/pulumi";
import { type PlannedChange, verdictOfChange } from "../../model/effects.ts";
import type { Deployed } from "../../model/facts.ts";
import { decided } from "../../model/guards.ts";
import { observe } from "../../model/observation.ts";
import { types } from "../../model/resource-types.ts";
import { isPartOf } from "../../model/urn.ts";
import { allowed, type Verdict } from "../../model/verdict.ts";
import { sha256 } from "../../util/checksums.ts";
import type { DeployedStack } from "../guards/deployed-stack.ts";
import { requireKnown } from "../hooks/after-up.ts";
import { withPreflight } from "../hooks/guard-hooks.ts";
import type { NodeOperations } from "./node-operations.ts";

interface Nodes {
  deployed: Deployed;
  configurations: Map<string, pulumi.Output<string>>;
  deployedStack: DeployedStack;
}

/** @param hooks of the machine configurations: `before` runs before an update, and `rename` before a creation */
export function addNodeGuards(
  hooks: Record<"before" | "rename", pulumi.ResourceHook>,
  { deployed, configurations, deployedStack: { preflight } }: Nodes,
  operations: () => Promise<NodeOperations>,
  removalVerdict: (node: string) => Promise<Verdict>,
): void {
  if (!preflight) return;
  // A configuration waits for the build of its installer image, and stays unknown if `--target` or a destroy skips that
  // build. It is then not checked.
  const texts = new Map([...configurations].map(([node, text]) => [node, observe(() => requireKnown(text, node))]));
  preflight.needs(Promise.all(texts.values()));
  withPreflight(hooks.before, async ({ name }) => {
    const [next, stored] = [await texts.get(name), deployed.nodes.get(name)];
    if (!next?.isKnown || !next.value || stored?.isOff || sha256(next.value) === stored?.configurationHash)
      return allowed;
    const {
      created,
      configurations: { preview },
    } = await operations();
    return created.machines.has(name) ? allowed : verdictOn(name, await preview.check(name));
  });
  withPreflight(hooks.rename, async ({ name }) =>
    verdictOn(name, await (await operations()).configurations.renaming(name)?.describe()),
  );
  preflight.beforeDeletions(async ({ urn, name }) =>
    isPartOf(urn, types.talosCluster, types.configurationApply)
      ? decided("node-removal", await removalVerdict(name))
      : allowed,
  );
}

function verdictOn(node: string, change: PlannedChange | undefined): Verdict {
  return decided("node-configuration", (change && verdictOfChange(node, change)) ?? allowed);
}

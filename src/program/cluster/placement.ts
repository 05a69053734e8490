import * as pulumi from "@pulumi/pulumi";
import { orrery } from "../../config/command-name.ts";
import { types } from "../../model/resource-types.ts";
import { chainOf, nameOf, withoutCluster } from "../../model/urn.ts";
import { whenKnown } from "../../operations/hooks/hooks.ts";
import { inheritLateTransformations } from "../../operations/sdk-patches/inherited-options.ts";
import { emptiedNodeOf } from "../mode.ts";
import type { ClusterRun } from "./run.ts";

/** Returns the options of one of the cluster's components. @param name @default that of the cluster */
export type Placement = (type: string, name?: string) => pulumi.ComponentResourceOptions;

/**
 * Places the components in the user's `Cluster`, or directly in the stack. Each gets its URN in the state as an alias,
 * which its children inherit. A cluster can therefore move into a `Cluster`, out of it, and with it to another parent.
 * Source: github.com/pulumi/pulumi, pkg/resource/deploy: step_generator.go (`generateAliases`; `isTargetedForUpdate`
 * ignores aliases), snapshot.go (`NormalizeURNReferences` also moves the children that a failed run has not reached).
 * @param hold delays the resources until the cluster can change
 */
export async function placementOf(
  cluster: string,
  run: ClusterRun,
  hold: pulumi.ResourceTransformation,
): Promise<Placement> {
  const { own, deployed, providers, mode } = run;
  const emptiedNode = emptiedNodeOf(mode);
  // An import writes URNs without a parent, so its components get none.
  const parent = mode.kind === "import" ? undefined : own?.component;
  const parents = parent ? chainOf(await whenKnown(parent.urn)) : [];
  const earlierUrns = (type: string, name: string) =>
    deployed.urns.filter(
      (urn) =>
        nameOf(urn) === name &&
        chainOf(withoutCluster(urn)).join() === type &&
        chainOf(urn).join() !== [...parents, type].join(),
    );
  if (emptiedNode !== undefined && earlierUrns(types.talosCluster, cluster).length > 0) {
    const command = orrery(`up ${pulumi.getStack()}`);
    throw new pulumi.RunError(
      `cannot replace ${emptiedNode} while the cluster moves to another parent in the state; run ${command} first`,
    );
  }
  run.signal?.throwIfAborted();
  return (type, name = cluster) => {
    // Repeat this for each component, because the guards register further transformations in between.
    if (parent) inheritLateTransformations(parent);
    return {
      parent,
      providers: { ...providers },
      aliases: earlierUrns(type, name),
      // Images aren't held back, because the guards read the machine configurations, which need the installers.
      ...(type === types.talosImage ? {} : { transformations: [hold] }),
      // Don't inherit `protect`, which would block removing any node or add-on. A delete hook refuses a destroy
      // instead.
      ...(own?.protect ? { protect: false } : {}),
    };
  };
}

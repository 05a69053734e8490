import type * as pulumi from "@pulumi/pulumi";
import type { Checkout } from "../../model/checkout.ts";
import { types } from "../../model/resource-types.ts";
import { fullTypeOf, nameOf, withoutCluster } from "../../model/urn.ts";
import type { VmAddress } from "../../proxmox/vms/vm-control.ts";
import { refusalHook, type Step } from "../hooks/guard-hooks.ts";
import type { Preflight } from "./preflight.ts";

/**
 * Last sentence of the message that refuses to replace an object. With `pulumi up --refresh`, the program reads the
 * state from before the refresh, so the creation of a lost object looks like a replacement. The refresh is saved
 * although the update fails.
 */
export const ifLost = "if `--refresh` has found that it no longer exists, run `up` again to create it";

/**
 * Returns whether the state has the deletion guard, the resource that decides whether the stack may be destroyed. The
 * first `up` creates it last.
 */
export function hasGuard(urns: readonly string[]): boolean {
  return urns.some((urn) => fullTypeOf(urn) === types.deletionGuard);
}

/**
 * State of the stack before this run. Hooks use it to detect replacements, which Pulumi does not report to the program.
 * Replacing a Kubernetes object usually deletes it: the provider first updates the live object, then deletes it.
 * Source: github.com/pulumi/pulumi, v3.259.0: pkg/resource/deploy/step_generator.go (`--replace` and `pulumi state
 * taint` create first); github.com/pulumi/pulumi-kubernetes, v4.34.2: provider/pkg/provider/provider.go (a creation
 * updates an existing object).
 */
export class DeployedStack {
  /** True during a destroy of the whole stack. It comes from Pulumi's command line, or the deletion guard's hook. */
  isDestroyed: boolean;
  /** Runs the safety checks before the first change. Absent unless the run updates a deployed stack. */
  preflight?: Preflight;
  /**
   * Git commit and Orrery version of this run. It is recorded before any node changes, because the run can fail
   * halfway. In a preview, it is a string: Pulumi's placeholder for an unknown value.
   */
  checkout?: Checkout | string;
  /**
   * Throws if the cluster shows that this Pulumi state is an outdated copy. Repeats the check for a cluster that was
   * down when the run began. @default no check
   */
  requireLatestState?: () => Promise<void>;
  /** Tracks the VMs that this run creates. @default they are not tracked */
  newVms?: NewVms;
  /** Names of the Pulumi inputs that must not change because devices were added by hand, by the name of the VM. */
  keptInputs: ReadonlyMap<string, readonly string[]> = new Map();
  /** Whether the state has the deletion guard, which means that an `up` has succeeded. */
  readonly hasGuard: boolean;
  private readonly urns: ReadonlySet<string>;
  private readonly knowsVerb: boolean;

  /**
   * @param urns of all resources in the state
   * @param knowsVerb whether the command line would have shown a destroy
   */
  constructor(urns: readonly string[] = [], isDestroyed = false, knowsVerb = false) {
    this.knowsVerb = knowsVerb;
    this.isDestroyed = isDestroyed;
    this.urns = new Set(urns.map(withoutCluster));
    this.hasGuard = hasGuard(urns);
  }

  /**
   * Returns whether the deletion of a resource that is still in the program is part of a replacement, and not of a
   * destroy. Returns false if neither the command line nor a deletion guard could have revealed a destroy.
   */
  isReplaced(): boolean {
    return (this.knowsVerb || this.hasGuard) && !this.isDestroyed;
  }

  /** Returns whether the state has a resource with this name. */
  has(resource: string): boolean {
    return [...this.urns].some((urn) => nameOf(urn) === resource);
  }

  /**
   * Creates a `beforeCreate` hook that rejects the replacement of a resource.
   * @param reasonOf returns the reason and an alternative for the resource's inputs and name
   */
  refuseReplacement(
    guard: "object-replacement" | "record-replacement" | "configuration-replacement",
    name: string,
    reasonOf: (inputs: Record<string, unknown>, name: string) => string,
  ): pulumi.ResourceHook {
    const problemOf = async ({ urn, name: resource, newInputs }: Step) =>
      this.urns.has(withoutCluster(urn)) ? reasonOf((newInputs ?? {}) as Record<string, unknown>, resource) : undefined;
    return refusalHook(guard, name, problemOf, "preflight");
  }
}

/** The VMs that a run has created, or has started after `replace` has emptied them. */
export interface NewVms {
  hasCreated(node: string): boolean;
  /** Returns the VM if it still has the identity that this run has recorded for it. */
  proveCreated(node: string): Promise<VmAddress | undefined>;
}

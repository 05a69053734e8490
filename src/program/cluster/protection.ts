import * as pulumi from "@pulumi/pulumi";
import { stackFileName } from "../../config/load.ts";
import { types } from "../../model/resource-types.ts";
import type { StoredResources } from "../../model/stored-resources.ts";
import { sendReport } from "../../operations/hooks/hooks.ts";
import type { Outputs, ProgramOptions } from "../options.ts";

type Options = Pick<ProgramOptions, "own" | "mode" | "caller">;

/**
 * Tracks whether a cluster is protected from a destroy. The user can set `protect` in the cluster's settings, in the
 * options of `Cluster`, or in those of one of the four components.
 */
export class Protection {
  private readonly stack: string;
  private readonly options: Options;
  private readonly places: string[] = [];
  /** Whether `Cluster` or one of the four components has the option `protect`. */
  private isOfComponent: boolean;
  private hasWarned = false;

  constructor(stack: string, isInSettings: boolean, options: Options) {
    this.stack = stack;
    this.options = options;
    const { own } = options;
    this.isOfComponent = own?.protect === true;
    if (own?.protect) this.places.push("the options of Cluster");
    if (isInSettings) this.places.push(own?.cluster === undefined ? stackFileName(stack) : "the arguments of Cluster");
    this.warnIfIgnored();
  }

  get isProtected(): boolean {
    return this.places.length > 0 && !this.options.caller.unprotected;
  }

  /** Why the cluster must not be destroyed; undefined if it may be. */
  get problem(): string | undefined {
    if (!this.isProtected) return undefined;
    const places = this.places.join(" and in ");
    return `${this.stack} is protected and was not destroyed; to destroy it, set \`protect: false\` in ${places} first`;
  }

  /**
   * Records that a component has the option `protect`.
   * @throws pulumi.RunError if this run is known to be a destroy. Other destroys are refused by the deletion guard, a
   * resource with a delete hook
   */
  addComponent(kind: string): void {
    this.places.push(`the options of ${kind}`);
    this.isOfComponent = true;
    if (this.options.mode.kind === "destroy" && this.problem) throw new pulumi.RunError(this.problem);
    this.warnIfIgnored();
  }

  /** Warns that the lab ignores `protect`. Otherwise, a user who tries it there would conclude that it doesn't work. */
  private warnIfIgnored(): void {
    const { mode, caller } = this.options;
    if (mode.kind !== "destroy" || !caller.unprotected || this.places.length === 0 || this.hasWarned) return;
    this.hasWarned = true;
    void pulumi.log.warn(`the lab ignores \`protect\` in ${this.places[0]}; on real hosts, it refuses this destroy`);
  }

  /**
   * Returns outputs for the deletion guard, from which commands that don't run the program learn that a component has
   * `protect`.
   */
  recordAfter(state: StoredResources): Outputs {
    const stored = state.outputsOf(types.deletionGuard);
    // The option alone changes no resource, so report the change. Otherwise, `orrery up` would end after its preview.
    if (this.isOfComponent !== Boolean(stored?.protectedByComponent)) sendReport({ kind: "outdated-records" });
    return this.isOfComponent ? { protectedByComponent: true } : {};
  }
}

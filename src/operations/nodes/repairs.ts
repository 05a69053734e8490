/**
 * A "repair" changes a node although none of its resources changes, for example to finish an interrupted reboot. This
 * file ensures that repairs only happen in `pulumi up`. The program also runs for a destroy or a refresh with
 * `--run-program`, and can't always read Pulumi's command line. But only an update calls `beforeCreate` and
 * `beforeUpdate` hooks, so such a call proves that the run is an update.
 * Source: github.com/pulumi/pulumi, v3.279.0: pkg/resource/deploy/step_generator.go (`refreshMode`, `destroyMode`).
 */

import { Command } from "@pulumi/command/local/command.js";
import * as pulumi from "@pulumi/pulumi";
import { types } from "../../model/resource-types.ts";
import { includes, type Selection } from "../../model/selection.ts";
import { joinTruncated } from "../../model/truncate-list.ts";
import { isPartOf, nameOf } from "../../model/urn.ts";
import { hookLog, resourceHook, whenRegistered } from "../hooks/hooks.ts";
import { repairedKey } from "./bootstrap-request.ts";

export class NoUpdate extends Error {}

class SparedNode extends NoUpdate {}

/**
 * Returns the deployed nodes that a run must leave alone. With `--target`, these are the nodes with neither their VM
 * nor their configuration selected. With `--exclude`, it is enough that one of the two is excluded.
 * @param urns of all resources in the state
 */
export function sparedNodes(selection: Selection, urns: readonly string[]): Set<string> {
  const parts = urns.filter((urn) =>
    [types.vm, types.configurationApply].some((type) => isPartOf(urn, types.talosCluster, type)),
  );
  const isLeftOut = (urn: string): boolean => !includes(selection, urn);
  const isSpared = (own: string[]): boolean =>
    selection.targets.length > 0 ? own.every(isLeftOut) : own.some(isLeftOut);
  return new Set([...Map.groupBy(parts, nameOf)].flatMap(([node, own]) => (isSpared(own) ? node : [])));
}

/**
 * Distinguishes an update from a destroy or a refresh, with a marker resource whose hooks only run in an update. The
 * resource only exists in clusters that have needed a repair.
 */
export class Repairs {
  /** Nodes that `--target` or `--exclude` leaves out. */
  readonly spared: ReadonlySet<string>;
  private readonly warn = hookLog("warn");
  private readonly time = Promise.withResolvers<string>();
  private readonly register: () => pulumi.Resource;
  private readonly last?: string;
  private resource?: pulumi.Resource;
  private isUpdate = false;

  /** @param last time of the last repair in the state */
  constructor(
    component: pulumi.Resource,
    cluster: string,
    last: string | undefined,
    spared: ReadonlySet<string> = new Set(),
  ) {
    this.spared = spared;
    this.last = last;
    this.register = () => {
      const hook = resourceHook(`${cluster}-repair`, () => this.noteUpdate());
      const environment = { [repairedKey]: pulumi.output(this.time.promise) };
      const hooks = { beforeCreate: [hook], beforeUpdate: [hook] };
      return new Command(
        `${cluster}-repairs`,
        { environment, addPreviousOutputInEnv: false },
        { parent: component, hooks },
      );
    };
  }

  /** Must be called after something that only happens in an update, such as a hook before a change. */
  noteUpdate(): void {
    this.isUpdate = true;
  }

  /** Runs `work`. The marker resource only changes if `work` calls {@link requireUpdate}. */
  async during<T>(work: () => Promise<T>): Promise<T> {
    if (this.last !== undefined) this.resource ??= this.register();
    try {
      return await work();
    } catch (error) {
      if (error instanceof SparedNode) this.warn(error.message);
      throw error;
    } finally {
      this.time.resolve(this.last ?? "");
    }
  }

  /** Makes a preview show the change of the marker resource that {@link requireUpdate} causes in `up`. */
  announce(): void {
    if (this.isUpdate) return;
    this.resource ??= this.register();
    this.time.resolve(pulumi.runtime.unknownValue);
  }

  /**
   * Must be called before a repair. Unless a hook has already run, changes the marker resource to find out whether this
   * is an update.
   * @param nodes that the repair changes. @default the repair can change any node
   * @throws NoUpdate in a destroy, a refresh, and an update that leaves out one of these nodes or targets other
   * resources
   */
  async requireUpdate(nodes: readonly string[] = [...this.spared]): Promise<void> {
    const spared = nodes.filter((node) => this.spared.has(node));
    if (spared.length > 0) {
      const text = `the nodes need a repair, but --target or --exclude leaves out ${joinTruncated(spared, 6)}; run \`up\` without these options`;
      throw new SparedNode(text);
    }
    if (this.isUpdate) return;
    this.resource ??= this.register();
    this.time.resolve(new Date().toISOString());
    await whenRegistered([this.resource]);
    if (!this.isUpdate) throw new NoUpdate("only `up` repairs nodes");
  }
}

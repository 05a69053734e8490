/**
 * Limits repairs of nodes to updates. The program also runs for `destroy --run-program` and `refresh --run-program`, and
 * Pulumi does not tell it why it runs. But only an update calls the hooks before a creation or an update.
 * Source: github.com/pulumi/pulumi, v3.279.0: pkg/resource/deploy/step_generator.go (`refreshMode`, `destroyMode`).
 */
import { Command } from "@pulumi/command/local/command.js";
import * as pulumi from "@pulumi/pulumi";
import { resourceHook, whenRegistered } from "../hooks/hooks.ts";
import { repairedKey } from "./bootstrap-request.ts";

export class NoUpdate extends Error {}

/** Tells updates from other runs. The resource for that only exists in clusters that have needed it. */
export class Repairs {
  private readonly time = Promise.withResolvers<string>();
  private readonly register: () => pulumi.Resource;
  private readonly last?: string;
  private resource?: pulumi.Resource;
  private isUpdate = false;

  /** @param last time of the last repair in the state */
  constructor(component: pulumi.Resource, cluster: string, last: string | undefined) {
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

  /** Runs `work`, which can call {@link requireUpdate}. Keeps the resource unchanged otherwise. */
  async during<T>(work: () => Promise<T>): Promise<T> {
    if (this.last !== undefined) this.resource ??= this.register();
    try {
      return await work();
    } finally {
      this.time.resolve(this.last ?? "");
    }
  }

  /** Shows in a preview what {@link requireUpdate} does in `up`. */
  announce(): void {
    if (this.isUpdate) return;
    this.resource ??= this.register();
    this.time.resolve(pulumi.runtime.unknownValue);
  }

  /** @throws NoUpdate in a destroy, a refresh, and an update that targets other resources */
  async requireUpdate(): Promise<void> {
    if (this.isUpdate) return;
    this.resource ??= this.register();
    this.time.resolve(new Date().toISOString());
    await whenRegistered([this.resource]);
    if (!this.isUpdate) throw new NoUpdate("only `up` repairs nodes");
  }
}

import * as pulumi from "@pulumi/pulumi";
import type { z } from "zod";
import type { clusterSchema } from "../config/index.ts";
import { holdProgram } from "../operations/sdk-patches/held-program.ts";
import { plainArguments } from "./cluster/arguments.ts";
import { sharedStack } from "./names.ts";
import type { Outputs, OwnProgram } from "./options.ts";
import { runInSite, type SiteOptions } from "./site-run.ts";

/** The content of `orrery:cluster` in a stack file: docs/configuration.md. Only plain values, no outputs. */
export type ClusterArgs = z.input<typeof clusterSchema>;

interface ClusterOptions extends SiteOptions {
  /** @internal Set by `program`, which awaits the outputs and returns them as those of the stack. */
  isWholeProgram?: boolean;
}

type Components = Parameters<OwnProgram["onComponents"]>[0];

/** Stacks that have a cluster, by their root resources. */
const taken = new WeakSet<object>();

/**
 * A whole cluster in your own program: image, network, nodes and add-ons, with all checks and guards. A stack has one
 * cluster. Its hosts and releases come from `Pulumi.shared.yaml` and the stack `shared`.
 *
 * It is not a resource itself, so its resources have the same URNs as with `program`, and a stack can change between both.
 * @example
 * const luna = new Cluster("luna", { id: 102, release: "stable", network: { mode: "vlan" } });
 * const provider = new kubernetes.Provider("apps", { kubeconfig: luna.kubeconfig });
 * new kubernetes.core.v1.Namespace("shop", {}, { provider, dependsOn: luna.ready });
 */
export class Cluster {
  /** All outputs of a cluster stack, once the nodes have changed. The commands of `orrery` need them as stack outputs. */
  readonly outputs: Promise<Outputs>;

  private readonly created = Promise.withResolvers<Components>();

  /**
   * @param name of the cluster; without `args`, that of the stack
   * @param args @default `orrery:cluster` of the stack file
   */
  constructor(name: string, args?: ClusterArgs, { isWholeProgram = false, ...site }: ClusterOptions = {}) {
    this.outputs = isWholeProgram ? runInSite(site) : this.deploy(name, args, site);
  }

  /** Administrator's kubeconfig; secret. */
  get kubeconfig(): pulumi.Output<string> {
    return pulumi.secret(pulumi.output(this.components()).apply(({ talos }) => talos.kubeconfig));
  }

  /** Administrator's talosconfig; secret. */
  get talosconfig(): pulumi.Output<string> {
    return pulumi.secret(pulumi.output(this.components()).apply(({ talos }) => talos.talosconfig));
  }

  /** For `dependsOn` of resources that need the nodes and the add-ons. */
  get ready(): Promise<pulumi.Resource[]> {
    return this.components().then(({ talos, platform }) => [talos.ready, platform]);
  }

  private components(): Promise<Components> {
    return Promise.race([this.created.promise, this.outputs.then(() => this.created.promise)]);
  }

  private async deploy(name: string, args: ClusterArgs | undefined, site: SiteOptions): Promise<Outputs> {
    const hold = holdProgram();
    try {
      claimStack(name, args);
      const cluster = args && plainArguments({ name, ...args });
      return await runInSite(site, { cluster, onComponents: this.created.resolve, onRegistered: hold.release });
    } catch (error) {
      // After a program has returned, the SDK prints the stack trace of every error.
      if (pulumi.RunError.isInstance(error)) error.stack = error.message;
      hold.fail(error);
      throw error;
    }
  }
}

/** @throws pulumi.RunError if the current stack cannot have this cluster */
function claimStack(name: string, args?: ClusterArgs): void {
  const stack = pulumi.getStack();
  const root = pulumi.runtime.getStackResource() ?? {};
  const refusal = (reason: string): Error => new pulumi.RunError(`Cluster "${name}": ${reason}`);
  if (stack === sharedStack) throw refusal(`the stack "${sharedStack}" cannot have a cluster; return program() for it`);
  if (taken.has(root)) throw refusal(`the stack "${stack}" already has a cluster; use one stack for each`);
  if (!args && name !== stack) throw refusal(`without arguments, the name must be that of the stack, "${stack}"`);
  taken.add(root);
}

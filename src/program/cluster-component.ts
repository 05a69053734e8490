import { resolve } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { asDependsOn } from "../../components/depends-on.ts";
import type { ClusterVersions } from "../../components/stack-plan.ts";
import type { NodeSummary } from "../../components/talos-cluster.ts";
import { callerOf } from "../config/caller.ts";
import { aboutStack } from "../config/hint-context.ts";
import { awaitedLater, observe } from "../model/observation.ts";
import { types } from "../model/resource-types.ts";
import { engineCommand } from "../operations/hooks/engine-command.ts";
import { readOwnState } from "../operations/hooks/read-state.ts";
import { reportOnce } from "../operations/sdk-patches/failed-calls.ts";
import { holdProgram } from "../operations/sdk-patches/held-program.ts";
import { isProtected } from "../operations/sdk-patches/inherited-options.ts";
import { unlessLost } from "../operations/sdk-patches/whole-program.ts";
import { outputsIn, plainArguments } from "./cluster/arguments.ts";
import { ProviderReference } from "./cluster/provider-reference.ts";
import { runCluster } from "./cluster.ts";
import type { ClusterInputs } from "./cluster-args.ts";
import { type ClusterOptions, optionProblem, providerWarnings } from "./cluster-options.ts";
import { commandRun } from "./command-run.ts";
import { sharedStack } from "./names.ts";
import type { Outputs, OwnProgram, SiteOptions } from "./options.ts";
import { runInSite } from "./site-run.ts";
import { claimStack } from "./stack-claim.ts";

type Components = Parameters<OwnProgram["onComponents"]>[0];

/**
 * A whole cluster in your own program: image, network, nodes and add-ons, with all checks and guards. A stack has one
 * cluster. Its hosts and releases come from `Pulumi.shared.yaml` and the stack `shared`.
 *
 * It finds its resources in the state, so it needs no aliases for another parent, or to take over from `program`.
 * @example
 * ```ts
 * const luna = new Cluster("luna", { id: 102, release: "stable", network: { mode: "vlan" } }, { protect: true });
 * new kubernetes.core.v1.Namespace("shop", {}, { provider: luna.kubernetes, dependsOn: luna });
 * ```
 */
export class Cluster extends pulumi.ComponentResource {
  /** All outputs of a cluster stack, once the nodes have changed. */
  readonly outputs: Promise<Outputs>;

  private readonly created = Promise.withResolvers<Components>();
  #kubernetes?: pulumi.ProviderResource;

  /**
   * @param name of the cluster; without `args`, that of the stack
   * @param args plain values, promises or outputs, but neither secret nor unknown in a preview. @default `orrery:cluster` of the stack file
   * @throws pulumi.RunError if the stack cannot have this cluster, or an option is not supported
   */
  constructor(name: string, args?: ClusterInputs, { folder, transforms, compose, ...opts }: ClusterOptions = {}) {
    commandRun.getStore()?.stopAt?.({ name, args });
    const signal = claimStack(`Cluster "${name}"`);
    checkCall(name, args, opts);
    // The resources behind the inputs are deleted after the cluster.
    const sources = outputsIn(args).map((output) => output.apply((): pulumi.Resource[] => []));
    const dependsOn = sources.length > 0 ? asDependsOn([opts.dependsOn ?? [], ...sources]) : opts.dependsOn;
    super(types.cluster, name, {}, { ...opts, dependsOn, aliases: [...(opts.aliases ?? []), storedUrn()] });
    for (const warning of providerWarnings(this)) pulumi.log.warn(warning, this);
    const hinted = { folder: resolve(folder ?? ".") };
    const about = { name: pulumi.getStack(), site: hinted, call: callerOf(new.target, hinted.folder) };
    this.outputs = aboutStack(about, () => this.deploy(name, args, { folder, transforms, compose }, signal));
  }

  /** Administrator's kubeconfig; secret. */
  get kubeconfig(): pulumi.Output<string> {
    return pulumi.secret(pulumi.output(this.components()).apply(({ talos }) => talos.kubeconfig));
  }

  /** Administrator's talosconfig; secret. */
  get talosconfig(): pulumi.Output<string> {
    return pulumi.secret(pulumi.output(this.components()).apply(({ talos }) => talos.talosconfig));
  }

  /** Kubernetes provider of the cluster, for your own objects. It is the one that `PlatformAddons` uses. */
  get kubernetes(): pulumi.ProviderResource {
    this.#kubernetes ??= new ProviderReference(
      "kubernetes",
      this.components().then(({ platform }) => platform.kubernetes),
    );
    return this.#kubernetes;
  }

  /** The same as {@link kubernetes}. */
  get provider(): pulumi.ProviderResource {
    return this.kubernetes;
  }

  /** URL of the Kubernetes API. */
  get endpoint(): pulumi.Output<string> {
    return pulumi.output(this.components().then(({ talos }) => talos.endpoint));
  }

  /** Names, roles, hosts and addresses of the nodes. */
  get nodes(): pulumi.Output<NodeSummary[]> {
    return pulumi.output(this.components().then(({ talos }) => talos.nodes));
  }

  /** Versions of the release, from the stack `shared`. */
  get versions(): pulumi.Output<ClusterVersions> {
    return pulumi.output(this.components().then(({ talos }) => talos.versions));
  }

  /** For `dependsOn` of resources that need the nodes and the add-ons. */
  get ready(): Promise<pulumi.Resource[]> {
    return this.components().then(({ talos, platform }) => [talos.ready, platform]);
  }

  private components(): Promise<Components> {
    return Promise.race([this.created.promise, this.outputs.then(() => this.created.promise)]);
  }

  /** The SDK waits for this before it turns a dependency on the component into dependencies on its children. */
  protected override async initialize(): Promise<void> {
    // `super` calls it before the fields exist.
    await Promise.resolve();
    await this.components();
  }

  private async deploy(
    name: string,
    args: ClusterInputs | undefined,
    site: SiteOptions,
    signal: AbortSignal,
  ): Promise<Outputs> {
    const hold = holdProgram();
    try {
      const cluster = args && unlessLost(() => plainArguments(name, args));
      // Avoid an unhandled rejection. `runInSite` reports invalid arguments, unless it fails earlier.
      awaitedLater(cluster);
      const onComponents = (components: Components): void => {
        // The checks have passed. Commands read the arguments instead of a stack file, even if this run fails later.
        this.registerOutputs(cluster ? { arguments: pulumi.secret(cluster.then(JSON.stringify)) } : {});
        this.created.resolve(components);
      };
      const own = { component: this, protect: isProtected(this), cluster };
      return await runInSite(runCluster, site, signal, { ...own, onComponents, onRegistered: hold.release });
    } catch (error) {
      if (pulumi.RunError.isInstance(error)) {
        // After a program has returned, the SDK prints the stack trace of every error.
        error.stack = error.message;
        if (hold.canFail() && engineCommand().caller === "script") reportOnce(this.outputs, this.getData());
      }
      hold.fail(error);
      throw error;
    }
  }
}

/** Returns the URN of the component in the state, or an alias without effect. The run reports an unreadable state. */
async function storedUrn(): Promise<pulumi.URN | pulumi.Alias> {
  const state = await observe(readOwnState);
  const [stored] = state.isKnown ? state.value.ofType(types.cluster) : [];
  return stored?.urn ?? {};
}

/** @throws pulumi.RunError if the current stack cannot have this cluster */
function checkCall(name: string, args: ClusterInputs | undefined, opts: pulumi.ComponentResourceOptions): void {
  const stack = pulumi.getStack();
  const refusal = (reason: string): Error => new pulumi.RunError(`Cluster "${name}": ${reason}`);
  if (stack === sharedStack) throw refusal(`the stack "${sharedStack}" cannot have a cluster; return program() for it`);
  if (!args && name !== stack) throw refusal(`without arguments, the name must be that of the stack, "${stack}"`);
  const problem = optionProblem(opts);
  if (problem) throw refusal(problem);
}

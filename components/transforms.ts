/** A user's functions that change resources. They run in the program, not in the engine, so that the guards see the result. */
import * as pulumi from "@pulumi/pulumi";

interface Transformed {
  /** Type of the resource. A VM has `proxmoxve:index/vmLegacy:VmLegacy`, and a chart `kubernetes:helm.sh/v3:Release`. */
  type: string;
  /** Name of the resource, as `pulumi preview` shows it. A VM has the name of its node, such as `lunawk01`. */
  name: string;
  /** Name of the current stack. */
  stack: string;
  /** Inputs of the resource. Those of a VM are the `VmLegacyArgs` of `@muhlba91/pulumi-proxmoxve`. */
  props: Readonly<pulumi.Inputs>;
}

interface Changes {
  /** Inputs to set. Each replaces the whole input of that name, so spread the old one: `{ cpu: { ...props.cpu, limit: 2 } }`. */
  props?: pulumi.Inputs;
  /** Inputs whose changes Pulumi ignores, in addition to those that Orrery ignores. */
  ignoreChanges?: string[];
}

interface ChangesWithOptions extends Changes {
  /** Resource options, as in a `pulumi.ResourceTransform`. Only `ignoreChanges` has an effect. */
  opts?: pulumi.ResourceOptions;
}

/** Returns inputs of a resource to add or replace and changes to ignore, or undefined to leave it unchanged. */
export type Transform = (resource: Transformed) => Changes | undefined;

/**
 * A function that changes a resource, or returns undefined to leave it unchanged. A `pulumi.ResourceTransform` works too.
 * It must not be async, and the only option that it can change is `ignoreChanges`, because the others guard the cluster.
 */
export type ResourceTransform = (
  resource: Transformed & Pick<pulumi.ResourceTransformArgs, "custom" | "opts">,
) => ChangesWithOptions | Promise<pulumi.ResourceTransformResult | undefined> | undefined;

/**
 * Turns a user's transform into a Pulumi transformation.
 * Only inputs and `ignoreChanges` can change. The other options contain the hooks and the order that guard a cluster.
 */
export function asTransformation(transform: ResourceTransform): pulumi.ResourceTransformation {
  const warned = new Set<string>();
  const warn = (text: string): void => {
    if (!warned.has(text)) void pulumi.log.warn(`a function in \`transforms\` ${text}`);
    warned.add(text);
  };
  return ({ resource, type, name, props, opts }) => {
    const ignored = opts.ignoreChanges ?? [];
    const custom = resource instanceof pulumi.CustomResource;
    const stack = pulumi.getStack();
    const result = transform({ type, name, stack, props, custom, opts: { ignoreChanges: [...ignored] } });
    if (!result) return undefined;
    if (result instanceof Promise) {
      warn("has no effect, because it is async and the guards need its result immediately; remove `async`");
      return undefined;
    }
    const { ignoreChanges: inOptions = [], ...others } = result.opts ?? {};
    for (const [option, value] of Object.entries(others)) {
      if (value !== undefined)
        warn(
          `cannot set the option ${option}, because the options guard the cluster; only ignoreChanges has an effect`,
        );
    }
    const ignoreChanges = [...new Set([...ignored, ...(result.ignoreChanges ?? []), ...inOptions])];
    return { props: { ...props, ...result.props }, opts: { ...opts, ignoreChanges } };
  };
}

/** Records the Kubernetes resources and providers that a program constructs, and gives the user's resources hooks. */
import * as pulumi from "@pulumi/pulumi";
import { isKeptNamespaceResource } from "../../../addons/delivery/object-names.ts";
import { awaitedLater } from "../../../model/observation.ts";
import { isOfFamily, remoteComponents, types } from "../../../model/resource-types.ts";
import { chainOf, stackOf, urnOf } from "../../../model/urn.ts";
import type { ProviderSettings } from "../../../operations/clients/provider-kubeconfig.ts";
import type { PlannedObject, ProgramObjects } from "../../../operations/guards/own-objects/program-objects.ts";
import { isPatch, objectOf, placeIn } from "../../../operations/guards/own-objects/resource-objects.ts";
import { knownValue } from "../../../operations/hooks/after-up.ts";
import { whenSettled } from "../../../operations/hooks/hooks.ts";
import { ownTransform } from "../../../operations/sdk-patches/engine-transforms.ts";

type Event = "beforeCreate" | "beforeUpdate" | "beforeDelete";

/** Returns the hooks that a resource gets, which run before its own. @param isOwn false for one of Orrery's */
type HooksOf = (type: string, props: pulumi.Inputs, isOwn: boolean) => Partial<Record<Event, pulumi.ResourceHook[]>>;

/** Calls back if a value arrives. The engine reports failed inputs and registrations. */
function when<T>(value: Promise<T>, use: (value: T) => unknown): void {
  // biome-ignore lint/plugin: this isn't a request, and the engine reports the error
  value.then(use, () => {});
}

/** Must be called before any resource. */
export function watchObjects(objects: ProgramObjects, hooksOf: HooksOf): void {
  const stored = objects.state.then((state) => new Set(Array.from(state, ({ type, name }) => type + name)));
  awaitedLater(stored);
  const references = new WeakMap<pulumi.ProviderResource, Promise<string>>();
  const referenceOf = (provider: pulumi.ProviderResource): Promise<string> => {
    const reference = references.get(provider) ?? readReference(provider);
    references.set(provider, reference);
    return reference;
  };

  /** @param holder the resource or its component, once its constructor has selected the provider */
  const add = (entry: PlannedObject, props: pulumi.Inputs, holder: Promise<pulumi.Resource>): void => {
    const { type, name } = entry;
    objects.planned.push(entry);
    const provider = holder.then((resource) => resource.getProvider(type));
    when(
      provider.then((each) => each && referenceOf(each)),
      (reference) => Object.assign(entry, { provider: reference }),
    );
    // An object without a name in its inputs gets the name from its ID later.
    const metadata = props.metadata instanceof Promise ? pulumi.output(props.metadata) : props.metadata;
    const place = placeIn(type, { ...props, metadata });
    entry.object = objectOf(type, place);
    if (!entry.object) when(whenSettled(pulumi.output(place)), (known) => (entry.object ??= objectOf(type, known)));
    when(stored, (keys) => (entry.exists ||= keys.has(type + name)));
  };

  const withHooks = (type: string, props: pulumi.Inputs, hooks: pulumi.ResourceHookBinding = {}, isOwn = true) => {
    const added = Object.entries(hooksOf(type, props, isOwn)).map(([event, first]) => {
      // The program can construct further children of a component, which then have the hooks already.
      const others = (hooks[event as Event] ?? []).filter((hook) => !first.some(({ name }) => name === hook.name));
      return [event, [...first, ...others]];
    });
    return { ...hooks, ...Object.fromEntries(added) };
  };

  /**
   * Returns a transform for the children that a provider registers for its component. A stack-wide transform would make
   * the SDK reconstruct every resource that is an input of another resource, outside of the run.
   * Source: github.com/pulumi/pulumi, v3.280.0: pkg/resource/deploy/source_eval.go (`RegisterResource`).
   */
  const ofChildren = (component: Promise<pulumi.Resource>, hasAliases: boolean): pulumi.ResourceTransform =>
    ownTransform(({ custom, type, name, props, opts }) => {
      const isWatched = objects.planned.some((each) => each.type === type && each.name === name);
      if (!custom || !isOfFamily(type, "kubernetes") || (isWatched && opts.hooks?.beforeDelete?.length))
        return undefined;
      if (!isPatch(type, props)) {
        // With an alias, assume that the child exists: the program does not learn its ID, and the state has it under
        // another name.
        const entry: PlannedObject = { type, name, isOwn: true, exists: hasAliases };
        add(entry, props, component);
        // Derive the child's URN from that of its component, which is registered after all of its children.
        when(
          component.then(({ urn }) => whenSettled(urn)),
          (parent) => (entry.urn = urnOf(stackOf(parent), [...chainOf(parent), type], name)),
        );
      }
      // Turn false back into undefined. The SDK passes an absent option as false, which would overrule the provider
      // when it must delete an object to replace it.
      const deleteBeforeReplace = (opts as pulumi.CustomResourceOptions).deleteBeforeReplace || undefined;
      return { props, opts: { ...opts, deleteBeforeReplace, hooks: withHooks(type, props, opts.hooks) } };
    });

  pulumi.runtime.registerStackTransformation(({ resource, type, name, props, opts }) => {
    // Skip references to registered resources, which have no inputs, and resources with an ID, which are only read.
    if (opts.urn || opts.id) return undefined;
    // A resource only has its URN, its ID and its provider after its constructor.
    const constructed = Promise.resolve(resource);
    // Components count too, because their children inherit `retainOnDelete`.
    const canHaveObjects = isOfFamily(type, "kubernetes") || resource instanceof pulumi.ComponentResource;
    if (opts.retainOnDelete && canHaveObjects && !objects.isInComponent && !isOfFamily(type, "orrery"))
      objects.retained.push(`${type} ${name}`);
    if (type === types.kubernetesProvider) {
      const { kubeconfig, context, cluster, renderYamlToDirectory } = props;
      const settings = whenSettled(pulumi.output({ kubeconfig, context, cluster, renderYamlToDirectory }));
      const reference = constructed.then(() => referenceOf(resource as pulumi.ProviderResource));
      when(Promise.all([reference, settings]), ([key, value]) => objects.providers.set(key, value as ProviderSettings));
    }
    if (remoteComponents.has(type))
      return {
        props,
        opts: {
          ...opts,
          transforms: [...(opts.transforms ?? []), ofChildren(constructed, Boolean(opts.aliases?.length))],
        },
      };
    if (!isOfFamily(type, "kubernetes") || !(resource instanceof pulumi.CustomResource)) return undefined;
    const isOwn = !objects.isInComponent;
    if (!isOwn) add({ type, name, isOwn, exists: true, isOwner: !isKeptNamespaceResource(name) }, props, constructed);
    else if (!isPatch(type, props)) {
      const entry: PlannedObject = { type, name, isOwn: true, exists: false };
      add(entry, props, constructed);
      when(
        constructed.then(() => whenSettled(resource.urn)),
        (urn) => (entry.urn = urn),
      );
      when(
        constructed.then(() => whenSettled(resource.id)),
        (id) => id && Object.assign(entry, { exists: true, object: objectOf(type, placeOfId(id)) }),
      );
    }
    return { props, opts: { ...opts, hooks: withHooks(type, props, opts.hooks, isOwn) } };
  });
}

/** The ID of an object or a Helm release is `<namespace>/<name>`, or only its name. */
function placeOfId(id: string): { name?: string; namespace?: string } {
  const [name, namespace] = id.split("/").reverse();
  return { name, namespace };
}

async function readReference({ urn, id }: pulumi.ProviderResource): Promise<string> {
  const registered = await whenSettled(urn);
  return `${registered}::${(await knownValue(id)) || pulumi.runtime.unknownValue}`;
}

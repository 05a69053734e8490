import { isDeepStrictEqual } from "node:util";
import { z } from "zod";
import { mergeValues } from "../../addons/merge.ts";
import { changedKeys, containsUnknown, type Properties, secretValue } from "../protocol/properties.ts";
import { type CallContext, PartialFailure, type ResourceType } from "../protocol/provider.ts";
import { failuresOf } from "../schema/check-inputs.ts";
import type { KubernetesObject } from "../talos/interface.ts";
import type { World } from "../world/world.ts";
import { type Connect, encodedData, type Propagation, reachable } from "./api.ts";
import { withName } from "./automatic-names.ts";
import { ApiError } from "./errors.ts";
import { managedFields, noteProvider, takeOverKubectl } from "./managers.ts";
import { liveInputs, otherManagers } from "./read-back.ts";
import { replacementOf } from "./replacements.ts";
import { serverSideApplied } from "./server-side-apply.ts";
import { assertDeclared, immutableProblem } from "./validation.ts";
import { isNeverPending, waitFor } from "./wait-for.ts";

/** Number of retries if an object's kind or namespace does not exist. The delay doubles each time. */
const retries = 5;

/** Returns the resource type for all Kubernetes objects, built-in or custom. */
export function objectType(world: World, connect: Connect): ResourceType {
  /** Waits for the conditions in the object's annotation, and returns its state. */
  async function settled(written: KubernetesObject, inputs: Properties, done: string, context: CallContext) {
    const failure = await waitFor(world, written, () => connect(context), context.timeoutSeconds);
    const live = connect(context).api?.live(written) ?? written;
    const state = { id: idOf(live), outputs: outputsOf(inputs, live) };
    if (failure === undefined) return state;
    const subject = done === "" ? `"${state.id}"` : "it";
    throw new PartialFailure(
      `${done}the Kubernetes API server reported that ${subject} failed to fully initialize or become live: ${failure}`,
      state,
    );
  }

  const connected = (context: CallContext) =>
    reachable(connect(context), (reason) => `configured Kubernetes cluster is unreachable: ${reason}`);

  return {
    check(news, context) {
      if (context && isPatch(context, news) && !(news as KubernetesObject).metadata?.name) {
        throw new Error("patch resources require the `.metadata.name` field to be set");
      }
      return { inputs: context ? withName(news, context) : news, failures: failuresOf(objectShape, news) };
    },

    diff: (_id, oldInputs, _outputs, news, context) => ({
      changed: changedKeys(oldInputs, news),
      ...replacementOf(oldInputs, news, isPatch(context, news)),
    }),

    dryRun(inputs, context) {
      const api = containsUnknown(inputs) ? undefined : connect(context).api;
      if (api) assertDeclared(api, inputs as KubernetesObject);
    },

    async create(inputs, context) {
      const api = connected(context);
      const object = inputs as KubernetesObject;
      assertDeclared(api, object);
      for (let attempt = 0; ; attempt += 1) {
        try {
          const before = api.live(object);
          const live = api.apply(serverSideApplied(before, undefined, object));
          // A client that only applies the name of an existing object manages none of its fields.
          const bare = { apiVersion: live.apiVersion, kind: live.kind, metadata: { name: live.metadata.name } };
          if (!before || !isDeepStrictEqual(object, bare)) noteProvider(api, live);
          world.record("kubernetes.create", idOf(live), { kind: live.kind });
          if (isNeverPending(api, live)) {
            const state = { id: idOf(live), outputs: outputsOf(inputs, live) };
            throw new PartialFailure(`Timeout occurred polling for '${live.metadata.name}'`, state);
          }
          return settled(live, inputs, `resource "${context.urn}" was successfully created, but `, context);
        } catch (error) {
          const reason = error instanceof ApiError ? error.reason : undefined;
          if ((reason !== "NotFound" && reason !== "NoMatch") || attempt === retries) throw error;
          await world.clock.sleep(1000 * 2 ** attempt);
          connected(context);
        }
      }
    },

    async read(id, inputs, outputs, context) {
      const problem = `failed to read resource state due to unreachable cluster. ${unreachableAdvice}`;
      const api = reachable(connect(context), () => problem);
      const live = api.live({ ...outputs, ...inputs } as KubernetesObject);
      if (!live) return undefined;
      const found = liveInputs(api, live, inputs);
      const others = otherManagers(inputs, found, outputs);
      const metadata = { ...live.metadata, ...(others.length > 0 && { managedFields: others }) };
      return { id, inputs: found, outputs: outputsOf(found, { ...live, metadata }) };
    },

    async update(_id, oldInputs, _outputs, news, context) {
      const api = connected(context);
      const object = news as KubernetesObject;
      assertDeclared(api, object);
      const found = api.live(object);
      const problem = found && immutableProblem(found, object);
      if (problem) throw new ApiError("Invalid", `${object.kind} "${object.metadata.name}" is invalid: ${problem}`);
      const taken = found && !isPatch(context, object) ? takeOverKubectl(api, found) : {};
      const managed = found && mergeValues(managedFields(found, oldInputs), taken);
      const live = api.apply(serverSideApplied(found, managed, object));
      noteProvider(api, live);
      return (await settled(live, news, "", context)).outputs;
    },

    async delete(id, inputs, outputs, context) {
      const problem = `configured Kubernetes cluster is unreachable. ${unreachableAdvice}`;
      const api = reachable(connect(context), () => problem);
      const object = { ...outputs, ...inputs } as KubernetesObject;
      const { kind } = object;
      const live = () => connect(context).api?.live(object);
      const found = live();
      if (isPatch(context, object)) {
        const { name, namespace } = object.metadata;
        const bare = { apiVersion: object.apiVersion, kind, metadata: { name, namespace } };
        if (found) api.apply(serverSideApplied(found, managedFields(found, inputs), bare));
        return;
      }
      const uid = found?.metadata.uid;
      try {
        api.deleteObject(object, propagationOf({ metadata: {}, ...inputs } as KubernetesObject));
      } catch (error) {
        // Deleting the definition also deleted the object.
        if (!(error instanceof ApiError) || error.reason !== "NoMatch") throw error;
      }
      world.record("kubernetes.delete", id, { kind });
      // If the provider is killed here, it does not wait for the deletion.
      await world.leave({ provider: "kubernetes", operation: "deleting", token: kind, subject: id });
      if (await world.clock.until(() => live() === undefined, 1000 * (context.timeoutSeconds || 600))) return;
      const reason =
        live()?.metadata.uid === uid
          ? "it has finalizers"
          : "it was recreated each time, as an engine does with objects in its repository";
      throw new Error(`timed out waiting for the deletion of ${kind} ${id}: ${reason}`);
    },
  };
}

const unreachableAdvice =
  'If the cluster was deleted, you can remove this resource from Pulumi state by rerunning the operation with the PULUMI_K8S_DELETE_UNREACHABLE environment variable set to "true"';

const texts = z.record(z.string(), z.string()).optional();

/** Fields that the provider checks without the API. */
const objectShape = z.looseObject({
  apiVersion: z.string(),
  kind: z.string(),
  metadata: z.looseObject({ labels: texts, annotations: texts }).optional(),
});

/** A patch resource, such as `ConfigMapPatch`, manages some fields of an object, and never deletes it. */
function isPatch({ urn }: { urn: string }, { kind }: Properties): boolean {
  return urn.split("::")[2]?.endsWith(`:${kind}Patch`) === true;
}

function propagationOf({ metadata }: KubernetesObject): Propagation {
  const policy = metadata.annotations?.["pulumi.com/deletionPropagationPolicy"]?.toLowerCase();
  return policy === "orphan" || policy === "background" ? policy : "foreground";
}

function idOf({ metadata }: KubernetesObject): string {
  return metadata.namespace ? `${metadata.namespace}/${metadata.name}` : metadata.name;
}

/** Returns the resource's outputs: the live object and the inputs. */
function outputsOf(inputs: Properties, live: KubernetesObject): Properties {
  if (live.kind !== "Secret") return { ...live, __inputs: inputs };
  const secrets = secretFields(inputs);
  return { ...live, ...secrets, data: secretValue(encodedData(inputs)), __inputs: { ...inputs, ...secrets } };
}

function secretFields({ data, stringData }: Properties): Properties {
  return {
    ...(data === undefined ? {} : { data: secretValue(data) }),
    ...(stringData === undefined ? {} : { stringData: secretValue(stringData) }),
  };
}

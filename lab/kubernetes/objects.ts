import { isDeepStrictEqual } from "node:util";
import { z } from "zod";
import { changedKeys, containsUnknown, isRecord, type Properties, secretValue } from "../protocol/properties.ts";
import { type CallContext, PartialFailure, type ResourceType } from "../protocol/provider.ts";
import { failuresOf } from "../schema/check-inputs.ts";
import type { KubernetesObject } from "../talos/interface.ts";
import type { World } from "../world/world.ts";
import { type Connect, encodedData, reachable } from "./api.ts";
import { ApiError } from "./errors.ts";
import { noteProvider } from "./managers.ts";
import { liveInputs, otherManagers } from "./read-back.ts";
import { serverSideApplied } from "./server-side-apply.ts";
import { assertDeclared } from "./validation.ts";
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
    check: (news) => ({ inputs: news, failures: failuresOf(objectShape, news) }),

    diff(_id, oldInputs, _outputs, news) {
      const changed = changedKeys(oldInputs, news);
      const replaces = changed.filter((key) => replaced(key, oldInputs, news));
      return { changed, replaces, deleteBeforeReplace: replaces.length > 0 };
    },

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
      const managedFields = otherManagers(inputs, found, outputs);
      const metadata = { ...live.metadata, ...(managedFields.length > 0 && { managedFields }) };
      return { id, inputs: found, outputs: outputsOf(found, { ...live, metadata }) };
    },

    async update(_id, oldInputs, _outputs, news, context) {
      const api = connected(context);
      const object = news as KubernetesObject;
      assertDeclared(api, object);
      const live = api.apply(serverSideApplied(api.live(object), oldInputs, object));
      noteProvider(api, live);
      return (await settled(live, news, "", context)).outputs;
    },

    async delete(id, inputs, outputs, context) {
      const problem = `configured Kubernetes cluster is unreachable. ${unreachableAdvice}`;
      const api = reachable(connect(context), () => problem);
      const object = { ...outputs, ...inputs } as KubernetesObject;
      const { kind } = object;
      const live = () => connect(context).api?.live(object);
      const uid = live()?.metadata.uid;
      try {
        api.deleteObject(object);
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

function replaced(key: string, olds: Properties, news: Properties): boolean {
  if (key === "kind") return true;
  if (key === "metadata") {
    const place = ({ metadata }: Properties) => (isRecord(metadata) ? [metadata.name, metadata.namespace] : []);
    return !isDeepStrictEqual(place(olds), place(news));
  }
  // Source: github.com/pulumi/pulumi-kubernetes, provider/pkg/provider/diff.go.
  if (news.kind === "PersistentVolumeClaim" && key === "spec") {
    const classOf = ({ spec }: Properties): unknown => (isRecord(spec) ? spec.storageClassName : undefined);
    return classOf(olds) !== classOf(news);
  }
  return news.kind === "StorageClass" && ["parameters", "provisioner", "reclaimPolicy"].includes(key);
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

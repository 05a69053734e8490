import { createRequire } from "node:module";
import { promisify } from "node:util";
import * as grpc from "@grpc/grpc-js";
import { withoutUndefined } from "../../addons/merge.ts";
import { messageOf } from "../../model/message.ts";
import type { LabCall } from "../world/faults.ts";
import type { World } from "../world/world.ts";
import { type Properties, referenceTo, unknown, unwrap, withSecretsOf, wrapSecrets } from "./properties.ts";
import {
  type CallContext,
  type CheckFailure,
  type LabProvider,
  PartialFailure,
  type ResourceType,
} from "./provider.ts";

const require = createRequire(import.meta.url);
const messages = require("@pulumi/pulumi/proto/provider_pb.js");
const services = require("@pulumi/pulumi/proto/provider_grpc_pb.js");
const plugin = require("@pulumi/pulumi/proto/plugin_pb.js");
const monitorMessages = require("@pulumi/pulumi/proto/resource_pb.js");
const { ResourceMonitorClient } = require("@pulumi/pulumi/proto/resource_grpc_pb.js");
const status = require("@pulumi/pulumi/proto/status_pb.js");
const { Struct } = require("google-protobuf/google/protobuf/struct_pb.js");
const { Empty } = require("google-protobuf/google/protobuf/empty_pb.js");
const { Any } = require("google-protobuf/google/protobuf/any_pb.js");

// biome-ignore lint/suspicious/noExplicitAny: protobuf classes carry no types when an ES module requires them
type Message = any;

type Calls = Pick<World, "enter" | "leave">;

/** Operations that the world counts, and that faults can affect. */
const observed = new Set(["check", "diff", "create", "read", "update", "delete", "invoke"]);

/**
 * Serves a provider on a free local port with Pulumi's provider protocol.
 * @returns `attachment` is its part of `PULUMI_DEBUG_PROVIDERS`
 */
export async function serveProvider(provider: LabProvider, world: Calls) {
  const server = new grpc.Server({ "grpc.max_receive_message_length": -1, "grpc.max_send_message_length": -1 });
  const handlers = handlersOf(provider);
  const implementation: Record<string, grpc.handleUnaryCall<Message, Message>> = {};
  // The engine opens a connection for each instance.
  const configs = new Map<string, Properties>();
  for (const [name, handler] of Object.entries(handlers)) {
    implementation[name] = (call, callback) => {
      if (name === "configure" && provider.within) configs.set(call.getPeer(), read(call.request.getArgs()).properties);
      const work = () =>
        observed.has(name) ? observe(provider.name, name, call.request, world, handler) : handler(call.request);
      const run = provider.within?.(configs.get(call.getPeer()) ?? {}, work) ?? work();
      run.then(
        (answer) => callback(null, answer),
        (error: unknown) => callback(toServiceError(error)),
      );
    };
  }
  server.addService(services.ResourceProviderService, implementation);
  const port = await new Promise<number>((resolve, reject) => {
    server.bindAsync("127.0.0.1:0", grpc.ServerCredentials.createInsecure(), (error, bound) =>
      error ? reject(error) : resolve(bound),
    );
  });
  return { attachment: `${provider.name}:${port}`, close: () => server.forceShutdown() };
}

/** Previews of create and update are not counted, because they change nothing. */
async function observe(
  provider: string,
  name: string,
  request: Message,
  world: Calls,
  handler: (request: Message) => Promise<Message>,
): Promise<Message> {
  if ((name === "create" || name === "update") && request.getPreview()) return handler(request);
  const urn: string = request.getUrn?.() ?? "";
  const call: LabCall = {
    provider,
    operation: name,
    token: name === "invoke" ? request.getTok() : tokenOf(urn),
    subject: urn.split("::").slice(3).join("::"),
  };
  await world.enter(call);
  const answer = await handler(request);
  await world.leave(call);
  return answer;
}

function handlersOf(provider: LabProvider): Record<string, (request: Message) => Promise<Message>> {
  const typeOf = (request: Message): ResourceType => {
    const token = tokenOf(request.getUrn());
    const type = provider.resources[token] ?? provider.otherResources?.(token);
    if (!type) throw new Error(`the lab's ${provider.name} provider has no resource type ${token}`);
    return type;
  };
  return {
    async handshake() {
      const accepted = { AcceptSecrets: true, AcceptResources: true, AcceptOutputs: true };
      return message(messages.ProviderHandshakeResponse, accepted);
    },
    attach: async () => new Empty(),
    cancel: async () => new Empty(),
    getPluginInfo: async () => message(plugin.PluginInfo, { Version: provider.version }),
    async getSchema() {
      const { name, version } = provider;
      return message(messages.GetSchemaResponse, { Schema: JSON.stringify({ name, version }) });
    },
    async checkConfig(request) {
      const { properties, marked } = read(request.getNews());
      return checkAnswer(properties, provider.checkConfig?.(properties) ?? [], marked);
    },
    diffConfig: async () => new messages.DiffResponse(),
    async configure(request) {
      await provider.configure?.(read(request.getArgs()).properties, { urn: request.getUrn?.() ?? "" });
      const accepted = { Acceptsecrets: true, Acceptresources: true, Acceptoutputs: true, Supportspreview: true };
      return message(messages.ConfigureResponse, accepted);
    },
    async check(request) {
      const news = read(request.getNews());
      const context = { urn: request.getUrn(), olds: read(request.getOlds()).properties };
      const { inputs, failures } = typeOf(request).check(news.properties, context);
      return checkAnswer(inputs, failures, news.marked);
    },
    async diff(request) {
      const result = typeOf(request).diff(
        request.getId(),
        read(request.getOldInputs()).properties,
        read(request.getOlds()).properties,
        read(request.getNews()).properties,
        contextOf(request),
      );
      const ignored = new Set<string>(request.getIgnorechangesList().filter((path: string) => !/[.[]/.test(path)));
      const changed = result.changed.filter((name) => !ignored.has(name));
      const { DIFF_SOME, DIFF_NONE } = messages.DiffResponse.DiffChanges;
      return message(messages.DiffResponse, {
        Changes: changed.length > 0 ? DIFF_SOME : DIFF_NONE,
        DiffsList: changed,
        ReplacesList: result.replaces.filter((name) => !ignored.has(name)),
        Deletebeforereplace: result.deleteBeforeReplace ?? false,
      });
    },
    async create(request) {
      const type = typeOf(request);
      const { properties, marked } = read(request.getProperties());
      const context = contextOf(request);
      if (request.getPreview()) {
        type.dryRun?.(properties, context);
        const outputs = type.previewCreate?.(properties) ?? properties;
        return message(messages.CreateResponse, { Properties: writeOutputs(type, outputs, marked) });
      }
      const { id, outputs } = await guard(type, marked, () => type.create(properties, context));
      return message(messages.CreateResponse, { Id: id, Properties: writeOutputs(type, outputs, marked) });
    },
    async read(request) {
      const type = typeOf(request);
      const inputs = read(request.getInputs());
      const { properties, marked } = read(request.getProperties());
      const state = await type.read(request.getId(), inputs.properties, properties, contextOf(request));
      if (!state) return new messages.ReadResponse();
      return message(messages.ReadResponse, {
        Id: state.id,
        Properties: writeOutputs(type, state.outputs, inputs.marked, marked),
        Inputs: write(state.inputs ?? inputs.properties, inputs.marked),
      });
    },
    async update(request) {
      const type = typeOf(request);
      const { properties: news, marked } = read(request.getNews());
      const olds = read(request.getOlds()).properties;
      const oldInputs = read(request.getOldInputs()).properties;
      const context = contextOf(request);
      const id: string = request.getId();
      if (request.getPreview()) {
        type.dryRun?.(news, context);
        // Outputs that the update computes are unknown before.
        const { changed } = type.diff(id, oldInputs, olds, news, context);
        const computed = changed
          .filter((name) => !(name in news) && !(name in oldInputs))
          .map((name) => [name, unknown]);
        const outputs = { ...olds, ...news, ...Object.fromEntries(computed) };
        return message(messages.UpdateResponse, { Properties: writeOutputs(type, outputs, marked) });
      }
      const outputs = await guard(type, marked, () => type.update(id, oldInputs, olds, news, context));
      return message(messages.UpdateResponse, { Properties: writeOutputs(type, outputs, marked) });
    },
    async delete(request) {
      const oldInputs = read(request.getOldInputs()).properties;
      const outputs = read(request.getProperties()).properties;
      await typeOf(request).delete(request.getId(), oldInputs, outputs, contextOf(request));
      return new Empty();
    },
    construct: (request) => construct(provider, request),
    async invoke(request) {
      const token: string = request.getTok();
      const fn = provider.functions[token];
      if (!fn) throw new Error(`the lab's ${provider.name} provider has no function ${token}`);
      const outcome = await fn(read(request.getArgs()).properties);
      return message(
        messages.InvokeResponse,
        "failures" in outcome
          ? { FailuresList: outcome.failures.map(failureMessage) }
          : { Return: write(outcome.result) },
      );
    },
  };
}

/** Registers a component and its children with the engine, and returns the children as the output `resources`. */
async function construct({ name, components }: LabProvider, request: Message): Promise<Message> {
  const childrenOf = components?.[request.getType()];
  if (!childrenOf) throw new Error(`the lab's ${name} provider has no component ${request.getType()}`);
  const children = childrenOf(request.getName(), read(request.getInputs()).properties);
  const monitor = new ResourceMonitorClient(request.getMonitorendpoint(), grpc.credentials.createInsecure());
  const send = (method: string, body: Message): Promise<Message> => promisify(monitor[method].bind(monitor))(body);
  const register = async (fields: Record<string, unknown>): Promise<Message> => {
    const accepted = { Acceptsecrets: true, Aliasspecs: true, Supportsresultreporting: true };
    const body = message(monitorMessages.RegisterResourceRequest, { ...accepted, ...fields });
    return send("registerResource", body);
  };
  try {
    const component = await register({
      Type: request.getType(),
      Name: request.getName(),
      Parent: request.getParent(),
      AliasesList: request.getAliasesList(),
      DependenciesList: request.getDependenciesList(),
      Deletedwith: request.getDeletedwith(),
      Hooks: message(monitorMessages.RegisterResourceRequest.ResourceHooksBinding, {
        BeforeCreateList: request.getResourceHooks()?.getBeforeCreateList() ?? [],
      }),
      ...(request.hasProtect() && { Protect: request.getProtect() }),
      ...(request.hasRetainondelete() && { Retainondelete: request.getRetainondelete() }),
    });
    const urn: string = component.getUrn();
    const common = { Parent: urn, Custom: true, Provider: request.getProvidersMap().get(name) ?? "" };
    const resources: unknown[] = [];
    for (const child of children) {
      const made = await register({ ...common, Type: child.type, Name: child.name, Object: write(child.inputs) });
      resources.push(referenceTo(made.getUrn(), made.getId()));
    }
    return message(messages.ConstructResponse, { Urn: urn, State: write({ resources }) });
  } finally {
    monitor.close();
  }
}

function tokenOf(urn: string): string {
  return urn.split("::")[2]?.split("$").at(-1) ?? "";
}

function contextOf(request: Message): CallContext {
  return {
    urn: request.getUrn(),
    timeoutSeconds: request.getTimeout?.() ?? 0,
    ignoreChanges: request.getIgnorechangesList?.() ?? [],
  };
}

/** Creates a message with the setters of its fields: `Id` is set with `setId`. */
function message(type: Message, fields: Record<string, unknown>): Message {
  const created = new type();
  for (const [name, value] of Object.entries(fields)) created[`set${name}`](value);
  return created;
}

/** Returns the plain properties of a struct, and the same with their marks. */
function read(struct: Message): { properties: Properties; marked: Properties } {
  const marked: Properties = struct ? struct.toJavaScript() : {};
  return { properties: unwrap(marked).properties, marked };
}

/**
 * The Kubernetes provider's copy of the inputs keeps their secrets, even if the whole copy is secret.
 * Source: pulumi-kubernetes v4.32.0, `checkpointRelease` and `checkpointObject`.
 * @param inputs with their marks
 * @param stored earlier outputs, whose secrets stay secret
 */
function writeOutputs(type: ResourceType, outputs: Properties, inputs: Properties, stored: Properties = {}): Message {
  const marked = withSecretsOf(outputs, { ...inputs, __inputs: inputs });
  return write(wrapSecrets(marked, type.secretOutputs ?? []), stored);
}

/** Protobuf structs support null but not undefined. */
function write(properties: Properties, marked: Properties = {}): Message {
  return Struct.fromJavaScript(withoutUndefined(withSecretsOf(properties, marked)));
}

function checkAnswer(inputs: Properties, failures: CheckFailure[], marked: Properties): Message {
  return message(messages.CheckResponse, {
    Inputs: write(inputs, marked),
    FailuresList: failures.map(failureMessage),
  });
}

function failureMessage({ property, reason }: CheckFailure): Message {
  return message(messages.CheckFailure, { Property: property, Reason: reason });
}

/** Reports a partially created object in the error details, so that the engine learns its ID. */
async function guard<T>(type: ResourceType, marked: Properties, run: () => Promise<T>): Promise<T> {
  try {
    return await run();
  } catch (error) {
    if (!(error instanceof PartialFailure)) throw error;
    const { id, outputs } = error.state;
    const detail = message(messages.ErrorResourceInitFailed, {
      Id: id,
      Properties: writeOutputs(type, outputs, marked),
      ReasonsList: [error.message],
    });
    const wrapped = new Any();
    wrapped.pack(detail.serializeBinary(), "pulumirpc.ErrorResourceInitFailed");
    const whole = message(status.Status, {
      Code: grpc.status.UNKNOWN,
      Message: error.message,
      DetailsList: [wrapped],
    });
    const metadata = new grpc.Metadata();
    metadata.set("grpc-status-details-bin", Buffer.from(whole.serializeBinary()));
    throw serviceError(error.message, metadata);
  }
}

function toServiceError(error: unknown): grpc.ServiceError {
  if (error instanceof Error && "code" in error && "metadata" in error) return error as grpc.ServiceError;
  return serviceError(messageOf(error), new grpc.Metadata());
}

function serviceError(details: string, metadata: grpc.Metadata): grpc.ServiceError {
  return Object.assign(new Error(details), { code: grpc.status.UNKNOWN, details, metadata });
}

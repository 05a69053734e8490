/**
 * The engine starts this program in place of the real Talos provider, and it passes all calls on to that provider. There
 * are two exceptions: schematics go to the lab, and patches are adapted if the nodes are official containers.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createRequire } from "node:module";
import { createInterface } from "node:readline";
import * as grpc from "@grpc/grpc-js";
import { forContainer } from "./for-container.ts";

const require = createRequire(import.meta.url);
const { InvokeRequest } = require("@pulumi/pulumi/proto/provider_pb.js");
const { Struct } = require("google-protobuf/google/protobuf/struct_pb.js");
const service: grpc.ServiceDefinition = require("@pulumi/pulumi/proto/provider_grpc_pb.js").ResourceProviderService;

const [program = "", labPort, ...args] = process.argv.slice(2);
const unlimited = { "grpc.max_receive_message_length": -1, "grpc.max_send_message_length": -1 };
const same = (bytes: Buffer) => bytes;

/** Adapts all texts in a value, which can be wrapped as a secret. */
async function adapt(value: unknown): Promise<unknown> {
  if (typeof value === "string") return forContainer(value);
  if (Array.isArray(value)) return Promise.all(value.map(adapt));
  return value && typeof value === "object" && "value" in value ? { ...value, value: await adapt(value.value) } : value;
}

async function withAdaptedPatches(bytes: Buffer): Promise<Buffer> {
  const request = InvokeRequest.deserializeBinary(new Uint8Array(bytes));
  const inputs = request.getArgs().toJavaScript();
  if (!inputs.configPatches) return bytes;
  request.setArgs(Struct.fromJavaScript({ ...inputs, configPatches: await adapt(inputs.configPatches) }));
  return Buffer.from(request.serializeBinary());
}

const plugin = spawn(program, args, { stdio: ["ignore", "pipe", "inherit"] });
plugin.on("exit", (code) => process.exit(code ?? 1));
// The engine decides when a plugin ends.
process.on("SIGINT", () => plugin.kill("SIGINT"));
const [realPort] = await once(createInterface(plugin.stdout), "line");
const clientOf = (port?: string) => new grpc.Client(`127.0.0.1:${port}`, grpc.credentials.createInsecure(), unlimited);
const [real, lab] = [clientOf(realPort), clientOf(labPort)];

const server = new grpc.Server(unlimited);
for (const [name, { path, requestDeserialize, requestStream, responseStream }] of Object.entries(service)) {
  if (requestStream || responseStream) continue;
  const passOn: grpc.handleUnaryCall<Buffer, Buffer> = async (call, answer) => {
    const message = requestDeserialize(call.request);
    const urn: string = message.getUrn?.() ?? "";
    const target = urn.includes("/schematic:Schematic::") ? lab : real;
    const request = name === "invoke" ? await withAdaptedPatches(call.request) : call.request;
    const passed = target.makeUnaryRequest(path, same, same, request, answer);
    call.on("cancelled", () => passed.cancel());
  };
  server.register(path, passOn, same, same, "unary");
}
server.bindAsync("127.0.0.1:0", grpc.ServerCredentials.createInsecure(), (error, port) => {
  if (error) throw error;
  console.log(String(port));
});

/**
 * Frees the memory of inline programs that have ended. For each program with hooks, Pulumi's SDK tests its callback
 * server with a client that it never closes. The timers of that client keep all resources of the program in memory for
 * 30 minutes, in which a worker of Mocha runs hundreds of programs.
 * Source: github.com/pulumi/pulumi, v3.279.0: sdk/nodejs/runtime/callbacks.ts.
 */
import { createRequire } from "node:module";
import { type Client, type ServiceError, status } from "@grpc/grpc-js";

type Answer = (error: ServiceError | null, response: unknown) => void;

const { prototype } = createRequire(import.meta.url)("@pulumi/pulumi/proto/callback_grpc_pb.js").CallbacksClient;
const { invoke } = prototype;

prototype.invoke = function (this: Client, request: unknown, answer: Answer): unknown {
  const closeAndAnswer: Answer = (error, response) => {
    // The SDK repeats the call until the server is available.
    if (error?.code !== status.UNAVAILABLE) this.close();
    answer(error, response);
  };
  return invoke.call(this, request, closeAndAnswer);
};

/**
 * The language host for a Pulumi CLI that set-up has built. The CLI starts it with the address of the engine, reads its
 * port from the standard output, and asks it to run the program. It is plain JavaScript, because it runs with the
 * user's Node.js.
 * Source: github.com/pulumi/pulumi, v3.279.0: pkg/resource/plugin/langruntime_plugin.go and plugin.go.
 */
import "../../src/setup/compile-cache.js";
import { promisify } from "node:util";
// biome-ignore lint/correctness/noUnresolvedImports: a CommonJS module
import grpc from "@grpc/grpc-js";
import { LanguageRuntimeService, messages, PluginInfo } from "../../src/operations/sdk-patches/language-protocol.js";
import { exemptLoopback } from "../../src/setup/network/loopback.js";
import { runProgram } from "./run-program.js";

/** @import { sendUnaryData, ServerUnaryCall, ServerWritableStream } from "@grpc/grpc-js" */
/** @import { RunRequest, RunResponse } from "../../src/operations/sdk-patches/language-protocol.js" */

// For programs that do not load `orrery/compile-cache`.
exemptLoopback();

/** The address follows the CLI's flags for logging and tracing. */
const engine = process.argv.at(-1) ?? "";
const cancelled = new AbortController();

/**
 * @param {ServerUnaryCall<RunRequest, RunResponse>} call
 * @param {sendUnaryData<RunResponse>} answer
 */
async function run(call, answer) {
  const abandoned = new AbortController();
  call.on("cancelled", () => abandoned.abort());
  const response = new messages.RunResponse();
  try {
    const result = await runProgram(call.request, engine, AbortSignal.any([cancelled.signal, abandoned.signal]));
    response.setBail(result === "reported");
  } catch (error) {
    response.setError(/** @type {Error} */ (error).message);
  }
  answer(null, response);
}

/**
 * @param {ServerUnaryCall<object, object>} call
 * @param {sendUnaryData<object>} answer
 */
function cancel({ request: empty }, answer) {
  cancelled.abort();
  answer(null, empty);
}

/**
 * @param {object} response
 * @returns {(call: unknown, answer: sendUnaryData<object>) => void}
 */
function always(response) {
  return (_, answer) => answer(null, response);
}

/**
 * @param {string} work that only an official host can do
 * @returns {(call: ServerWritableStream<object, object>) => void}
 */
function unsupported(work) {
  const details = `Orrery's language host cannot ${work}; put an official pulumi-language-nodejs on the PATH`;
  return (call) => call.emit("error", { code: grpc.status.FAILED_PRECONDITION, details });
}

const server = new grpc.Server({ "grpc.max_receive_message_length": -1 });
server.addService(LanguageRuntimeService, {
  run,
  cancel,
  getPluginInfo: always(new PluginInfo()),
  about: always(new messages.AboutResponse().setExecutable(process.execPath).setVersion(process.version)),
  // As with the Automation API, the engine installs a missing plugin when the first resource names it and its version.
  getRequiredPackages: always(new messages.GetRequiredPackagesResponse()),
  installDependencies: unsupported("replace `npm install`"),
  runPlugin: unsupported("run policy packs or plugins from their source"),
});
const port = await promisify(server.bindAsync.bind(server))("127.0.0.1:0", grpc.ServerCredentials.createInsecure());

/** Ends this process as soon as the program has ended. */
function stop() {
  cancelled.abort();
  server.forceShutdown();
  process.stdin.destroy();
}

process.on("SIGINT", stop).on("SIGTERM", stop);
// A killed CLI sends no signal, but its end of this pipe closes.
process.stdin.on("end", stop).resume();
process.stdout.write(`${port}\n`);

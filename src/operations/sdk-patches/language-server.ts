/**
 * Fails an inline program (one that runs in this process) that has lost Pulumi's engine, and manages its connections.
 * The Automation API has no public way to configure its connections to the engine, or to check that an inline program
 * has run to its end. This file wraps the private `LanguageServer`.
 * Delete this file when that server fails a run after a gRPC error, retries its first connection, and closes its
 * connections.
 */
import { createRequire } from "node:module";
import type * as Grpc from "@grpc/grpc-js";
import { messageOf } from "../../model/message.ts";
import { lostEngine } from "./lost-engine.ts";

/** Time for the engine to accept the program's connections. */
const connectSeconds = 30;

/** Maximum time between two connection attempts. */
const longestBackoffMs = 1000;

/** Time after the last call until a connection is closed. */
const idleMs = 10_000;

interface RunRequest {
  getMonitorAddress(): string;
  getArgsList(): string[];
}

type Answer = (error: Error | null | undefined, response?: unknown) => void;

interface LanguageServer {
  program: () => Promise<unknown>;
  run(call: { request: RunRequest }, answer: Answer): unknown;
}

const require = createRequire(import.meta.url);
/** Loads the SDK's own copy of the gRPC library, because connections are only shared within one copy. */
const requireAsSdk = createRequire(require.resolve("@pulumi/pulumi/package.json"));
let watched = false;

/**
 * Reports to the engine that a program could not start or was interrupted. The Automation API's server reports success
 * if its first call to the engine fails because of the connection, which happens on busy machines, and the engine would
 * then delete all resources that the program did not register.
 */
export function watchPrograms(): void {
  if (watched) return;
  watched = true;
  // After an engine was killed, the library retries its connections with increasing delays of up to two minutes. A new
  // engine on the same port reuses these connections and would seem unavailable.
  connectionOptions()["grpc.max_reconnect_backoff_ms"] = longestBackoffMs;
  // The SDK does not close the connections of programs in this process. They would reconnect to ended engines forever.
  connectionOptions()["grpc.client_idle_timeout_ms"] = idleMs;
  const { LanguageServer } = require("@pulumi/pulumi/automation/server.js") as {
    LanguageServer: { prototype: LanguageServer };
  };
  const { run } = LanguageServer.prototype;
  LanguageServer.prototype.run = async function (call, answer) {
    const { program } = this;
    let state: "waiting" | "running" | "complete" = "waiting";
    this.program = async () => {
      state = "running";
      const outputs = await program();
      state = "complete";
      return outputs;
    };
    const { request } = call;
    const clients = [request.getMonitorAddress(), ...request.getArgsList().slice(0, 1)].filter(Boolean).map(clientFor);
    const end: Answer = (error, response) => {
      for (const client of clients) client.close();
      answer(error, response);
    };
    try {
      await Promise.all(clients.map(connected));
    } catch (error) {
      end(new Error(`${lostEngine}: ${messageOf(error)}`));
      return;
    }
    run.call(this, call, (error, response) => {
      // A program that fails while it runs has already reported the reason.
      if (state === "waiting" || (!error && state === "running")) {
        end(new Error(`${lostEngine} before the program had registered its resources`));
      } else {
        end(error, response);
      }
    });
  };
}

/** Connects before the SDK does, which then reuses the connection. */
function clientFor(address: string): Grpc.Client {
  const { Client, credentials } = requireAsSdk("@grpc/grpc-js") as typeof Grpc;
  return new Client(address, credentials.createInsecure(), connectionOptions());
}

/** Returns the SDK's options for connections to engines; connections with the same options are shared. */
function connectionOptions(): Grpc.ClientOptions {
  return (require("@pulumi/pulumi/runtime/settings.js") as { grpcClientOptions: Grpc.ClientOptions }).grpcClientOptions;
}

/** Waits for the connection. Unlike the SDK's first call, it retries if the connection is refused. */
function connected(client: Grpc.Client): Promise<void> {
  return new Promise((resolve, reject) => {
    client.waitForReady(Date.now() + connectSeconds * 1000, (error) => (error ? reject(error) : resolve()));
  });
}

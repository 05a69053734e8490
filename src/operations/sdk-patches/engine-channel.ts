/**
 * Pulumi does not notify a hook that its engine has ended, so this file exposes the SDK's connection, whose state
 * shows it.
 * Delete this file when the SDK gives hooks a signal that aborts with the engine.
 */
import type { Client } from "@grpc/grpc-js";
import * as pulumi from "@pulumi/pulumi";

export type EngineChannel = ReturnType<Client["getChannel"]>;

/** Returns the SDK's gRPC connection to the engine of this run. Unit tests have none. */
export function engineChannel(): EngineChannel | undefined {
  const engine = pulumi.runtime.getEngine() as unknown as Partial<Client> | undefined;
  return engine?.getChannel?.();
}

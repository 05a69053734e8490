import type { Client } from "@grpc/grpc-js";
import * as pulumi from "@pulumi/pulumi";

export type EngineChannel = ReturnType<Client["getChannel"]>;

/** Returns the SDK's gRPC connection to the engine of this run. Unit tests have none. */
export function engineChannel(): EngineChannel | undefined {
  const engine = pulumi.runtime.getEngine() as unknown as Partial<Client> | undefined;
  return engine?.getChannel?.();
}

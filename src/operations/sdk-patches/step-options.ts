/**
 * Gives hooks the options of their resource. The engine sends them, but the SDK drops them when it parses the request,
 * and Pulumi has no public way to learn the provider of a resource that has left the program.
 * Delete this file when `ResourceHookArgs` has the options.
 * Source: github.com/pulumi/pulumi, v3.279.0: pkg/resource/deploy/resource_options.go; sdk/nodejs/runtime/callbacks.ts
 * (`registerResourceHook` calls the hook right after it has parsed the request).
 */
import { createRequire } from "node:module";
import type * as pulumi from "@pulumi/pulumi";

/** For a deletion, these are the options in the state. They include what the resource inherits. */
export interface StepOptions {
  /** Reference to the provider: `<URN>::<ID>`. */
  provider: string;
  retainOnDelete: boolean;
}

interface Options {
  getProvider(): string;
  getRetainOnDelete(): boolean;
}

interface Request {
  getUrn(): string;
  getOldOptions?(): Options | undefined;
  getNewOptions?(): Options | undefined;
}

let parsed: Request | undefined;
let isPatched = false;

function watchRequests(): void {
  if (isPatched) return;
  isPatched = true;
  const { ResourceHookRequest } = createRequire(import.meta.url)("@pulumi/pulumi/proto/resource_pb.js");
  const parse = ResourceHookRequest.deserializeBinary;
  ResourceHookRequest.deserializeBinary = (bytes: Uint8Array) => {
    parsed = parse(bytes);
    return parsed;
  };
}

/** Adds `options` to the arguments of a hook. Register the returned function directly, without another wrapper. */
export function withStepOptions(hook: pulumi.ResourceHookFunction): pulumi.ResourceHookFunction {
  watchRequests();
  return (args) => {
    const request = parsed?.getUrn() === args.urn ? parsed : undefined;
    const sent = request?.getNewOptions?.() ?? request?.getOldOptions?.();
    parsed = undefined;
    if (!sent) return hook(args);
    const options: StepOptions = { provider: sent.getProvider(), retainOnDelete: sent.getRetainOnDelete() };
    return hook(Object.assign(args, { options }));
  };
}

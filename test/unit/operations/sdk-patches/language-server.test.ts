import assert from "node:assert/strict";
import { createRequire } from "node:module";
import type { ClientOptions } from "@grpc/grpc-js";
import { watchPrograms } from "../../../../src/operations/sdk-patches/language-server.ts";

const require = createRequire(import.meta.url);

describe("cli/language-server", () => {
  it("limits the delay between connection attempts of the SDK to a second", () => {
    watchPrograms();
    const { grpcClientOptions } = require("@pulumi/pulumi/runtime/settings.js") as { grpcClientOptions: ClientOptions };
    assert.equal(grpcClientOptions["grpc.max_reconnect_backoff_ms"], 1000);
  });
});

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { createRequire } from "node:module";
import { promisify } from "node:util";
import { Server, ServerCredentials } from "@grpc/grpc-js";

const require = createRequire(import.meta.url);
const { EngineService } = require("@pulumi/pulumi/proto/engine_grpc_pb.js");

/** Two calls end as after a failed step, each while a message of the SDK waits for its turn. */
const program = `
  import * as pulumi from "@pulumi/pulumi";
  import { terminateRpcs } from "@pulumi/pulumi/runtime/settings.js";
  import { registerAllResources } from "../../../../src/operations/sdk-patches/whole-program.ts";
  const endCall = async () => {
    pulumi.log.debug("a call has finished");
    terminateRpcs();
  };
  await pulumi.log.debug("started");
  const error = await registerAllResources(endCall).catch((reason) => reason);
  endCall();
  await pulumi.log.error(error.message);
`;

describe("a program whose calls the engine has ended", () => {
  const server = new Server();
  after(() => server.forceShutdown());

  it("still delivers its error to the engine, and prints no error of the SDK", async () => {
    const messages = [];
    server.addService(EngineService, {
      log({ request }, answer) {
        messages.push(request.getMessage());
        answer(null, new EngineService.log.responseType());
      },
    });
    const port = await promisify(server.bindAsync).call(server, "127.0.0.1:0", ServerCredentials.createInsecure());
    const { stderr } = await promisify(execFile)(process.execPath, ["--input-type=module", "--eval", program], {
      cwd: import.meta.dirname,
      env: { PULUMI_NODEJS_ENGINE: `127.0.0.1:${port}` },
    });
    assert.equal(stderr, "");
    assert.match(messages.at(-1), /the connection between the program and the engine broke/);
  });
});

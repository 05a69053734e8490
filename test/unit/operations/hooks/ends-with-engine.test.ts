import assert from "node:assert/strict";
import { Server, ServerCredentials } from "@grpc/grpc-js";
import * as pulumi from "@pulumi/pulumi";
import { explained } from "../../../../src/model/message.ts";
import { LiveCluster } from "../../../../src/operations/clients/live-cluster.ts";
import { endsWithEngine } from "../../../../src/operations/hooks/ends-with-engine.ts";
import { waitUntil } from "../../../../src/util/wait.ts";
import { FakeTools, noResponse } from "../fake-tools.ts";

describe("operations of a run whose engine was killed", () => {
  let tools: FakeTools;
  let engine: Server;
  beforeEach(async () => {
    tools = new FakeTools();
    engine = new Server();
    const port = await new Promise<number>((resolve, reject) => {
      engine.bindAsync("127.0.0.1:0", ServerCredentials.createInsecure(), (error, bound) =>
        error ? reject(error) : resolve(bound),
      );
    });
    pulumi.runtime.resetOptions("orrery", "luna", 1, `127.0.0.1:${port}`, "", false, "");
  });
  afterEach(() => {
    pulumi.runtime.resetOptions("", "", 1, "", "", false, "");
    engine.forceShutdown();
    tools.close();
  });

  async function killDuringKubectl(): Promise<void> {
    tools.answer("cluster", "get nodes", "found");
    tools.answer("cluster", "wait nodes", noResponse);
    const ask = endsWithEngine((verb: string) => explained("cannot wait", LiveCluster.at("").kubectl(verb, "nodes")));
    assert.equal(await ask("get"), "found");
    const waiting = ask("wait");
    setTimeout(() => engine.forceShutdown(), 100);
    await assert.rejects(waiting, /^Error: cannot wait: kubectl: The operation was aborted$/);
  }

  it("stop kubectl", killDuringKubectl);

  it("wait for nothing more", async () => {
    await killDuringKubectl();
    const wait = endsWithEngine(() => waitUntil(async () => ["a node is not ready"], 600));
    await assert.rejects(wait, /aborted/);
  });
});

import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { credentials } from "@grpc/grpc-js";
import services from "@pulumi/pulumi/proto/language_grpc_pb.js";
import messages from "@pulumi/pulumi/proto/language_pb.js";
import { serveLanguageHost } from "../../lab/support/language-host.ts";

describe("the stand-in for the language host", () => {
  it("starts the runner of the site's SDK, so that the benchmark loads only one SDK", async () => {
    const site = mkdtempSync(join(tmpdir(), "orrery-test-"));
    const runner = join(site, "node_modules/@pulumi/pulumi/cmd/run");
    mkdirSync(runner, { recursive: true });
    writeFileSync(join(runner, "index.js"), "process.exit(77);");
    const host = await serveLanguageHost(join(site, "index.ts"), {});
    const client = new services.LanguageRuntimeClient(host.address, credentials.createInsecure());
    try {
      const response = await promisify(client.run.bind(client))(new messages.RunRequest());
      assert.match(response.getError(), /exit code: 77/);
    } finally {
      client.close();
      host.close();
      rmSync(site, { recursive: true });
    }
  }).timeout(30_000);
});

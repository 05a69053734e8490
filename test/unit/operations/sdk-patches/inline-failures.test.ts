/** Inline programs with the SDK's own server. The engine deletes what is not registered as soon as it gets the signal. */
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { createRequire } from "node:module";
import { promisify } from "node:util";
import { Server, ServerCredentials } from "@grpc/grpc-js";

const require = createRequire(import.meta.url);
const { EngineService } = require("@pulumi/pulumi/proto/engine_grpc_pb.js");
const { ResourceMonitorService } = require("@pulumi/pulumi/proto/resource_grpc_pb.js");

/** Runs each case as a stack of its name, one at a time, and prints their results. */
const script = `
  import { setTimeout as sleep } from "node:timers/promises";
  import * as pulumi from "@pulumi/pulumi";
  import { LanguageServer } from "@pulumi/pulumi/automation/server.js";
  import language from "@pulumi/pulumi/proto/language_pb.js";
  import { reportOnce, withoutStackTrace } from "../../../../src/operations/sdk-patches/failed-calls.ts";
  import { holdProgram } from "../../../../src/operations/sdk-patches/held-program.ts";
  import { guardRegistrations } from "../../../../src/operations/sdk-patches/registrations.ts";
  import { registerAllResources } from "../../../../src/operations/sdk-patches/whole-program.ts";

  const thing = (name, value) => new pulumi.CustomResource("test:index:Thing", name, { value });
  const orrery = (onRegistered) => registerAllResources(async () => {
    guardRegistrations({ problemOf: ({ urn }) => (urn.endsWith("::refused") ? "it is refused" : undefined), noteId() {} });
    await thing("cluster").urn.promise();
    onRegistered?.();
  });
  const cluster = () => {
    const hold = holdProgram();
    orrery(hold.release).catch(hold.fail);
  };
  const broken = () => pulumi.output(sleep(50)).apply(() => { throw new Error("it is broken"); });
  // The error of execFile has the exit code, and 1 is also gRPC's CANCELLED.
  const exitError = () => Object.assign(new Error("git has failed"), { code: 1 });
  const failingCluster = () => {
    const hold = holdProgram();
    const outputs = sleep(50).then(() => {
      const error = exitError();
      reportOnce(outputs);
      hold.fail(error);
      throw error;
    });
    return outputs;
  };
  const cases = {
    async harmless() { await orrery(); thing("own", sleep(50)); },
    async loggedBefore() { await registerAllResources(() => pulumi.log.error("an add-on has failed")); },
    async refusedAfter() { await orrery(); thing("refused", sleep(50)); },
    async brokenAfter() { await orrery(); thing("own", broken()); },
    async refusedBeside() { cluster(); thing("refused", sleep(50)); },
    async brokenBeside() { cluster(); thing("own", broken()); },
    async refusedSerially() { cluster(); thing("refused", sleep(50)); },
    async refusedInQueue() { cluster(); thing("refused", sleep(50)); },
    async exitCodeBeside() { failingCluster(); },
    async exitCodeInOutputs() { return { value: failingCluster() }; },
    async exitCodeAfter() { await orrery(); return { value: sleep(50).then(() => Promise.reject(exitError())) }; },
    async exitCodeInInput() { cluster(); thing("own", sleep(50).then(() => Promise.reject(exitError()))); },
    async exitCodeInLaterInput() { await orrery(); thing("own", sleep(50).then(() => Promise.reject(exitError()))); },
    async exitCodeAwaited() { await sleep(50); reportOnce(); throw withoutStackTrace(exitError()); },
    async next() { await orrery(); },
  };
  process.on("unhandledRejection", () => {});
  const results = {};
  for (const [name, program] of Object.entries(cases)) {
    const address = process.argv[1];
    const request = new language.RunRequest().setProject("test").setStack(name).setMonitorAddress(address);
    request.setArgsList([address]).setParallel(["refusedSerially", "refusedInQueue"].includes(name) ? 1 : 10);
    const ended = new Promise((resolve) => new LanguageServer(program).run({ request }, resolve));
    results[name] = await Promise.race([ended.then((error) => error?.message ?? "succeeded"), sleep(20_000, "hangs")]);
  }
  results.listeners = String(process.listenerCount("unhandledRejection"));
  console.log(JSON.stringify(results));
  process.exit();
`;

describe("an inline program", () => {
  const server = new Server();
  const deleting: string[] = [];
  let results: Record<string, string>;

  before(async () => {
    const emptyAnswers = (service) =>
      Object.fromEntries(
        Object.keys(service).map((name) => [name, (_, answer) => answer(null, new service[name].responseType())]),
      );
    const monitor = emptyAnswers(ResourceMonitorService);
    let stack = "";
    server.addService(EngineService, emptyAnswers(EngineService));
    server.addService(ResourceMonitorService, {
      ...monitor,
      registerResource({ request }, answer) {
        if (request.getType() === "pulumi:pulumi:Stack") stack = request.getName().slice("test-".length);
        const urn = `urn:pulumi:${stack}::test::${request.getType()}::${request.getName()}`;
        const response = new ResourceMonitorService.registerResource.responseType().setUrn(urn);
        setTimeout(answer, urn.match(/:refusedInQueue::.*::cluster$/) ? 300 : 0, null, response);
      },
      signalAndWaitForShutdown(call, answer) {
        deleting.push(stack);
        monitor.signalAndWaitForShutdown(call, answer);
      },
    });
    const port = await promisify(server.bindAsync).call(server, "127.0.0.1:0", ServerCredentials.createInsecure());
    const args = ["--input-type=module", "--eval", script, `127.0.0.1:${port}`];
    results = JSON.parse((await promisify(execFile)(process.execPath, args, { cwd: import.meta.dirname })).stdout);
  });
  after(() => server.forceShutdown());

  for (const [title, name, result, deletes] of [
    ["succeeds with resources after Orrery's", "harmless", /^succeeded$/, true],
    ["finishes its steps after the failed check of an add-on", "loggedBefore", /errors occurred/, true],
    ["deletes nothing if a resource after Orrery's is refused", "refusedAfter", /it is refused/, false],
    ["deletes nothing if the input of such a resource fails", "brokenAfter", /it is broken/, false],
    ["deletes nothing if a resource beside a cluster is refused", "refusedBeside", /it is refused/, false],
    ["deletes nothing if the input of that resource fails", "brokenBeside", /it is broken/, false],
    ["ends after a refusal with --parallel 1", "refusedSerially", /it is refused/, false],
    ["deletes nothing if the refusal comes with the cluster's last answer", "refusedInQueue", /it is refused/, false],
    ["fails if a cluster fails with the exit code of a command", "exitCodeBeside", /git has failed/, false],
    ["also fails if it exports an output of that cluster", "exitCodeInOutputs", /git has failed/, false],
    ["fails if its own output has such an error", "exitCodeAfter", /git has failed/, false],
    ["deletes nothing if an input beside a cluster has it", "exitCodeInInput", /git has failed/, false],
    ["deletes nothing if an input after Orrery's resources has it", "exitCodeInLaterInput", /git has failed/, false],
    ["fails if it waits for Orrery, which fails with it", "exitCodeAwaited", /git has failed/, false],
    ["runs after that in the same process", "next", /^succeeded$/, true],
  ]) {
    it(title, () => {
      assert.match(results[name], result);
      assert.equal(deleting.includes(name), deletes);
    });
  }

  it("leaves no listener that would hide the later rejections of its process", () => {
    assert.equal(results.listeners, "1");
  });
});

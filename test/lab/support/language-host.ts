import { spawn } from "node:child_process";
import { createRequire } from "node:module";
import { dirname } from "node:path";
import { promisify } from "node:util";

const require = createRequire(import.meta.url);
const grpc = createRequire(require.resolve("@pulumi/pulumi/package.json"))("@grpc/grpc-js");
const { LanguageRuntimeService } = require("@pulumi/pulumi/proto/language_grpc_pb.js");
const { RunResponse, GetRequiredPluginsResponse } = require("@pulumi/pulumi/proto/language_pb.js");
const { PluginInfo } = require("@pulumi/pulumi/proto/plugin_pb.js");

/** Exit code of a program that has logged its error. */
const reported = 32;

type Answer = (error: null, response: unknown) => void;

/**
 * Stands in for `pulumi-language-nodejs`, which a CLI that was built from source does not include: starts the SDK's own
 * runner in a new process. `pulumi --client <address>` uses it.
 */
export async function serveLanguageHost(program: string, env: NodeJS.ProcessEnv, nodeArgs: string[] = []) {
  // With the runner of another installation, the program would load the SDK twice.
  const runner = require.resolve("@pulumi/pulumi/cmd/run/index.js", { paths: [dirname(program), import.meta.dirname] });
  const server = new grpc.Server();
  const closed = new AbortController();
  const cancelled = new AbortController();
  server.addService(LanguageRuntimeService, {
    getPluginInfo: (_: unknown, answer: Answer) => answer(null, new PluginInfo().setVersion("1.0.0")),
    getRequiredPlugins: (_: unknown, answer: Answer) => answer(null, new GetRequiredPluginsResponse()),
    run({ request }: { request: InstanceType<typeof RunResponse> }, answer: Answer) {
      const flags = Object.entries({
        monitor: request.getMonitorAddress(),
        engine: request.getArgsList()[0],
        organization: request.getOrganization(),
        project: request.getProject(),
        stack: request.getStack(),
        parallel: request.getParallel(),
        "dry-run": request.getDryrun(),
      }).map(([name, value]) => `--${name}=${value}`);
      const child = spawn(process.execPath, [...nodeArgs, runner, ...flags, program], {
        env: {
          ...env,
          PULUMI_CONFIG: JSON.stringify(Object.fromEntries(request.getConfigMap().entries())),
          PULUMI_CONFIG_SECRET_KEYS: JSON.stringify(request.getConfigsecretkeysList()),
        },
        stdio: ["ignore", "ignore", "inherit"],
      });
      closed.signal.addEventListener("abort", () => child.kill("SIGKILL"));
      cancelled.signal.addEventListener("abort", () => {
        child.kill("SIGINT");
        setTimeout(() => child.kill("SIGKILL"), 5000).unref();
      });
      child.on("exit", (code) => {
        const error = code === 0 || code === reported ? "" : `Program exited with non-zero exit code: ${code}`;
        answer(null, new RunResponse().setBail(code === reported).setError(error));
      });
    },
  });
  const port = await promisify(server.bindAsync.bind(server))("127.0.0.1:0", grpc.ServerCredentials.createInsecure());
  // A program that outlives its engine would keep the output of the test run open.
  const close = (): void => {
    closed.abort();
    server.forceShutdown();
  };
  // After Ctrl-C, the engine only cancels a language host that it has started itself.
  return { address: `127.0.0.1:${port}`, close, cancel: () => cancelled.abort() };
}

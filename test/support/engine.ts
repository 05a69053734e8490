import "./direct-secrets.ts";
import "./direct-tools.ts";
import { flushCompileCache } from "node:module";
import { inTests } from "../../src/setup/in-tests.ts";

// Even when Mocha was started without `tools/run.js`.
process.env[inTests] = "1";

// On GitHub Actions, the mistakes that tests make on purpose must not become annotations.
delete process.env.GITHUB_WORKSPACE;

// Tests start many short-lived engines, which do not need garbage collection.
process.env.GOGC ??= "off";
process.env.GOMEMLIMIT ??= "1GiB";

// Saves the engine's state only at the end instead of after every step, which takes a third of the time for large
// states. Tests of interruptions need every step: see `kill-engine.ts`.
process.env.PULUMI_SKIP_CHECKPOINTS ??= "true";

// Node.js writes its compile cache at exit, which is too late for the other worker and for the programs that tests start.
export const mochaHooks = { afterAll: (): void => flushCompileCache() };

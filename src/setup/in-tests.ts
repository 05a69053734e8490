import { SetupError } from "./run-quietly.ts";

/** Set while tests run, and inherited by the programs that they start. A build would take longer than a test may. */
export const inTests = "ORRERY_IN_TESTS";

/**
 * @param tool that is about to be installed or built
 * @throws SetupError while tests run
 */
export function refuseInTests(tool: string, env: NodeJS.ProcessEnv): void {
  if (!env[inTests]) return;
  throw new SetupError(
    `${tool} is not installed, and a test must not install it; start the tests with an npm script, ` +
      "which first installs the tools that tools/test-tools.ts lists",
  );
}

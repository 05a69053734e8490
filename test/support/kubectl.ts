import { readFileSync } from "node:fs";
import type { ToolResult } from "../../src/util/run-tool.ts";
import { processOf, replaceTools } from "./processes.ts";

/** Simulated `kubectl` of a suite, which runs in this process. */
export interface FakeKubectl {
  /**
   * Returns the standard output for a command, or an error for the error output. Set it in each test.
   * @param command arguments after `--kubeconfig <file>`
   */
  respond: (command: string, args: readonly string[]) => string | Error;
  /** Commands of the current test, in order. */
  commands: string[];
}

/** Simulates `kubectl` for the tests of a suite. */
export function fakeKubectl(): FakeKubectl {
  const kubectl: FakeKubectl = { respond: () => new Error("the test has set no response"), commands: [] };
  const { respond } = kubectl;
  let restore: () => void;
  before(() => {
    restore = replaceTools((_, args) => {
      const [, , ...rest] = args;
      const command = rest.join(" ");
      kubectl.commands.push(command);
      const response = kubectl.respond(command, args);
      const result: ToolResult =
        typeof response === "string"
          ? { code: 0, stdout: response, stderr: "" }
          : { code: 1, stdout: "", stderr: response.message };
      return processOf(result);
    });
  });
  beforeEach(() => Object.assign(kubectl, { respond, commands: [] }));
  after(() => restore());
  return kubectl;
}

/** Returns the content of the file after a flag, such as `--filename`. */
export function fileOf(flag: string, args: readonly string[]): string {
  return readFileSync(args[args.indexOf(flag) + 1] ?? "", "utf8");
}

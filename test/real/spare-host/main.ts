/** `npm run test:host` proves the main job on a spare host. options.ts has its help text. */
import { isBadInput } from "../../../src/cli/command-line/arguments.ts";
import { exitCodes } from "../../../src/cli/command-line/command.ts";
import { withDialog } from "../../../src/cli/command-line/dialog.ts";
import { messageOf } from "../../../src/model/message.ts";
import { runOrrery } from "./commands.ts";
import { help, parseOptions } from "./options.ts";
import { testHost } from "./run.ts";

// The cleanup continues after the terminal was closed.
for (const output of [process.stdout, process.stderr]) output.on("error", () => {});

async function main(): Promise<number> {
  const options = parseOptions(process.argv.slice(2));
  if (options) {
    return testHost(options, {
      env: process.env,
      withDialog: (work) => withDialog(process.stdin.isTTY && !options.yes, work, "the test"),
      print: (text) => process.stdout.write(text),
      signals: process,
      runOrrery,
    });
  }
  process.stdout.write(help());
  return exitCodes.ok;
}

process.exitCode = await main().catch((error: unknown) => {
  console.error(`error: ${messageOf(error)}`);
  return isBadInput(error) ? exitCodes.wrong : exitCodes.failed;
});

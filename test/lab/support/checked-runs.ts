/** The functions behind the commands, for tests that call them directly. They fail on unexpected output. */

import * as images from "../../../src/cli/run/images/images.ts";
import * as replace from "../../../src/cli/run/replace.ts";
import * as stacks from "../../../src/cli/run/run.ts";
import * as upgrade from "../../../src/cli/run/upgrade/upgrade.ts";
import type { RunOutcome } from "../../../src/cli/summary/outcome.ts";
import { resultLines } from "../../../src/features/backups/cli/recover/outcome.ts";
import * as recovery from "../../../src/features/backups/cli/recover/recover.ts";
import { checkOutcome, checkOutput } from "./unexpected-output.ts";

function checked<Run extends (...args: never[]) => Promise<RunOutcome | undefined>>(run: Run): Run {
  return (async (...args) => {
    const outcome = await run(...args);
    checkOutcome(outcome);
    return outcome;
  }) as Run;
}

export const runRequest = checked(stacks.runRequest);
export const runImages = checked(images.runImages);
export const runReplace = checked(replace.runReplace);
export const runUpgrade = checked(upgrade.runUpgrade);

export const recover: typeof recovery.recover = async (request, terminal, confirm) => {
  const lines: string[] = [];
  const log = (line: string) => {
    lines.push(line);
    terminal.log(line);
  };
  const result = await recovery.recover(request, { ...terminal, log }, confirm);
  checkOutput([...lines, ...resultLines(result)].join("\n"));
  return result;
};

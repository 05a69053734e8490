import { failingRefusals } from "../../model/preview-variables.ts";
import type { RunRequest } from "../command-line/arguments.ts";
import { exitCodes } from "../command-line/command.ts";
import { prepare } from "../context/prepare.ts";
import { openTerminal, print } from "../progress/terminal.ts";
import { previewMarkdown } from "../review/markdown.ts";
import { problemMarkdown } from "../review/problems.ts";
import { runRequest } from "./run.ts";

/** Previews stacks. Standard output gets only Markdown, also after an error, so that a pull request always has a comment. */
export async function printReview(request: RunRequest): Promise<number> {
  try {
    await prepare(request);
    const outcome = await runRequest(request, openTerminal({ ...request, json: true }).options);
    const { text, ok } = outcome ? previewMarkdown(outcome, failingRefusals()) : { text: "", ok: false };
    await print(text);
    return ok ? exitCodes.ok : exitCodes.failed;
  } catch (error) {
    await print(problemMarkdown(error));
    throw error;
  }
}

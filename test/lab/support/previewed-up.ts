import assert from "node:assert/strict";
import type { StackOutcome } from "../../../src/cli/summary/outcome.ts";
import { previewErrors } from "../days/previews.ts";
import type { TestSite } from "./site.ts";

/** Runs a preview and `up`, requires that they agree about the effects, and returns the preview. */
export async function previewedUp(site: TestSite, stack: string, options = "--only"): Promise<StackOutcome> {
  const preview = (await site.succeed(`preview ${stack} ${options}`))[stack] as StackOutcome;
  const before = site.world();
  await site.succeed(`up ${stack} ${options}`);
  assert.deepEqual(previewErrors(preview, before, site.world()), []);
  return preview;
}

import assert from "node:assert/strict";
import { existsSync, globSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { projectFolder } from "../../../src/setup/places.js";
import { omittedCommands } from "../../support/omitted-commands.ts";
import { commandsIn, commandsOf, labCommandsOf } from "../../support/page-commands.ts";

const pagesOf = (pattern: string): string[] => globSync(pattern, { cwd: projectFolder });

describe("the commands that tests take from pages", () => {
  it("come from blocks, prompts and the text, in their form for the lab", () => {
    const markdown = [
      "Run `npx orrery a`, which reads `id`.",
      "```sh\n# A comment\nb \\\n  --long # why\nc # in the lab: d\ne   # in the lab, add --lab\n```",
      "```\n$ f\nrun `npx orrery output`\n```",
      "1. A step:\n\n   ```sh\n   g\n   ```",
    ];
    assert.deepEqual(commandsIn(markdown.join("\n\n")), ["npx orrery a", "b --long", "d", "e --lab", "f", "g"]);
  });

  for (const [pattern, omitted] of Object.entries(omittedCommands)) {
    it(`only omit commands that ${pattern} has`, () => {
      const commands = pagesOf(pattern).flatMap(commandsOf);
      assert.deepEqual(
        Object.keys(omitted).filter((command) => !commands.includes(command)),
        [],
      );
    });

    for (const page of pagesOf(pattern)) {
      it(`stay in the lab for ${page}, and check the last deployment with status --strict`, () => {
        const last = labCommandsOf(page).findLast((command) => / (up|start|status)\b/.test(command));
        assert.match(last ?? "", / status .*--strict/);
      });
    }
  }

  it("have a long test for each example", () => {
    const tests = pagesOf("examples/*/README.md").map((page) => `${basename(dirname(page))}.test.ts`);
    assert.deepEqual(
      tests.filter((name) => !existsSync(join(projectFolder, "test/lab/long/designs", name))),
      [],
    );
  });
});

import assert from "node:assert/strict";
import { commandTable } from "../../../../src/cli/dispatch/command-table.ts";
import { commandHelp, parseCall, splitCommand } from "../../../../src/cli/dispatch/parser.ts";

/** Splits a line like a shell. Refuses all syntax other than single quotes. */
function wordsOf(line: string): string[] {
  assert.match(line.replace(/'[^']*'/g, ""), /^[\w ~.,/:-]+$/);
  return (line.match(/(?:'[^']*'|\S)+/g) ?? []).map((word) => word.replaceAll("'", ""));
}

describe("the examples in the help", function () {
  this.timeout(60_000);

  for (const [name, { summary, load }] of commandTable) {
    it(`${name}: pass the parser and the command's checks`, async () => {
      const command = await load();
      assert.ok(command.examples.length >= 2, "needs two examples");
      for (const [, line] of command.examples) {
        const { name: called, rest } = splitCommand(wordsOf(line));
        assert.equal(called, name, line);
        const { names } = parseCall(name, command, rest) ?? assert.fail(`only shows the help: ${line}`);
        if (command.words) assert.ok(command.words.includes(names.at(-1) ?? ""), line);
      }
    });

    it(`${name}: are printed, and fit into 80 columns in a site`, async () => {
      const command = await load();
      const help = commandHelp(name, summary, command);
      for (const [purpose, line] of command.examples) {
        const text = `\n  # ${purpose}\n  npx orrery ${line}\n`;
        assert.ok(help.includes(text), help);
        assert.doesNotMatch(text, /.{81}/);
      }
      // Commander breaks the lines of a list without an indent.
      assert.doesNotMatch(command.details ?? "", /^ .{80}/m);
    });
  }
});

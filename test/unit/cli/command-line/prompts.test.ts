import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { UsageError } from "../../../../src/cli/command-line/arguments.ts";
import { withDialog } from "../../../../src/cli/command-line/dialog.ts";
import { askToContinue } from "../../../../src/cli/command-line/prompts.ts";
import { plainDisplay } from "../../../../src/cli/progress/display.ts";
import { confirm, openTerminal } from "../../../../src/cli/progress/terminal.ts";
import { projectFolder } from "../../../../src/setup/places.js";
import { withKeyboard } from "../../../support/keyboard.ts";
import { inTerminal } from "../../../support/terminal.ts";

const options = () => openTerminal({ json: false, lab: false }).options;

describe("the typed confirmation", () => {
  const questions = {
    destroy: async () => options().confirm?.(["luna"]),
    lunawk01: async () => options().confirmReplace?.("lunawk01", []),
    data: async () => options().confirmRestore?.("This stops shop/data.", "data"),
    pve01: () => confirm("This takes all nodes off pve01.", "pve01"),
  };
  for (const [word, ask] of Object.entries(questions)) {
    it(`accepts only "${word}"`, async () => {
      const { result, screen } = await withKeyboard([` ${word} \r`], ask);
      assert.equal(result, true);
      assert.ok(screen.includes(`Type "${word}" to continue: `), screen);
      for (const wrong of ["", " ", "yes", "luna", word.slice(0, -1), `${word}1`, word.toUpperCase()]) {
        assert.equal((await withKeyboard([`${wrong}\r`], ask)).result, false, wrong);
      }
    });

    it(`does not take Ctrl-C, Ctrl-D or a closed input for "${word}"`, async () => {
      for (const keys of [[`${word}\x03`], ["\x04"], []]) assert.equal((await withKeyboard(keys, ask)).result, false);
    });
  }

  it("does not read the word from a pipe", async () => {
    const error = new UsageError("cannot ask for confirmation without a terminal; add --yes");
    for (const word of ["destroy", "data", "pve01"] as const) {
      await assert.rejects(withKeyboard([`${word}\n`], questions[word], false), error);
    }
  });
});

describe("the questions of init", () => {
  const interview = () =>
    withDialog(true, async ({ ask }) => [await ask?.("name: "), await ask?.("token: ", true), await ask?.("host: ")]);

  it("keep lines that were pasted ahead, and hide the secret among them", async () => {
    const { result, screen } = await withKeyboard([(input) => input.end("lunx\x7fa\r\ns3cret\npve01\r")], interview);
    assert.deepEqual(result, ["luna", "s3cret", "pve01"]);
    assert.match(screen, /host: pve01/);
    assert.doesNotMatch(screen, /s3cret/);
  });

  it("are cancelled by Ctrl-C, Ctrl-D and a closed input", async () => {
    for (const keys of [["lu\x03"], ["luna\r\x04"], []]) {
      await assert.rejects(withKeyboard(keys, interview), new UsageError("init was cancelled; nothing was written"));
    }
  });
});

describe("the question before reboots and deletions", () => {
  const ask = async () => options().ask?.(["This reboots lunacp01."]);

  it("only continues after a yes", async () => {
    for (const keys of [["yes\n"], ["Y\n"], ["yep\n", "y\n"]])
      assert.equal((await withKeyboard(keys, ask)).result, true);
    for (const keys of [["no\n"], ["\n"], ["yes no\n"], []])
      assert.equal((await withKeyboard(keys, ask)).result, false);
  });

  it("ends when the run is interrupted, and does not ask again", async () => {
    const stop = new AbortController();
    const twice = async () => [await askToContinue(["luna"], stop.signal), await askToContinue(["sol"], stop.signal)];
    assert.deepEqual(await withKeyboard([() => stop.abort(), "yes\n"], twice), {
      result: [false, false],
      screen: "luna\nContinue? (yes or no) [no]: \n",
    });
  });

  it("does not wait for an input that has already ended", async () => {
    assert.deepEqual((await withKeyboard([], async () => [await ask(), await ask()])).result, [false, false]);
  });

  it("is asked on the terminal if the output is redirected", async function () {
    if (spawnSync("script", ["--version"]).status !== 0) this.skip();
    const program = `
      const { openTerminal } = await import("./src/cli/progress/terminal.ts");
      const { ask } = openTerminal({ json: false, lab: false }).options;
      process.exitCode = (await ask(["This reboots lunacp01."])) ? 7 : 8;`;
    const env = { ...process.env, NODE: process.execPath, PROGRAM: program };
    const line = '"$NODE" --input-type=module -e "$PROGRAM" >/dev/null 2>&1';
    const { code, screen } = await inTerminal(line, { cwd: projectFolder, env }, () => "yes");
    assert.equal(code, 7);
    assert.match(screen, /This reboots lunacp01.\nContinue\?/);
  });

  it("is not asked without a terminal, like that of replace", async () => {
    const { result } = await withKeyboard([], async () => options(), false);
    assert.deepEqual([result.ask, result.confirmReplace], [undefined, undefined]);
  });

  it("is interrupted neither by another question nor by progress", async () => {
    const lines: string[] = [];
    const display = plainDisplay((line) => lines.push(line.split(" ")[0]));
    const question = (name: string) => async () => {
      lines.push(`${name}?`);
      display.finish(`during-${name}`, { kind: "done", text: "no changes" });
      await new Promise(setImmediate);
      lines.push("yes");
    };
    await Promise.all([display.pause?.(question("luna")), display.pause?.(question("sol"))]);
    await display.close();
    assert.deepEqual(lines, ["luna?", "yes", "during-luna", "sol?", "yes", "during-sol"]);
  });
});

import assert from "node:assert/strict";
import { generateX25519Identity, identityToRecipient } from "age-encryption";
import { commandTable, loadCommands } from "../../../src/cli/dispatch/command-table.ts";
import { parseCall, splitCommand, unknownCommand } from "../../../src/cli/dispatch/parser.ts";
import {
  cli,
  cliWithoutStack,
  commandName,
  correctionHint,
  deployCommand,
  orrery,
  stackFileCommand,
} from "../../../src/config/command-name.ts";
import { aboutStack } from "../../../src/config/hint-context.ts";
import { messageOf } from "../../../src/model/message.ts";
import { readSources, type Samples, type SourceCall } from "../../support/hinted-commands.ts";
import { calledWith } from "../../support/hints.ts";

/** If a new hint computes a command or an option, add its values here. */
const samples: Samples = {
  "request.verb": ["up", "preview"],
  "flagsOf(record.apis)": ["--talos", "--talos --kubernetes"],
  "flagsOf(rotation.apis)": ["--talos", "--talos --kubernetes"],
  "itemId(each)": ["volume shop/files", "database shop/orders"],
  "itemId(item)": ["volume shop/files", "database shop/orders"],
  time: ["2026-01-02T03:04:05Z"],
  options: ["", " --taken-back"],
  sharedStack: ["shared"],
  importFlags: ["--talosconfig talosconfig"],
};

/** Values for the placeholders that the parser checks. */
const placeholders: Record<string, string> = {
  "<key>": await identityToRecipient(await generateX25519Identity()),
  "<colleague>": "ada",
  "<time>": "2026-01-02T03:04:05Z",
};

/** Commands that refuse a `Cluster` with arguments. */
const needStackFile = ["upgrade", "import"];

/** Their hints for these commands only appear if the cluster is in a stack file. */
const withStackFile =
  /^src\/cli\/(doctor\/|init\/|run\/upgrade\/upgrade\.ts)|^src\/features\/import\/cli\/(?!commands)|^src\/operations\/conditions\/conditions\.ts/;

/** Files that name a command in a generated text, or in the report of its failure. */
const withoutHints = new RegExp(
  [
    "^src/operations/clients/",
    "/lifecycle/",
    "^src/(catalogue|features/backups/addons)/.*alerts\\.ts",
    "^src/features/import/cli/stack-text\\.ts",
    "^src/cli/(init/templates|report/page|review/markdown)\\.ts",
    "^src/features/gitops/plan/git-repository\\.ts",
  ].join("|"),
);

const quoted = (hint: string): string => hint.split("`")[1];
const toolWords = (rest: string): string => rest.split(/`|[;,] | \| |\)/)[0];
const builders: Record<string, (value: string, rest: string) => string> = {
  orrery: (words, rest) => orrery(words) + (words === "exec" ? toolWords(rest) : ""),
  stackFileCommand: (words) => quoted(stackFileCommand(words)),
  correctionHint: (stack) => quoted(correctionHint(stack)),
  deployCommand,
  cli: (tool, rest) => cli(tool as "pulumi") + toolWords(rest),
  cliWithoutStack: (tool, rest) => cliWithoutStack(tool as "pulumi") + toolWords(rest),
};

/** Gives a command to the parser, and checks that it still has the lab and the folder. */
async function parse(line: string, lab: boolean): Promise<{ name: string; names: string[] }> {
  assert.ok(line.startsWith(`${commandName()} `), "does not use the Orrery CLI");
  const words = line.slice(commandName().length).match(/(?:'[^']*'|<[^>]*>|\S)+/g) ?? [];
  const { name = "", rest } = splitCommand(words.map((word) => placeholders[word] ?? word.replaceAll("'", "")));
  const command = await commandTable.get(name)?.load();
  if (!command) throw unknownCommand(name);
  const { names, options } = parseCall(name, command, rest) ?? assert.fail("only shows a help text");
  if (command.options.folder) assert.equal(options.folder, "my site", "loses --folder");
  if (command.options.lab && name !== "start") assert.equal(options.lab, lab, "changes --lab");
  return { name, names };
}

describe("the hints in the sources", () => {
  let sources: ReturnType<typeof readSources>;
  before(() => {
    sources = readSources(Object.keys(builders), samples);
    assert.deepEqual(new Set(sources.calls.map(({ name }) => name)), new Set(Object.keys(builders)));
  });
  const callsThat = (isWrong: (call: SourceCall) => boolean) =>
    sources.calls.filter(isWrong).map(({ file, line }) => `${file}:${line}`);

  for (const lab of [false, true]) {
    for (const hasArguments of [false, true]) {
      it(`are accepted ${lab ? "in" : "outside"} the lab, for a cluster ${hasArguments ? "with arguments" : "in a stack file"}`, async () => {
        const problems: string[] = [];
        for (const { file, line, name: builder, values, rest } of sources.calls) {
          const build = () => values.flatMap((value) => builders[builder](value, rest).split(" && "));
          const commands = calledWith({ lab, folder: "'my site'" }, () =>
            aboutStack({ name: "luna", hasArguments }, build),
          );
          const hasFile =
            !hasArguments || withStackFile.test(file) || ["stackFileCommand", "correctionHint"].includes(builder);
          for (const command of commands) {
            try {
              const { name, names } = await parse(command, lab);
              assert.ok(hasFile || !needStackFile.includes(name) || !names.includes("luna"), "needs stackFileCommand");
            } catch (error) {
              problems.push(`${file}:${line}: ${command}: ${messageOf(error)}`);
            }
          }
        }
        assert.deepEqual(problems, []);
      });
    }
  }

  it("give the whole command to the builder", () => {
    assert.deepEqual(
      callsThat(({ name, rest }) => !name.startsWith("cli") && /^ (-|<|luna)/.test(rest)),
      [],
    );
    assert.deepEqual(
      callsThat(({ values }) => /--(lab|folder)\b/.test(values.join())),
      [],
    );
  });

  it("select the stack of a tool once", () => {
    const selects =
      / (-s|--stack|--kubeconfig|--talosconfig) | --insecure\b|^ (login|whoami|org|plugin|stack init|gen config)\b/;
    assert.deepEqual(
      callsThat(
        ({ name, rest }) => name.startsWith("cli") && rest !== "" && selects.test(toolWords(rest)) === (name === "cli"),
      ),
      [],
    );
  });

  it("are not built while a module loads, when the command line and the stack are unknown", () => {
    assert.deepEqual(
      callsThat(({ isInFunction }) => !isInFunction),
      [],
    );
  });

  it("are not written without the builder", async () => {
    // The help adds the program's name to these.
    const examples = (await loadCommands()).flatMap(({ command }) => command.examples.map(([, line]) => line));
    const names = [...commandTable.keys()].join("|");
    const commands = [
      /`(kubectl|talosctl) |(^| )(kubectl|talosctl)( [\w.,/-]+){0,3} [-<]/,
      /([rR]un|:) `?pulumi (up|preview|refresh|destroy|stack|state|cancel|config)\b/,
      new RegExp(`([rR]un \`?orrery|npx orrery|npm run fleet --) (${names})\\b|[rR]un \`?(${names}) (luna|--|<)`),
    ];
    const found = sources.texts.filter(
      ({ file, text }) =>
        !withoutHints.test(file) && !examples.includes(text) && commands.some((each) => each.test(text)),
    );
    assert.deepEqual(
      found.map(({ file, line, text }) => `${file}:${line}: ${text}`),
      [],
    );
  });
});

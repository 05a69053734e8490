/** Finds the code of each guard, for docs/reference/guards.md. It relies on the layout that the formatter gives the source. */
import { globSync, readFileSync } from "node:fs";
import { posix, resolve, sep } from "node:path";

const root = resolve(import.meta.dirname, "../..");

/** A call that publishes a verdict. The name of the guard is its first argument, or follows that of the stack. */
const call =
  /\b(decided|conclude(?:One)?|enforce(?:Guard|Findings|OnPlan)|(?:guard|refusal)Hook|refuseReplacement|waitReasons|verdicts\.ask|guards\.by)\(\s*(?:\w*[sS]tack,\s*)?"([\w-]+)"/g;

/** A constant such as `planGuards`, with a function for each name. */
const table = /^const \w+Guards\b(?:.*\n)*?.* = \{\n((?: {2}.*\n)+)\}/gm;
const entry = /^ {2}"?([\w-]+)"?:(.*\n(?: {3}.*\n)*)/gm;

/** The step `decisions` in a feature's part of a run, whose results the guard `open-decisions` judges. */
const decisions = /^ {2}async decisions\(.*\n(?: {3}.*\n)*(?=(?:.*\n)*\} satisfies RunSteps;)/gm;

/**
 * Returns the files of each guard by its name. For an entry of a list of guards, they are the files in a folder `guards`
 * whose functions it calls. Otherwise, they are the files that publish its verdict.
 */
export function guardSources(): Map<string, string[]> {
  const files = globSync("{components,src/{program,addons,catalogue,operations,cli,features}}/**/*.ts", { cwd: root });
  const found = files.flatMap((path) => {
    const file = path.replaceAll(sep, "/");
    const text = readFileSync(resolve(root, file), "utf8");
    return usesIn(text).flatMap(({ name, code }) => {
      const called = code ? guardFilesIn(code, file, text) : [];
      return (called.length > 0 ? called : [file]).map((source) => ({ name, source }));
    });
  });
  const byName = Map.groupBy(found, ({ name }) => name);
  return new Map([...byName].map(([name, all]) => [name, [...new Set(all.map(({ source }) => source))].sort()]));
}

/** Returns the guards that a file runs, with the code of those that it only lists. */
function usesIn(text: string): { name: string; code?: string }[] {
  const calls = [...text.matchAll(call)].map(({ 1: runner = "", 2: name = "", index }) => {
    // The statement ends before the next line that is not indented further.
    const statement = /^( *).*\n(?:\1 .*\n)*/.exec(text.slice(text.lastIndexOf("\n", index) + 1))?.[0];
    return { name, code: /\.|^enforce(Findings|OnPlan)/.test(runner) ? statement : undefined };
  });
  const entries = [...text.matchAll(table)].flatMap(([, body = ""]) => [...body.matchAll(entry)]);
  const ofDecisions = [...text.matchAll(decisions)].map(([code]) => ({ name: "open-decisions", code }));
  return [...calls, ...entries.map(([, name = "", code]) => ({ name, code })), ...ofDecisions];
}

/** Follows the names in some code, and in the functions of the same file that it calls, to their imports. */
function guardFilesIn(code: string, file: string, text: string): string[] {
  const wordsIn = (some: string): string[] => some.match(/\w+/g) ?? [];
  const bodies = [...text.matchAll(/^(?:async )?function (\w+)\(.*?^\}$/gms)].flatMap(([body, name = ""]) =>
    wordsIn(code).includes(name) ? body : [],
  );
  const used = new Set([code, ...bodies].flatMap(wordsIn));
  return [...text.matchAll(/^import \{([^}]+)\} from "(\.[^"]+)"/gm)].flatMap(([, names = "", path = ""]) => {
    const source = posix.join(posix.dirname(file), path);
    const isUsed = wordsIn(names.replace(/\btype \w+/g, "")).some((name) => used.has(name));
    return isUsed &&
      /^src\/(program(\/plan)?|features\/\w+)\/guards\//.test(source) &&
      !source.endsWith("/settings-verdict.ts")
      ? source
      : [];
  });
}

/** Pastes the lines that Orrery prints into stack files, as text. */
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { stripVTControlCharacters } from "node:util";
import { isMap, isScalar, type Node, parse, parseDocument, type YAMLMap } from "yaml";
import { describeAnswer } from "../../src/model/answers.ts";

type Choice = "fix" | "accept";

interface Printed {
  /** The numbered line of its decision. */
  risk: string;
  /** The word after "to". */
  verb: string;
  file: string;
  under: string;
  lines: string[];
}

/**
 * Edits the stack files in a folder as a refusal for open decisions says.
 * @param output any text that contains such refusals
 * @param choice the answer for all decisions, or for the risk of each
 * @returns the settings, each as `<path>: <value>`
 */
export function answerDecisions(folder: string, output: string, choice: Choice | ((risk: string) => Choice)): string[] {
  return pasteAnswers(folder, output, (verb, risk) => verb === (typeof choice === "string" ? choice : choice(risk)));
}

/** Pastes what `answerLines` has printed. @param isChosen @default all answers */
export function pasteAnswers(
  folder: string,
  output: string,
  isChosen: (verb: string, risk: string) => boolean = () => true,
): string[] {
  const applied = printedIn(output)
    .filter(({ verb, risk }) => isChosen(verb, risk))
    .flatMap(({ file, under, lines }) => {
      const parent = under.startsWith("orrery:") ? [] : under.split(".");
      const root = file === "Pulumi.shared.yaml" ? "orrery:shared" : "orrery:cluster";
      const path = join(folder, file);
      writeFileSync(path, pasted(readFileSync(path, "utf8"), ["config", root, ...parent], lines));
      return settingsIn(parse(lines.join("\n")), parent);
    });
  assert.ok(applied.length > 0, `no lines to paste in: ${output}`);
  return [...new Set(applied)];
}

const depthOf = (line: string): number => line.search(/\S|$/);

/** Returns the lines after the one at an index that are indented further, without their common indentation. */
function linesBelow(lines: string[], index: number): string[] {
  const rest = lines.slice(index + 1);
  const end = rest.findIndex((line) => depthOf(line) <= depthOf(lines[index]));
  return (end < 0 ? rest : rest.slice(0, end)).map((line) => line.slice(depthOf(rest[0])));
}

function printedIn(output: string): Printed[] {
  const lines = stripVTControlCharacters(output).split("\n");
  let [risk, verb, file] = ["", "", ""];
  return lines.flatMap((line, index) => {
    if (/^\s*\d+\. /.test(line)) risk = line.trim();
    const first = /\b(?:to (\w+)[^,]*,|and) set under (\S+) in (Pulumi\.[\w.-]+\.yaml)/.exec(line);
    if (first) [verb, file] = [first[1] ?? verb, first[3]];
    const under = first?.[2] ?? /^\s*and under (\S+):$/.exec(line)?.[1];
    return under ? { risk, verb, file, under, lines: linesBelow(lines, index) } : [];
  });
}

/** Adds each entry under a key, or replaces the entry with its name. An object's key is only written once. */
function pasted(source: string, parent: string[], lines: string[]): string {
  let text = source;
  for (const [index, line] of lines.entries()) {
    if (depthOf(line) > 0) continue;
    const below = linesBelow(lines, index);
    const entry = [line, ...below.map((each) => `  ${each}`)];
    const [[key, value]] = Object.entries(parse(entry.join("\n")));
    const map = parseDocument(text).getIn(parent, true);
    assert.ok(isMap(map), `the file has no ${parent.join(".")}`);
    const existing = map.get(key, true);
    if (isMap(existing) && existing.items.length > 0 && isEntries(value)) {
      text = pasted(text, [...parent, key], below.length > 0 ? below : flowLines(value));
    } else {
      // Without the site's folder, the lines can't follow the style of the file.
      text = withEntry(text, map, key, map.flow && below.length > 0 ? flowLines({ [key]: value }) : entry);
    }
    assert.deepEqual(parseDocument(text).errors, [], text);
  }
  return text;
}

function withEntry(text: string, map: YAMLMap, key: string, entry: string[]): string {
  const [start] = map.range;
  const lineBreak = `\n${" ".repeat(start - text.lastIndexOf("\n", start) - 1)}`;
  const old = map.items.find((pair) => isScalar(pair.key) && pair.key.value === key);
  if (old) {
    const end = text.slice(0, (old.value as Node).range[1]).trimEnd().length;
    return text.slice(0, (old.key as Node).range[0]) + entry.join(lineBreak) + text.slice(end);
  }
  return map.flow
    ? `${text.slice(0, start + 1)} ${entry[0]},${text.slice(start + 1)}`
    : text.slice(0, start) + entry.join(lineBreak) + lineBreak + text.slice(start);
}

const isEntries = (value: unknown): value is object =>
  typeof value === "object" && value !== null && !Array.isArray(value) && Object.keys(value).length > 0;

const flowLines = (entries: object): string[] =>
  Object.entries(entries).map(([key, value]) => `${JSON.stringify(key)}: ${JSON.stringify(value)}`);

function settingsIn(value: unknown, path: string[]): string[] {
  if (isEntries(value)) return Object.entries(value).flatMap(([key, inner]) => settingsIn(inner, [...path, key]));
  return [describeAnswer({ set: { key: value } }).replace(/^set `key(.*)`$/, (_, rest) => path.join(".") + rest)];
}

/** Breaks lines between words, but never inside a command, which then could not be copied. */
import { createRequire } from "node:module";
import { commandName } from "../../config/command-name.ts";

const require = createRequire(import.meta.url);

/** Stands for a space at which no line may end. This character is for private use, and one column wide. */
const fixedSpace = "\uE000";

/** Tools that hints name without backticks, with or without a path. */
const tool = /^\(?(\S*\/)?(npx|npm|orrery|pulumi|kubectl|talosctl|helm|git|ssh|export|pve(um|sh|sm|cm)|qm|ceph)$/;

/** A word with the spaces before it. Spaces in backticks do not end it. */
const proseWord = /^ *(?:`[^`]*`|[^ ])*/;

/** A command extends to the punctuation of its sentence, or to a remark in parentheses. */
const command = /^ *\(?(?:'[^']*'|"[^"]*"|.)*?(?:[;,:)](?= )|(?= \()|$)/;

/** Wraps each line with a hanging indent. Tables, commands and words that are too long stay in one line. */
export function wrap(text: string, columns: number): string {
  return text.replace(/^.+$/gm, (line) =>
    line.length <= columns || /^ *[│┌├└]/.test(line) ? line : wrapLine(line, columns),
  );
}

function wrapLine(line: string, columns: number): string {
  // The text after a padded label continues in its column.
  const label = /^ *[a-z].{0,11}? {2,}/i.exec(line)?.[0];
  const indent = " ".repeat(label?.length ?? line.search(/[^ ]|$/) + 2);
  const start = label ?? "";
  const pieces = piecesOf(line.slice(start.length)).map((piece) => piece.replace(/[^ ].*/s, withFixedSpaces));
  const text = start + pieces.join("");
  // The library has no hanging indent, so it only gets the text to the right of the indent.
  const body = text.slice(indent.length).replace(/^ +/, withFixedSpaces);
  // Loaded on demand, because most output needs no wrapping.
  const { default: wrapAnsi } = require("wrap-ansi") as typeof import("wrap-ansi");
  const wrapped = wrapAnsi(body, Math.max(1, columns - indent.length)).replaceAll("\n", `\n${indent}`);
  return (text.slice(0, indent.length) + wrapped).replaceAll(fixedSpace, " ");
}

function withFixedSpaces(text: string): string {
  return text.replaceAll(" ", fixedSpace);
}

function piecesOf(line: string): string[] {
  const pieces: string[] = [];
  for (let rest = line.trimEnd(); rest !== "";) {
    const word = proseWord.exec(rest)?.[0] || rest;
    const isCommand = tool.test(word.trim()) || rest.replace(/^ *\(?/, "").startsWith(`${commandName()} `);
    const piece = (isCommand && command.exec(rest)?.[0]) || word;
    pieces.push(piece);
    rest = rest.slice(piece.length);
  }
  return pieces;
}

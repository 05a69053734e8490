/** Reads the commands of the pages that a new user follows. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { projectFolder } from "../../src/setup/places.js";
import { omittedCommands } from "./omitted-commands.ts";

/** Returns the lines of shell blocks, the prompts of other blocks and the commands in the text, in their order. */
export function commandsIn(markdown: string): string[] {
  // The text often explains the command of a block.
  const isInBlock = (command: string): boolean => markdown.split("\n").includes(command);
  const parts = markdown.matchAll(/^ *```(\w*)\n(.*?)^ *```|`([^`\n]+)`/gms);
  return [...parts].flatMap(([, language = "", block = "", span]) => {
    if (span) return /^(npx|npm|gh|git|ssh|age-keygen|pve[a-z]+) /.test(span) && !isInBlock(span) ? span : [];
    const lines = block.replace(/\s*\\\n\s*/g, " ").split("\n");
    const isShell = /^(sh|bash|shell)$/.test(language);
    return lines.map((line) => forLab(isShell ? line : (/^\s*\$ (.*)/.exec(line)?.[1] ?? ""))).filter(Boolean);
  });
}

/** Follows the comments `in the lab: <command>` and `in the lab, add <options>`, and removes all others. */
function forLab(line: string): string {
  const [command = "", comment = ""] = line.trim().split(/(?:^|\s+)# /);
  const [, replacement, options = ""] = /^in the lab(?:: (.+)|, add( .+))/.exec(comment) ?? [];
  return replacement ?? command + options;
}

/** Returns the text under a heading, up to the next heading. @param link such as `docs/state.md#a-damaged-state` */
export function sectionOf(link: string): string {
  const [page = "", anchor] = link.split("#");
  const sections = readFileSync(join(projectFolder, page), "utf8").split(/^#+ /m);
  const anchorOf = (text: string) => text.replace(/\n.*|[^\w -]/gs, "").replaceAll(" ", "-");
  return sections.find((text) => anchorOf(text).toLowerCase() === anchor) ?? assert.fail(`${link} does not exist`);
}

/** Returns the items of a numbered list, with their indented blocks. */
export function stepsIn(markdown: string): string[] {
  return markdown.match(/^\d+\. .*(\n+ .*)*/gm) ?? [];
}

/** @param page path in the repository */
export function commandsOf(page: string): string[] {
  return commandsIn(readFileSync(join(projectFolder, page), "utf8"));
}

/**
 * Returns the commands of a page that have no entry in `omitted-commands.ts`.
 * @throws AssertionError if one of them would contact real hosts or GitHub
 */
export function labCommandsOf(page: string): string[] {
  const omitted = omittedCommands[page.startsWith("examples/") ? "examples/*/README.md" : page] ?? {};
  const commands = commandsOf(page)
    .filter((command) => !(command in omitted))
    // The test's folder is the site, and already has Orrery.
    .map((command) => command.replace("init ~/clusters ", "init "));
  const message = `${page} has commands that leave the lab; add --lab, or list them in test/support/omitted-commands.ts`;
  assert.deepEqual(commands.filter(leavesLab), [], message);
  return commands;
}

function leavesLab(command: string): boolean {
  if (/(^|[|&] )(gh|ssh|pve[a-z]+) |--endpoint (?!none)|~/.test(command)) return true;
  return /npx orrery (?!init |start|stages|validate)/.test(command) && !command.includes(" --lab");
}

import { type ParseArgsOptionsConfig, parseArgs } from "node:util";
import { ToolFailure } from "./tool.ts";

export interface FlagSet {
  /** Names of flags with a value, separated by spaces. */
  values: string;
  /** Names of Boolean flags, separated by spaces. */
  switches: string;
  /** Long names by letter. */
  short: Record<string, string>;
}

const otherFlags = "a flag that the lab doesn't simulate needs a real cluster";

export interface Parsed {
  words: string[];
  values: Record<string, string[]>;
  switches: Record<string, boolean>;
}

/**
 * Parses arguments like the flag library of talosctl and kubectl: flags and words in any order.
 * @throws ToolFailure if a flag is unknown
 */
export function parseFlags(args: string[], flags: FlagSet): Parsed {
  const { tokens, positionals, values, switches } = tokenize(args, flags);
  const parsed: Parsed = { words: positionals, values: {}, switches: {} };
  for (const token of tokens) {
    if (token.kind !== "option") continue;
    const { name, rawName, value } = token;
    if (switches.includes(name)) parsed.switches[name] = value === undefined || value === "true";
    else if (!values.includes(name)) {
      throw new ToolFailure(
        `unknown ${rawName.startsWith("--") ? "flag" : "shorthand flag"}: ${rawName}; ${otherFlags}`,
      );
    } else if (value === undefined) throw new ToolFailure(`flag needs an argument: ${rawName}`);
    else parsed.values[name] = [...(parsed.values[name] ?? []), value];
  }
  return parsed;
}

/** Returns the first word, even if a flag is unknown. */
export function verbIn(args: string[], flags: FlagSet): string {
  return tokenize(args, flags).positionals[0] ?? "";
}

function tokenize(args: string[], { short, ...names }: FlagSet) {
  const values: string[] = names.values.match(/\S+/g) ?? [];
  const switches: string[] = names.switches.match(/\S+/g) ?? [];
  const letters = new Map(Object.entries(short).map(([letter, name]) => [name, { short: letter }]));
  const options: ParseArgsOptionsConfig = {};
  for (const name of values) options[name] = { type: "string", ...letters.get(name) };
  for (const name of switches) options[name] = { type: "boolean", ...letters.get(name) };
  const { tokens, positionals } = parseArgs({ args, options, strict: false, tokens: true });
  return { tokens, positionals, values, switches };
}

export function lastOf(parsed: Parsed, name: string): string | undefined {
  return parsed.values[name]?.at(-1);
}

/** Returns all values of a flag that accepts comma-separated lists. */
export function listOf(parsed: Parsed, name: string): string[] {
  return (parsed.values[name] ?? []).flatMap((value) => value.split(",")).filter((value) => value !== "");
}

/**
 * Reads a command line of Pulumi. Pure functions.
 * Source: github.com/pulumi/pulumi, v3.280.0: pkg/cmd/pulumi/pulumi.go, and pkg/cmd/pulumi/operations.
 */
import { parseArgs } from "node:util";

export type Verb = "up" | "preview" | "refresh" | "destroy";

export interface PulumiArguments {
  /** The command, followed by the other words that are not flags. */
  words: string[];
  /** The command without its alias. @default it runs no engine */
  verb?: Verb;
  /** All values of each flag, by its long name. A flag without a value has `true`. */
  flags: Partial<Record<string, string[]>>;
}

const verbs = new Map<string, Verb>([
  ["up", "up"],
  ["update", "up"],
  ["preview", "preview"],
  ["pre", "preview"],
  ["refresh", "refresh"],
  ["destroy", "destroy"],
  ["down", "destroy"],
  ["dn", "destroy"],
]);

type Options = Record<string, { type: "string" | "boolean"; short?: string }>;

const text = { type: "string" } as const;

/** Flags of all commands, whose values must not be read as words. */
const common: Options = {
  stack: { ...text, short: "s" },
  cwd: { ...text, short: "C" },
  verbose: { ...text, short: "v" },
  help: { type: "boolean", short: "h" },
  color: text,
  memprofilerate: text,
  "otel-traces": text,
  profiling: text,
  "secrets-provider": text,
  tracing: text,
  "tracing-header": text,
};

/** Flags of the commands that run the engine. Other commands use the same letters for different flags. */
const ofOperations: Options = {
  ...common,
  target: { ...text, short: "t" },
  exclude: { ...text, short: "x" },
  message: { ...text, short: "m" },
  config: { ...text, short: "c" },
  parallel: { ...text, short: "p" },
  refresh: { type: "boolean", short: "r" },
  client: text,
  "exec-agent": text,
  "exec-kind": text,
  replace: text,
  "save-plan": text,
  "target-replace": text,
};

/** Before the command, any other flag takes the next word as its value, unless it already has one. */
const globalSwitch =
  /^(-[eQh]|--(emoji|fully-qualify-stack-names|disable-integrity-checking|logflow|logtostderr|non-interactive|help))$/;

export function pulumiArguments(args: readonly string[]): PulumiArguments {
  const verb = verbs.get(commandIn(args) ?? "");
  return verb ? { ...parsed(args, ofOperations), verb } : parsed(args, common);
}

/** Source: github.com/spf13/cobra, command.go (`stripFlags`). */
function commandIn([word, ...rest]: readonly string[]): string | undefined {
  if (!word?.startsWith("-")) return word;
  const takesValue = /^(--[^=]+|-.)$/.test(word) && !globalSwitch.test(word);
  return commandIn(rest.slice(takesValue ? 1 : 0));
}

/**
 * Returns whether a command line that was split at spaces might show the wrong verb, because a path or a message before
 * the real verb contains a word such as `up`.
 */
export function hasUnclearVerb(words: readonly string[]): boolean {
  return !verbs.has(words[0] ?? "") && new Set(words.flatMap((word) => verbs.get(word) ?? [])).size > 1;
}

/** Returns the last value of a flag, or else that of its variable. */
export function flagValue({ flags }: PulumiArguments, name: string, env: NodeJS.ProcessEnv): string | undefined {
  return flags[name]?.at(-1) ?? env[optionVariable(name)];
}

export function optionVariable(flag: string): string {
  return `PULUMI_OPTION_${flag.toUpperCase().replaceAll("-", "_")}`;
}

export function isTrue(value = ""): boolean {
  return /^(1|t|true)$/i.test(value);
}

function parsed(args: readonly string[], options: Options): PulumiArguments {
  // Pulumi accepts `-s=luna`, and Node.js does not, so it is rewritten as `--stack=luna`.
  const withLongName = (word: string): string => {
    const name = Object.keys(options).find((each) => word.startsWith(`-${options[each]?.short}=`));
    return name ? `--${name}${word.slice(2)}` : word;
  };
  const { tokens, positionals } = parseArgs({ args: args.map(withLongName), options, strict: false, tokens: true });
  const flags: PulumiArguments["flags"] = Object.create(null);
  for (const token of tokens) {
    // In a group of short flags such as `-ys=luna`, the value still starts with `=`.
    if (token.kind === "option")
      flags[token.name] = [...(flags[token.name] ?? []), token.value?.replace(/^=/, "") ?? "true"];
  }
  return { words: positionals, flags };
}

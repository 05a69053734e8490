/**
 * Completion scripts. They contain all rules, so that the tab key starts no Node.js and runs no code of the project.
 * Each script finds the command and the position of the cursor, and looks up `<command>:<position>` in the same rules.
 */
import type { Command, Option } from "./command.ts";

export const shells = ["bash", "zsh", "fish"] as const;

export type Shell = (typeof shells)[number];

export interface Described {
  name: string;
  command: Command;
}

interface Rule {
  /** The position is `#` with the index of a name, an option that needs its value, or `-` for the beginning of an option. */
  pattern: string;
  /** `@files`, `@stacks` and `@clusters` stand for what the script finds on the disk. */
  words: readonly string[];
}

export function completionScript(shell: Shell, commands: Described[]): string {
  const rules = [
    { pattern: ":#0", words: commands.map(({ name }) => name) },
    { pattern: ":-", words: ["--help", "--version"] },
    { pattern: "*:--folder", words: ["@files"] },
    ...commands.flatMap(rulesOf),
  ];
  const options = commands.flatMap(({ command }) => Object.entries(command.options));
  const withValue = [...new Set(options.filter(([, { type }]) => type === "string").map(([key]) => `--${key}`))];
  return { bash, zsh, fish }[shell](rules, withValue);
}

function rulesOf({ name, command }: Described): Rule[] {
  const options = Object.entries(command.options).filter(([, { hidden }]) => !hidden);
  const names = command.names?.split(" ") ?? [];
  return [
    { pattern: `${name}:-`, words: [...options.map(([key]) => `--${key}`), "--help"] },
    ...options
      .filter(([key]) => key !== "folder")
      .map(([key, option]) => ({ pattern: `${name}:--${key}`, words: valuesOf(option) })),
    ...names.map((word, index) => ({
      pattern: `${name}:${word.includes("...") ? "#*" : `#${index}`}`,
      words: stacksFor(word) ?? (index === names.length - 1 ? command.words : undefined) ?? [],
    })),
  ].filter(({ words }) => words.length > 0);
}

function valuesOf({ choices, value = "" }: Option): readonly string[] {
  return choices ?? (["path", "folder", "file", "snapshot"].includes(value) ? ["@files"] : []);
}

function stacksFor(name: string): string[] | undefined {
  if (name === "[folder]") return ["@files"];
  return name.includes("stack") ? ["@stacks"] : name.includes("cluster") ? ["@clusters"] : undefined;
}

/**
 * Returns the part that bash and zsh share. It reads the array `before` and the word `current`, and sets the array
 * `found`, or `kind` to `@files`.
 */
function search(rules: Rule[], withValue: string[], stackFiles: string): string {
  const cases = rules.map(
    ({ pattern, words }) => `    '${pattern.replace("*", "'*'")}') found=(${words.join(" ")}) ;;`,
  );
  return `  local name= option= folder=. count=0 word kind file
  local -a found
  found=()
  for word in "\${before[@]}"; do
    if [[ $word == "=" ]]; then
      continue
    elif [[ -n $option ]]; then
      [[ $option == --folder ]] && folder=\${word/#\\~/$HOME}
      option=
    else
      case $word in
        ${withValue.join("|")}) option=$word ;;
        -*) ;;
        *) if [[ -n $name ]]; then count=$((count + 1)); else name=$word; fi ;;
      esac
    fi
  done
  [[ -z $option && $current == -* ]] && option=-
  case "$name:\${option:-#$count}" in
${cases.join("\n")}
  esac
  kind=\${found[*]}
  if [[ $kind == @stacks || $kind == @clusters ]]; then
    found=()
    for file in ${stackFiles}; do
      word=\${file##*/Pulumi.}
      word=\${word%.yaml}
      [[ $word == *[^a-zA-Z0-9._-]* || $kind:$word == @clusters:shared ]] || found+=("$word")
    done
  fi`;
}

function bash(rules: Rule[], withValue: string[]): string {
  return `_orrery() {
  local current=\${COMP_WORDS[COMP_CWORD]#=}
  local -a before=("\${COMP_WORDS[@]:1:COMP_CWORD-1}")
${search(rules, withValue, '"$folder"/Pulumi.*.yaml')}
  COMPREPLY=()
  if [[ $kind == @files ]]; then
    # The bash of macOS has no compopt.
    compopt -o filenames 2>/dev/null
    while IFS= read -r file; do COMPREPLY+=("$file"); done < <(compgen -f -- "$current")
  else
    for word in "\${found[@]}"; do [[ $word == "$current"* ]] && COMPREPLY+=("$word"); done
  fi
  return 0
}
complete -F _orrery orrery
`;
}

function zsh(rules: Rule[], withValue: string[]): string {
  return `_orrery() {
  local current=$PREFIX
  local -a before
  before=("\${(@Q)words[2,CURRENT-1]}")
${search(rules, withValue, '"$folder"/Pulumi.*.yaml(N)')}
  if [[ $kind == @files ]]; then _files; else compadd -a found; fi
}
compdef _orrery orrery
`;
}

function fish(rules: Rule[], withValue: string[]): string {
  const cases = rules.map(
    ({ pattern, words }) => `        case '${pattern}'\n            set found ${words.join(" ")}`,
  );
  return `function __orrery_complete
    set -l current (commandline -ct)
    set -l name ''
    set -l option ''
    set -l folder .
    set -l count 0
    set -l found
    for word in (commandline -opc)[2..]
        if test -n "$option"
            test "$option" = --folder; and set folder (string replace -r -- '^~' $HOME $word)
            set option ''
        else if contains -- $word ${withValue.join(" ")}
            set option $word
        else if string match -q -- '-*' $word
            continue
        else if test -n "$name"
            set count (math $count + 1)
        else
            set name $word
        end
    end
    test -z "$option"; and string match -q -- '-*' "$current"; and set option -
    test -z "$option"; and set option "#$count"
    switch "$name:$option"
${cases.join("\n")}
    end
    switch "$found"
        case @files
            __fish_complete_path "$current"
        case @stacks @clusters
            for file in $folder/Pulumi.*.yaml
                set -l stack (string replace -rf -- '.*/Pulumi\\.([\\w.-]+)\\.yaml$' '$1' $file)
                test "$found:$stack" = @clusters:shared; or string join \\n -- $stack
            end
        case '*'
            string join \\n -- $found
    end
end
complete -c orrery -f -a '(__orrery_complete)'
`;
}

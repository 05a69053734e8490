/**
 * Creates the script that runs on a VyOS router. It contains the plan as plain lines, so that a changed plan is a
 * readable difference of the script.
 * Source: vyos/vyos-documentation, `docs/automation/command-scripting.rst` (script-template, group vyattacfg, `vbash
 * -s`); vyos/vyatta-cfg, `functions/` and `src/commit/commit-algorithm.cpp`: `commit` in a script always exits with 0,
 * a failed commit keeps the parts that succeeded, and a commit is refused while another one is in progress.
 * The script reverts its own lines instead of loading a backup, which would contain passwords and undo the changes of
 * other users.
 */
import { targetProgram } from "./router-target.ts";
import type { VyosPlan } from "./router-vyos.ts";

export interface ScriptPlan extends Omit<VyosPlan, "notes"> {
  /** Lines that Orrery has written, and that the plan no longer has. @default none */
  drop?: string[];
  /** Lines of `set` that Orrery has not written yet. @default all */
  new?: string[];
}

/** Returns a command on the router; the script is its standard input. Other groups cannot configure the router. */
export function routerCommand(mode: "apply" | "remove" | "check-apply" | "check-remove"): string {
  return `sg vyattacfg -c 'vbash -s ${mode}'`;
}

export const applyCommand = routerCommand("apply");

export const removeCommand = routerCommand("remove");

/** Shell filter for output that can contain the lines of others, such as the password of a BGP neighbor. */
export const hideSecrets = String.raw`sed -E "s/ (password|secret|key) '.*/ \1 (hidden)/"`;

export function routerScript({ own, need, prefer, set, drop = [], new: added = ["*"] }: ScriptPlan): string {
  const lines = Object.entries({ format: ["2"], own, need, prefer, set, drop, new: added }).flatMap(([verb, list]) =>
    list.map((line) => `${verb} ${line}`),
  );
  return script.replace("@PLAN@", () => lines.join("\n"));
}

/**
 * `target` returns the desired configuration, and `commands` the changes between two states. It only changes lines that
 * differ, and deletes nodes that would be empty. The configuration after a commit determines whether it succeeded.
 * After a failed commit, the same functions restore the previous state. A check only prints the notes of `target`.
 */
const script = String.raw`source /opt/vyatta/etc/functions/script-template

plan() {
  cat <<'PLAN'
@PLAN@
PLAN
}

running() {
  run show configuration commands | sed -n 's/^set //p'
}

target() {
  awk -v mode="$1" -v notes="$work/notes" '${targetProgram}' "$2" "$3"
}

commands() {
  awk -v ours="$3" '
    function split_line(line, words,  at, n) {
      at = index(line, " \047"); n = split(at ? substr(line, 1, at - 1) : line, words, " ")
      if (at) words[++n] = substr(line, at + 1)
      return n
    }
    BEGIN { if (ours) while ((getline line < ours) > 0) touched[line] = 1 }
    NR == FNR { from[++froms] = $0; was[$0] = 1; next }
    {
      to[++tos] = $0; is[$0] = 1; n = split_line($0, word); all = ""
      for (i = 1; i <= n; i++) { all = all (i > 1 ? " " : "") word[i]; stays[all] = 1 }
    }
    END {
      for (i = 1; i <= froms; i++) if (!(from[i] in is) && (!ours || from[i] in touched)) {
        n = split_line(from[i], word); all = word[1]
        for (j = 2; j <= n && all in stays; j++) all = all " " word[j]
        if (!(all in gone)) print "delete " all
        gone[all] = 1
      }
      for (i = 1; i <= tos; i++) if (!(to[i] in was) && (!ours || to[i] in touched)) print "set " to[i]
    }' "$1" "$2"
}

change() {
  while read -r command <&3; do eval "$command" </dev/null; done 3<"$1" >"$work/said" 2>&1
  if ! grep -q failed "$work/said"; then
    for attempt in 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15; do
      commit >"$work/said" 2>&1
      grep -q "temporarily locked" "$work/said" || break
      sleep 4
    done
  fi
  cat "$work/said"
}

main() {
  work=$(mktemp -d) || builtin exit 1
  trap 'rm -rf "$work"' EXIT
  plan >"$work/plan"
  running >"$work/before"
  if ! [ -s "$work/before" ]; then
    echo "the router does not show its configuration; may this user configure it?" >&2
    builtin exit 1
  fi
  : >"$work/notes"
  target "${"$"}{1#check-}" "$work/plan" "$work/before" >"$work/target"
  code=$?
  ${hideSecrets} <"$work/notes"
  case "$1" in check-*) builtin exit "$code" ;; esac
  if [ "$code" != 0 ]; then
    echo "nothing was changed" >&2
    builtin exit 1
  fi
  commands "$work/before" "$work/target" "" >"$work/commands"
  sort "$work/before" "$work/target" | uniq -u >"$work/ours"
  configure
  if [ -s "$work/commands" ]; then
    cat "$work/commands"
    change "$work/commands"
    running >"$work/after"
    if commands "$work/after" "$work/target" "$work/ours" | grep -q .; then
      discard >/dev/null 2>&1
      commands "$work/after" "$work/before" "$work/ours" >"$work/back"
      if [ -s "$work/back" ]; then change "$work/back"; fi
      running >"$work/after"
      commands "$work/after" "$work/before" "$work/ours" >"$work/back"
      exit
      if [ -s "$work/back" ]; then
        echo "the router refused the configuration and could not be put back; this would do it:" >&2
        cat "$work/back" >&2
      else
        echo "the router refused the configuration and is as it was" >&2
      fi
      builtin exit 1
    fi
  fi
  save
  exit
}

main "$1" </dev/null
`;

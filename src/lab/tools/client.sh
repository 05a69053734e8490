# shellcheck shell=bash disable=SC2154
# Client for the lab's command-line tools, sourced by the scripts in `bin`, which set `self` to their own path. Sends
# the command to the running lab, which reads the files on this machine. Written in bash, because starting Node.js for
# each command would take too long.

tool=${self##*/}
tools=${BASH_SOURCE[0]%/*}

# If no lab is running, Node.js opens the folder of the last one.
without_lab() {
  exec node "$tools/client.js" "$tool" "$@"
}

# The lab has stopped, or the address is wrong.
no_answer() {
  printf '%s: the lab at %s does not answer: %s\n' "$tool" "${ORRERY_LAB%/*}" "$1" >&2
  exit 125
}

[[ ${ORRERY_LAB-} =~ ^([^/:]+):([0-9]+)/(.+)$ ]] || without_lab "$@"
host=${BASH_REMATCH[1]} port=${BASH_REMATCH[2]} key=${BASH_REMATCH[3]}
# Does not open the folder instead, because that would lock it: this command can still run while the next run opens the
# lab.
{ exec 3<>"/dev/tcp/$host/$port"; } 2>/dev/null || no_answer "the connection was refused"

printf '%s\0' $(($# + 7)) "$key" "$tool" "$PWD" "${HOME-}" "${KUBECONFIG-}" "${TALOSCONFIG-}" "${ORRERY_TALOS_VERSION-}" "$@" >&3

IFS=' ' read -r code errors output program <&3 || no_answer "the connection ended"
[[ $code != exec ]] || exec "$program" "$@" 3>&-
# The head of macOS reads more than it prints, which would lose the output.
((errors == 0)) || dd bs=1 count="$errors" <&3 >&2 2>/dev/null
# Without a further process if possible: tests run thousands of commands.
((output == 0 || code != 0)) || exec head -c "$output" <&3
((output == 0)) || head -c "$output" <&3
exit "$code"

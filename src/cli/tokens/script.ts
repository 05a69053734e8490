/**
 * The script that creates the pools, roles, users and tokens of a site in Proxmox VE.
 * Source: github.com/proxmox/pve-access-control, 9.1.1: src/PVE/CLI/pveum.pm, src/PVE/API2/{ACL,Role,User}.pm (`add` fails
 * with "already exists"), src/PVE/AccessControl.pm (`roles`: an entry replaces the roles that its user inherits),
 * src/PVE/RPCEnvironment.pm (`permissions`: a token with `privsep` has what both it and its user are granted).
 */

import { hostGroups } from "../../config/host-groups.ts";
import { shellWord } from "../../model/shell-word.ts";
import { usualTokenVariable } from "../../proxmox/credentials.ts";
import { placeholderCommand } from "../../proxmox/pod-volumes.ts";
import { type Planned, plannedVms } from "../doctor/findings.ts";
import { poolsOf } from "../doctor/hosts.ts";
import type { Need } from "../doctor/missing-privileges.ts";
import { tokensOf } from "../doctor/pod-tokens.ts";
import { creationNeeds, ownNeeds } from "../doctor/privileges.ts";
import { isPropagated, rolePrivileges } from "../doctor/roles.ts";
import type { PodToken } from "../doctor/token-needs.ts";
import { needsPlaceholder } from "../doctor/vm-ids.ts";
import { narrowingLines } from "./narrow.ts";

const header = `#!/bin/sh
# Run this as root on one host of Proxmox VE. It prints the secret of each new token once.
set -eu

# Runs a command that creates an object, and accepts that the object exists.
create() {
  if output=$("$@" 2>&1); then
    [ -z "$output" ] || printf '%s\\n' "$output"
  else
    case $output in
      *"already exists"*) ;;
      # No guest can get the VM ID, so it needs no reservation.
      *"of the next-id range"* | *"was used before"*) ;;
      *"token policy requires privilege separation"*) create pveum user token add "$5" "$6" --privsep 1 ;;
      *"token policy requires an expiration date"*)
        printf '%s\\n' "the token policy requires an expiration date; run 'pveum user token add $5 $6 --privsep 1 --expire <Unix time>', then this script again" >&2
        exit 1 ;;
      *) printf '%s\\n' "$output" >&2; exit 1 ;;
    esac
  fi
}

# has <user or token> <path> <pattern for the flag "propagate"> <privileges...>
# An unnecessary entry would replace the roles that the user inherits on the path.
has() {
  granted=$(pveum user permissions "$1" --path "$2" --output-format json) || exit 1
  flag=$3
  shift 3
  for privilege; do
    printf '%s\\n' "$granted" | grep -Eq "\\"$privilege\\" *: *\\"?$flag" || return 1
  done
}`;

const warnAboutExcess = `# warn_about_excess <token> <remedy> <privileges that it needs...>
# An existing token is not restricted, because other programs can use it.
warn_about_excess() {
  granted=$(pveum user permissions "$1" --output-format json) || exit 1
  token=$1 remedy=$2
  shift 2
  for privilege in $(printf '%s\\n' "$granted" | grep -Eo '"[A-Z][A-Za-z.]+"' | tr -d '"'); do
    case " $* " in
      *" $privilege "*) ;;
      *) printf '%s\\n' "warning: pods can read the token $token, which has privileges that they do not need, such as $privilege; $remedy" >&2; return ;;
    esac
  done
}`;

/** The Proxmox VE version to assume, because the real one is unknown and newer versions check more privileges. */
export const newest = [Number.POSITIVE_INFINITY];

/** @param account Orrery's own token: `user@realm!name` */
export function tokenScript(planned: Planned, account: string): string {
  const { diskStorage, hosts } = planned.files.shared.proxmox;
  const storages = unique([diskStorage, ...Object.values(hosts).flatMap((host) => host.diskStorage ?? [])]);
  // An import reads VMs before a stack file has them.
  const toImport = plannedVms(planned).length > 0 ? [] : creationNeeds(planned, newest, "/vms", storages);
  const ofPods = podTokens(planned);
  const own = { account, needs: [...ownNeeds(planned, newest), ...toImport] };
  const tokens = [own, ...ofPods];
  return textOf([
    [header],
    ofPods.length > 0 ? [warnAboutExcess] : [],
    groupNotes(planned),
    needsPlaceholder(planned) ? [`create ${placeholderCommand}`] : [],
    ...creationLines(planned, tokens, account),
    ["# A token with privilege separation needs its own entries.", ...grants(account, needsOf([own]), "--tokens")],
    ...[...Map.groupBy(ofPods, (token) => token.account)].map(([token, uses]) =>
      podTokenLines(token, needsOf(uses), token === account),
    ),
  ]);
}

/**
 * Returns a script that removes the privileges that pods don't need from their token.
 * @param token must be one of {@link podTokens}
 */
export function narrowingScript(planned: Planned, token: string): string {
  const uses = podTokens(planned).filter(({ account }) => account === token);
  return textOf([
    [header],
    ...creationLines(planned, uses),
    // The VMs that the checks name can then move to their pools without an outage.
    grants(token, needsOf(uses), "--tokens"),
    ...narrowingLines(token, uses, entriesOf(needsOf(uses))),
  ]);
}

export function podTokens({ plans }: Planned): PodToken[] {
  return Object.values(plans).flatMap(tokensOf);
}

type Token = Pick<PodToken, "account" | "needs">;

function needsOf(tokens: Token[]): Need[] {
  return tokens.flatMap(({ needs }) => needs).filter(({ privileges }) => privileges.length > 0);
}

function textOf(parts: string[][]): string {
  return `${parts.flatMap((lines) => (lines.length > 0 ? lines.join("\n") : [])).join("\n\n")}\n`;
}

/** Creates the pools, roles, users and tokens. @param account Orrery's own token, if it is one of them */
function creationLines(planned: Planned, tokens: Token[], account?: string): string[][] {
  const users = Map.groupBy(tokens, (token) => token.account.replace(/!.*/, ""));
  const roles = rolesOf(needsOf(tokens));
  return [
    unique(poolsOf(planned).flatMap(withParents)).map((pool) => `create pveum pool add ${shellWord(pool)}`),
    Object.entries(rolePrivileges)
      .filter(([role]) => roles.includes(role))
      .flatMap(([role, privileges]) => [
        `create pveum role add ${role}`,
        `pveum role modify ${role} --append 1 --privs "${privileges.join(" ")}"`,
      ]),
    ...[...users].map(([user, own]) => [`create pveum user add ${shellWord(user)}`, ...grants(user, needsOf(own))]),
    // Late, so that the secrets are not lost among errors. A token for pods never inherits the privileges of its user.
    unique(tokens.map((token) => token.account)).map(
      (token) => `create pveum user token add ${tokenWords(token)} --privsep ${token === account ? 0 : 1}`,
    ),
  ];
}

function groupNotes({ files }: Planned): string[] {
  const groups = hostGroups(files.shared.proxmox);
  if (groups.length < 2) return [];
  return [
    "# Each endpoint has its own tokens. Run this on each of these hosts, and put Orrery's token into its variable:",
    ...groups.map((group) => `#   ${group.hosts[0]}: ${usualTokenVariable(group)}`),
  ];
}

function tokenWords(token: string): string {
  return token.split("!").map(shellWord).join(" ");
}

/** @param isShared whether it is also Orrery's own token */
function podTokenLines(token: string, needs: Need[], isShared: boolean): string[] {
  const separate = "name a new token in the stack file";
  const restrict = `if nothing else uses it, run "pveum user token modify ${tokenWords(token)} --privsep 1"`;
  const hint = `${isShared ? separate : `${separate} or, ${restrict}`}; then run the script again`;
  const privileges = unique(entriesOf(needs).flatMap((entry) => entry.privileges));
  return [
    ...(isShared ? [] : grants(token, needs, "--tokens")),
    `warn_about_excess ${shellWord(token)} ${shellWord(hint)} ${privileges.join(" ")}`,
  ];
}

function grants(user: string, needs: Need[], flag: "--users" | "--tokens" = "--users"): string[] {
  return entriesOf(needs).flatMap(({ path, roles, privileges, propagates }) => {
    const [who, where] = [user, path].map(shellWord);
    return [
      `has ${who} ${where} ${propagates ? "1" : "."} ${privileges.join(" ")} ||`,
      `  pveum acl modify ${where} ${flag} ${who} --roles ${roles.join(",")}${propagates ? "" : " --propagate 0"}`,
    ];
  });
}

/** An entry of the access control list, with the privileges for which it exists. */
export interface Entry {
  path: string;
  roles: string[];
  privileges: string[];
  propagates: boolean;
}

/** Returns an entry for each path, parents first. It repeats the roles of the parents, which it would otherwise hide. */
export function entriesOf(needs: Need[]): Entry[] {
  const grant = (path: string, some: Need[], propagates: boolean): Entry[] => {
    const privileges = unique(some.flatMap((need) => rolePrivileges[need.grant[1]] ?? need.privileges));
    return some.length === 0 ? [] : [{ path, roles: rolesOf(some), privileges, propagates }];
  };
  return unique(needs.map((need) => need.grant[0]))
    .sort()
    .flatMap((path) => {
      const sources = ["/", ...withParents(path)];
      const propagated = needs.filter((need) => isPropagated(need.grant) && sources.includes(need.grant[0]));
      const local = needs.filter((need) => !isPropagated(need.grant) && need.grant[0] === path);
      return [...grant(path, propagated, true), ...grant(path, withoutAuditor(local), false)];
    });
}

/** The other roles on `/` also have `Sys.Audit`. Granting PVEAuditor again would end a propagation that a user has set. */
function withoutAuditor(needs: Need[]): Need[] {
  const others = needs.filter(({ grant: [, role] }) => role !== "PVEAuditor");
  return others.some(({ privileges }) => privileges.includes("Sys.Audit")) ? others : needs;
}

function rolesOf(needs: Need[]): string[] {
  return unique(needs.map(({ grant: [, role] }) => role));
}

/** Returns `a` and `a/b` for `a/b`. */
export function withParents(path: string): string[] {
  return path.split("/").map((_, index, parts) => parts.slice(0, index + 1).join("/"));
}

function unique(texts: string[]): string[] {
  return [...new Set(texts)];
}

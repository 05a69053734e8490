/**
 * The script that creates the pools, roles, users and tokens of a site in Proxmox VE.
 * Source: github.com/proxmox/pve-access-control, 9.1.1: src/PVE/CLI/pveum.pm, src/PVE/API2/{ACL,Role,User}.pm (`add` fails
 * with "already exists"), src/PVE/AccessControl.pm (`roles`: an entry replaces the roles that its user inherits).
 */

import { hostGroups } from "../../config/host-groups.ts";
import { shellWord } from "../../facts/shell-word.ts";
import { usualTokenVariable } from "../../machines/proxmox/credentials.ts";
import { type Planned, plannedVms } from "../doctor/findings.ts";
import { poolsOf } from "../doctor/hosts.ts";
import type { Need } from "../doctor/needs.ts";
import { creationNeeds, ownNeeds } from "../doctor/privileges.ts";
import { documentedRoles, isPropagated } from "../doctor/roles.ts";
import { tokensOf } from "../doctor/tokens.ts";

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
      *) printf '%s\\n' "$output" >&2; exit 1 ;;
    esac
  fi
}

# has <user> <path> <pattern for the flag "propagate"> <privileges...>
# An unnecessary entry would replace the roles that the user inherits on the path.
has() {
  granted=$(pveum user permissions "$1" --path "$2" --output-format json) || exit 1
  flag=$3
  shift 3
  for privilege; do
    printf '%s\\n' "$granted" | grep -Eq "\\"$privilege\\" *: *\\"?$flag" || return 1
  done
}`;

/** The version of the hosts is unknown. Newer versions check more privileges. */
export const newest = [Number.POSITIVE_INFINITY];

/** @param account Orrery's own token: `user@realm!name` */
export function tokenScript(planned: Planned, account: string): string {
  const { diskStorage, hosts } = planned.files.shared.proxmox;
  const storages = unique([diskStorage, ...Object.values(hosts).flatMap((host) => host.diskStorage ?? [])]);
  // An import reads VMs before a stack file has them.
  const toImport = plannedVms(planned).length > 0 ? [] : creationNeeds(planned, newest, "/vms", storages);
  const tokens = [
    { account, needs: [...ownNeeds(planned, newest), ...toImport] },
    ...Object.values(planned.plans).flatMap(tokensOf),
  ];
  const users = Map.groupBy(tokens, (token) => token.account.replace(/!.*/, ""));
  const needsOf = (some: typeof tokens) =>
    some.flatMap(({ needs }) => needs).filter(({ privileges }) => privileges.length > 0);
  const roles = rolesOf(needsOf(tokens));
  const parts = [
    [header],
    groupNotes(planned),
    unique(poolsOf(planned).flatMap(withParents)).map((pool) => `create pveum pool add ${shellWord(pool)}`),
    Object.entries(documentedRoles)
      .filter(([role]) => roles.includes(role))
      .flatMap(([role, privileges]) => [
        `create pveum role add ${role}`,
        `pveum role modify ${role} --append 1 --privs "${privileges.join(" ")}"`,
      ]),
    ...[...users].map(([user, own]) => [`create pveum user add ${shellWord(user)}`, ...grants(user, needsOf(own))]),
    // Last, so that the secrets are not lost among errors.
    unique(tokens.map((token) => token.account)).map(
      (token) => `create pveum user token add ${token.split("!").map(shellWord).join(" ")} --privsep 0`,
    ),
  ];
  return `${parts.flatMap((lines) => (lines.length > 0 ? lines.join("\n") : [])).join("\n\n")}\n`;
}

function groupNotes({ files }: Planned): string[] {
  const groups = hostGroups(files.shared.proxmox);
  if (groups.length < 2) return [];
  return [
    "# Each endpoint has its own tokens. Run this on each of these hosts, and put Orrery's token into its variable:",
    ...groups.map((group) => `#   ${group.hosts[0]}: ${usualTokenVariable(group)}`),
  ];
}

function grants(user: string, needs: Need[]): string[] {
  return entriesOf(needs).flatMap(({ path, roles, privileges, propagates }) => {
    const [who, where] = [user, path].map(shellWord);
    return [
      `has ${who} ${where} ${propagates ? "1" : "."} ${privileges.join(" ")} ||`,
      `  pveum acl modify ${where} --users ${who} --roles ${roles.join(",")}${propagates ? "" : " --propagate 0"}`,
    ];
  });
}

/** An entry of the access control list, with the privileges for which it exists. */
interface Entry {
  path: string;
  roles: string[];
  privileges: string[];
  propagates: boolean;
}

/** Returns an entry for each path, parents first. It repeats the roles of the parents, which it would otherwise hide. */
export function entriesOf(needs: Need[]): Entry[] {
  const grant = (path: string, some: Need[], propagates: boolean): Entry[] => {
    const privileges = unique(some.flatMap((need) => documentedRoles[need.grant[1]] ?? need.privileges));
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

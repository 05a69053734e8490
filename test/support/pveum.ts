/**
 * Runs the script of `orrery tokens` with a stand-in for `pveum`.
 * Source: github.com/proxmox/pve-access-control, 9.1.1: src/PVE/API2/{Role,User}.pm, src/PVE/AccessControl.pm (`roles`).
 */
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

const standIn = `pveum() {
  case "$*" in
    "user permissions "*) echo "$PERMISSIONS"; return ;;
    "acl list "*) echo "$ACL"; return ;;
    "$FAILS"*) echo "no quorum" >&2; return 255 ;;
    "user token add "*) if grep -q "^pveum user token add $4 $5 " log; then echo "Token already exists." >&2; return 255; fi
      case "$POLICY $7" in
        "expiry "*) echo "generating token failed: the datacenter token policy requires an expiration date" >&2; return 255 ;;
        "separation 0") echo "generating token failed: the datacenter token policy requires privilege separation" >&2; return 255 ;;
      esac ;;
    *" add "*) if grep -qxF "pveum $*" log; then echo "create failed: '$3' already exists" >&2; return 255; fi ;;
  esac
  printf '%s\\n' "pveum $*" >>log
  [ "$2" != token ] || printf '%s\\n' "secret of $4!$5"
}
qm() {
  if [ "$POLICY" = ids ]; then echo "unable to create VM $2 - guest ID $2 was used before" >&2; return 255; fi
  if grep -q "^qm $1 $2 " log; then echo "unable to create VM $2 - VM $2 already exists on node 'pve01'" >&2; return 255; fi
  printf '%s\\n' "qm $*" >>log
}
pvesh() { echo "$GUESTS"; }
`;

interface Site {
  /** Commands that have run before. */
  earlier?: string;
  /** Privileges that each user has on each path, with their flag `propagate`. */
  permissions?: Record<string, number>;
  /** Start of a command that fails. */
  fails?: string;
  /** Restriction in the datacenter options of Proxmox VE 9.3. */
  policy?: "expiry" | "separation" | "ids";
  /** Entries of the access control list, with sorted keys. */
  acl?: object[];
  /** Entries of `/cluster/resources`. */
  guests?: object[];
}

/** Returns the result of the script, and the commands that have succeeded. */
export function runTokenScript(script: string, site: Site = {}) {
  const { earlier = "", permissions = {}, fails = "none", acl = [], guests = [] } = site;
  const cwd = mkdtempSync(join(tmpdir(), "pveum-"));
  try {
    writeFileSync(join(cwd, "log"), earlier);
    const [PERMISSIONS, ACL, GUESTS] = [{ "/": permissions }, acl, guests].map((reply) => JSON.stringify(reply));
    const env = { PATH: process.env.PATH, PERMISSIONS, ACL, GUESTS, FAILS: fails, POLICY: site.policy ?? "" };
    const { status, stdout, stderr } = spawnSync("sh", { cwd, env, input: standIn + script, encoding: "utf8" });
    return { status, stdout, stderr, commands: readFileSync(join(cwd, "log"), "utf8").slice(earlier.length) };
  } finally {
    rmSync(cwd, { recursive: true });
  }
}

export function rolesIn(commands: string): Map<string, string[]> {
  return new Map([
    ...[...commands.matchAll(/role modify (\w+) .*--privs (.*)/g)].map(
      ([, role, all]) => [role, all.split(" ")] as const,
    ),
    ["PVEAuditor", ["Sys.Audit", "VM.Audit"]],
    ["PVESDNAdmin", ["SDN.Allocate", "SDN.Audit", "SDN.Use"]],
    ["PVETemplateUser", ["VM.Audit", "VM.Clone"]],
    ["PVEMappingUser", ["Mapping.Audit", "Mapping.Use"]],
  ]);
}

/** Returns what the commands grant to a user or a token on a path. Deeper entries replace those above them. */
export function granted(commands: string, account: string, path: string): Record<string, number> {
  const [user, token] = account.split("!");
  const ofUser = grantedTo(commands, user, path);
  const isRoot = user === "root@pam";
  if (!commands.includes(`token add ${user} ${token} --privsep 1`)) {
    return isRoot ? { ...ofUser, "Permissions.Modify": 1 } : ofUser;
  }
  const own = Object.entries(grantedTo(commands, account, path));
  return Object.fromEntries(own.filter(([privilege]) => isRoot || privilege in ofUser));
}

function grantedTo(commands: string, user: string, path: string): Record<string, number> {
  const roles = rolesIn(commands);
  const entries = [...commands.matchAll(/acl modify (\S+) --(?:users|tokens) (\S+) --roles (\S+)( --propagate 0)?/g)]
    .filter(
      ([, at, name, , only]) => name === user && (at === path || (!only && path.startsWith(at.replace(/\/?$/, "/")))),
    )
    .sort((a, b) => b[1].length - a[1].length);
  const names = entries.filter(([, at]) => at === entries[0][1]).flatMap(([, , , all]) => all.split(","));
  return Object.fromEntries(names.flatMap((role) => roles.get(role) ?? []).map((name) => [name, 1]));
}

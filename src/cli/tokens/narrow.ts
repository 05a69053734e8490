/**
 * Generates the script lines that restrict an existing API token that pods use. The token keeps the privileges that the
 * pods need at every step.
 * Source: github.com/proxmox/pve-access-control, 9.1.1: src/PVE/API2/ACL.pm, src/PVE/API2/User.pm (`update_token_info`
 * keeps the secret); github.com/proxmox/pve-manager, 9.2.11: PVE/API2/Cluster.pm (`resources`).
 */
import { shellWord } from "../../model/shell-word.ts";
import type { Members, PodToken } from "../doctor/token-needs.ts";

const functions = String.raw`guests=$(pvesh get /cluster/resources --type vm --output-format json)

# find_guests <pattern for the ID> <0, or 1 for templates> <tags...>
find_guests() {
  found=$(printf '%s\n' "$guests" | tr '}' '\n' | grep -E "\"vmid\":($1)(,|\$)" | grep -F "\"template\":$2") || true
  shift 2
  for tag; do found=$(printf '%s\n' "$found" | grep -E "\"tags\":\"([^\"]*;)?$tag[;\"]") || true; done
}

ids() { sed -n 's/.*"vmid":\([0-9]*\).*/\1/p'; }

refuse() { printf '%s\n' "error: the token is not narrowed, because $1" >&2; exit 1; }

# require_pool <pool> <further advice>, for the guests that were found
require_pool() {
  outside=$(printf '%s\n' "$found" | grep -vF "\"pool\":\"$1\"" | ids | paste -sd, -)
  [ -z "$outside" ] ||
    refuse "it would lose the VMs $outside; run \"pveum pool modify $1 --vms $outside --allow-move 1\"$2, then run the script again"
}

# require_storages <storages...>, for the volumes of proxmox-csi at the guests that were found
require_storages() {
  for id in $(printf '%s\n' "$found" | ids); do
    for storage in $(sed -n 's/^scsi[0-9]*: \([^:]*\):.*vm-9999-.*/\1/p' /etc/pve/nodes/*/qemu-server/"$id".conf); do
      case " $* " in
        *" $storage "*) ;;
        *) refuse "it would lose a volume of VM $id on $storage; add a storage class for it to the stack file, and run the new script" ;;
      esac
    done
  done
}

# keep_only <token> <path=role...>
keep_only() {
  entries=$(pveum acl list --output-format json)
  token=$1
  shift
  for entry in $(printf '%s\n' "$entries" | tr '}' '\n' | grep -F "\"ugid\":\"$token\"" | sed 's/.*"path":"\([^"]*\)".*"roleid":"\([^"]*\)".*/\1=\2/'); do
    case " $* " in
      *" $entry "*) ;;
      *) pveum acl delete "${"$"}{entry%=*}" --tokens "$token" --roles "${"$"}{entry##*=}"; printf '%s\n' "removed from $token: $entry" ;;
    esac
  done
}`;

/**
 * @param uses of the token, in all stacks
 * @param entries that the token needs
 */
export function narrowingLines(token: string, uses: PodToken[], entries: { path: string; roles: string[] }[]) {
  const storages = entries.flatMap(({ path, roles }) => (roles.includes("CSI") ? path.replace("/storage/", "") : []));
  const checks = uses.flatMap(({ key, reached }) =>
    reached.flatMap((members) => [
      findLine(members),
      ...poolLine(members),
      ...(key === "downstreamProxmoxToken" ? [] : [`require_storages ${storages.map(shellWord).join(" ")}`]),
    ]),
  );
  const who = shellWord(token);
  const kept = entries.flatMap(({ path, roles }) => roles.map((role) => shellWord(`${path}=${role}`)));
  return [
    [functions],
    checks,
    [
      ...entries.map(({ path, roles }) => `pveum acl modify ${shellWord(path)} --tokens ${who} --roles ${roles}`),
      `pveum user token modify ${token.split("!").map(shellWord).join(" ")} --privsep 1 >/dev/null`,
      `keep_only ${who} ${kept.join(" ")}`,
    ],
  ];
}

function findLine({ kind, ids, tags }: Members): string {
  return ["find_guests", ...[ids, kind === "templates" ? "1" : "0", ...tags].map(shellWord)].join(" ");
}

function poolLine({ setting, pool }: Members): string[] {
  // Without this setting, Cluster API can create the next machine outside the pool again.
  const hint = setting ? `, set ${setting} to ${pool} and deploy that` : "";
  return pool === undefined ? [] : [`require_pool ${shellWord(pool)} ${shellWord(hint)}`];
}

/**
 * Creates Orrery's own token through the API, with the same pool, roles and entries as the script.
 * Source: github.com/proxmox/pve-access-control, 9.1.1: src/PVE/API2/{ACL,Role,User}.pm; src/PVE/AccessControl.pm
 * (`assert_token_policy`, since Proxmox VE 9.3).
 */
import type { ProxmoxApi } from "../../proxmox/api.ts";
import { proxmoxFailedWith } from "../../proxmox/errors.ts";
import type { Need, Permissions } from "../doctor/missing-privileges.ts";
import { rolePrivileges } from "../doctor/roles.ts";
import { type Entry, entriesOf, withParents } from "./script.ts";

export const ownUser = "orrery@pve";

export async function canCreateToken(permissions: Permissions): Promise<boolean> {
  const privileges = ["Permissions.Modify", "Pool.Allocate", "Realm.AllocateUser", "Sys.Modify", "User.Modify"];
  return (await permissions.missing(privileges, "/")).length === 0;
}

/**
 * Returns the new token with its secret. Existing objects are kept, because another site can use them.
 * @param names for a token that must share neither its user nor its roles with any site
 */
export async function createToken(
  api: Pick<ProxmoxApi, "call">,
  needs: Need[],
  pool: string | undefined,
  names: { user: string; roleSuffix: string } = { user: ownUser, roleSuffix: "" },
): Promise<string> {
  const { user, roleSuffix } = names;
  const idOf = (role: string) => (role in rolePrivileges ? role + roleSuffix : role);
  const create = (path: string, values: Record<string, string>) =>
    api.call("POST", path, values).catch((error: unknown) => {
      if (!proxmoxFailedWith(error, "existing-object")) throw error;
    });
  for (const poolid of pool ? withParents(pool) : []) await create("/pools", { poolid });
  const entries = entriesOf(needs.filter(({ privileges }) => privileges.length > 0));
  for (const [role, privileges] of Object.entries(rolePrivileges)) {
    if (!entries.some(({ roles }) => roles.includes(role))) continue;
    await create("/access/roles", { roleid: idOf(role) });
    await api.call("PUT", `/access/roles/${idOf(role)}`, { append: "1", privs: privileges.join(",") });
  }
  await create("/access/users", { userid: user });
  const grant = ({ path, roles, propagates }: Entry, who: { users: string } | { tokens: string }) =>
    api.call("PUT", "/access/acl", {
      path,
      ...who,
      roles: roles.map(idOf).join(","),
      propagate: propagates ? "1" : "0",
    });
  for (const entry of entries) {
    const { path, privileges, propagates } = entry;
    const query = new URLSearchParams({ userid: user, path });
    const granted = (await api.call<Record<string, Record<string, number>>>("GET", `/access/permissions?${query}`))[
      path
    ];
    // An unnecessary entry would replace the roles that the user inherits on the path.
    if (privileges.every((privilege) => Number(granted?.[privilege]) >= Number(propagates))) continue;
    await grant(entry, { users: user });
  }
  const tokens = `/access/users/${user}/token`;
  const existing = (await api.call<{ tokenid: string }[]>("GET", tokens)).map(({ tokenid }) => tokenid);
  let name = "pulumi";
  for (let number = 2; existing.includes(name); number += 1) name = `pulumi${number}`;
  const add = (privsep: string) => api.call<{ value: string }>("POST", `${tokens}/${name}`, { privsep });
  const { value } = await add("0").catch(async (error: unknown) => {
    if (!proxmoxFailedWith(error, "token-needs-separation")) throw error;
    const separated = await add("1");
    for (const entry of entries) await grant(entry, { tokens: `${user}!${name}` });
    return separated;
  });
  return `${user}!${name}=${value}`;
}

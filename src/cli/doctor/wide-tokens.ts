/** Finds tokens of pods that permit more than necessary. All findings are warnings, because such tokens work. */
import { orrery } from "../../config/command-name.ts";
import { shellWord } from "../../model/shell-word.ts";
import { type Get, type Planned, warning } from "./findings.ts";
import { tokensOf } from "./pod-tokens.ts";
import { rolePrivileges } from "./roles.ts";

const section = "docs/security.md#narrow-a-token";

/** Privileges that have an effect below a path. A storage in a pool is also listed with its own path. */
const effective: Record<string, RegExp> = {
  storage: /^(Datastore|Permissions)\./,
  vms: /^(VM|Permissions)\./,
  pool: /^(VM|Pool|Permissions)\./,
};

function narrowing(account: string): string {
  return `run the script of \`${orrery(`tokens --narrow ${shellWord(account)}`)}\` on a host`;
}

function isWithin(path: string, parent: string): boolean {
  return `${path}/`.startsWith(`${parent}/`);
}

/**
 * Compares the privileges of a token with the needs of all stacks that use it.
 * @param get sends requests with that token
 * @param isShared whether it is also Orrery's own token
 */
export async function checkExcess(planned: Planned, account: string, get: Get, isShared: boolean) {
  const uses = Object.values(planned.plans)
    .flatMap(tokensOf)
    .filter((token) => token.account === account);
  const needs = uses.flatMap((token) => token.needs);
  const isComplete = Object.keys(planned.files.clusters).every((stack) => stack in planned.plans);
  const granted = await get<Record<string, object>>("/access/permissions");
  const excess = Object.keys(granted)
    // Single VMs are listed as members of a pool. No other stack can need a role on `/` or on all storages.
    .filter((path) => (isComplete ? !path.startsWith("/vms/") : ["/", "/storage"].includes(path)))
    .sort()
    .flatMap((path) => {
      const allowed = needs
        .filter(({ grant: [at] }) => isWithin(path, at) || (at === "/vms" && path.startsWith("/pool/")))
        .flatMap(({ grant: [, role], privileges }) => rolePrivileges[role] ?? privileges);
      const more = Object.keys(granted[path] ?? {}).filter(
        (privilege) => !allowed.includes(privilege) && (effective[path.split("/")[1] ?? ""]?.test(privilege) ?? true),
      );
      return more.length > 0 ? `${abridged(more.sort())} on ${path}` : [];
    });
  if (excess.length === 0) return [];
  const fix = isShared
    ? `it is also Orrery's own token, so name a new one for the pods: ${section}`
    : `if nothing else uses the token, ${narrowing(account)}; the secret stays the same, and the pods keep working`;
  return [warning(`pods can read the token ${account}, which has more privileges than they need: ${excess[0]}`, fix)];
}

function abridged(privileges: string[]): string {
  return privileges.length > 5 ? `${privileges.length} privileges` : privileges.join(", ");
}

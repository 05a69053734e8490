/** Checks the access that pods have to Proxmox VE: the token of the add-on proxmox-csi, and those of features. */

import { cliWithoutStack, needsRealCluster, orrery } from "../../config/command-name.ts";
import { hasStatus } from "../../model/request-error.ts";
import { shellWord } from "../../model/shell-word.ts";
import type { Guest } from "../../program/plan/guards/proxmox/vm-id-conflicts.ts";
import type { ClusterPlan } from "../../program/plan/plan.ts";
import type { TokenAccess } from "./access.ts";
import { type Diagnosis, error, type Planned, warning } from "./findings.ts";
import { Permissions } from "./missing-privileges.ts";
import { tokensOf } from "./pod-tokens.ts";
import { inStep } from "./steps.ts";
import type { PodToken } from "./token-needs.ts";
import { checkExcess } from "./wide-tokens.ts";

/** @param secretOf returns the value of a secret key of the stack; undefined if it is not set */
export async function checkTokens(
  planned: Planned,
  stack: string,
  secretOf: (key: string) => Promise<string | undefined>,
  { login, guests, account: own }: TokenAccess,
): Promise<Diagnosis[]> {
  const plan = planned.plans[stack] as ClusterPlan;
  const findings: Diagnosis[] = [];
  for (const token of tokensOf(plan)) {
    const { key, account, needs, host } = token;
    const secret = await secretOf(key);
    if (!secret) continue;
    const [user, name] = account.split("!").map(shellWord);
    const rejected = (reason: unknown) =>
      hasStatus(reason, 401)
        ? [
            error(
              `Proxmox VE rejects the token ${account} with the secret in orrery:${key}`,
              `run the script of \`${orrery("tokens")}\` on a host; if the token exists and its secret is lost, first run \`${needsRealCluster(`pveum user token remove ${user} ${name}`)}\`; then store the secret: ${cliWithoutStack("pulumi")} config set --secret orrery:${key} --stack ${stack}`,
            ),
          ]
        : Promise.reject(reason);
    const get = login(`${account}=${secret}`, host);
    const permissions = new Permissions(get, account);
    const check = async () => [
      ...(await permissions.check(needs, true)),
      ...(await checkMembers(token, permissions, guests)),
      ...(await checkExcess(planned, account, get, account === own)),
    ];
    findings.push(...(await check().catch(rejected)));
  }
  return findings.map((finding) => inStep("tokens", finding));
}

/** Warns about VMs that the token does not reach, because they are outside of their pool. */
async function checkMembers({ reached }: PodToken, permissions: Permissions, guests: Guest[]): Promise<Diagnosis[]> {
  const findings: Diagnosis[] = [];
  for (const { kind, pool, ids, tags } of reached) {
    const members = guests
      .filter(
        ({ vmId, isTemplate = false }) => isTemplate === (kind === "templates") && RegExp(`^(${ids})$`).test(`${vmId}`),
      )
      .filter((guest) => tags.every((tag) => guest.tags?.includes(tag)))
      .map(({ vmId }) => vmId);
    findings.push(
      ...(await permissions.checkMembers(pool, members, [kind === "templates" ? "VM.Clone" : "VM.Config.Disk"])),
    );
  }
  return findings.map(({ message, fix }) => warning(message, fix));
}

/** Checks the access that pods have to Proxmox VE: the tokens of Cluster API and of the add-on proxmox-csi. */

import { offersOf } from "../../addons/plan/offers.ts";
import { cliWithoutStack, needsRealCluster, orrery } from "../../config/command-name.ts";
import { withAccess } from "../../features/downstream/infrastructure/cluster-api-access.ts";
import { hasStatus } from "../../model/request-error.ts";
import { shellWord } from "../../model/shell-word.ts";
import type { Guest } from "../../program/plan/guards/proxmox/vm-id-conflicts.ts";
import type { ClusterPlan } from "../../program/plan/plan.ts";
import { type Diagnosis, error, type Get, type Planned, warning } from "./findings.ts";
import { Permissions } from "./missing-privileges.ts";
import { type PodToken, placeOf, tokensOf } from "./pod-tokens.ts";
import type { Probes } from "./probes.ts";
import { inStep } from "./steps.ts";
import { checkExcess } from "./wide-tokens.ts";

/** Returns a client for the endpoint of a host, with another token: `user@realm!token=<secret>`. */
type Login = (token: string, host?: string) => Get;

export interface TokenAccess {
  login: Login;
  guests: Guest[];
  /** Orrery's own token, without its secret. @default unknown */
  account?: string;
}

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
    const { key, account, needs } = token;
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
    const host = key === "proxmoxCsiToken" ? plan.facts.nodes.find(({ vm }) => vm)?.vm?.host : placeOf(plan).hosts[0];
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

/** Pods only trust public authorities, and the one in the stack file. */
export async function checkCertificates({ config, shared }: ClusterPlan, probe: Probes["certificate"]) {
  const servers = {
    "addons.proxmox-csi.settings": offersOf(config)["proxmox-csi"],
    "downstream.proxmox": config.downstream && withAccess(config.downstream, shared).proxmox,
  };
  const findings: Diagnosis[] = [];
  for (const [path, server] of Object.entries(servers)) {
    const problem = server && !server.insecure && (await probe(server.url, server.authority));
    if (!problem) continue;
    const fix = `set ${path}.authority to the content of /etc/pve/pve-root-ca.pem, and use a name from the certificate in ${path}.url`;
    findings.push(warning(`pods cannot verify the certificate of ${path}.url: ${problem}`, fix));
  }
  return findings;
}

/** Checks the access that pods have to Proxmox VE: the tokens of Cluster API and of the add-on proxmox-csi. */

import { cliWithoutStack, orrery } from "../../config/command-name.ts";
import { imageStorageOf } from "../../config/shared.ts";
import { hasStatus } from "../../facts/request-error.ts";
import { shellWord } from "../../facts/shell-word.ts";
import { withAccess } from "../../machines/proxmox/cluster-api-access.ts";
import { machineStorages } from "../../machines/proxmox/cluster-api-hosts.ts";
import { offersOf } from "../../stacks/plan/downstream/management.ts";
import type { ClusterPlan } from "../../stacks/plan/plan.ts";
import { expectedSecrets } from "../../stacks/plan/secrets.ts";
import { type Diagnosis, error, type Get, warning } from "./findings.ts";
import { type Need, Permissions } from "./needs.ts";
import type { Probes } from "./probes.ts";
import { documentedRoles, volumePrivileges } from "./roles.ts";
import { inStep } from "./steps.ts";

/** Returns a client for the endpoint of a host, with another token: `user@realm!token=<secret>`. */
export type Login = (token: string, host?: string) => Get;

/** Returns the tokens that the pods of a cluster use, each with the key of its secret. */
export function tokensOf(plan: ClusterPlan): { key: string; account: string; needs: Need[] }[] {
  const needs: Record<string, Need[]> = {
    proxmoxCsiToken: volumeNeeds(plan, volumeStorages(plan)),
    downstreamProxmoxCsiToken: volumeNeeds(plan, [placeOf(plan).storage]),
    downstreamProxmoxToken: clusterApiNeeds(plan),
  };
  const expected = new Map(expectedSecrets(plan).map(({ configKey, secret }) => [configKey, secret?.tokenId]));
  return [...expected].flatMap(([key, account]) => (account && needs[key] ? { key, account, needs: needs[key] } : []));
}

/** @param secretOf returns the value of a secret key of the stack; undefined if it is not set */
export async function checkTokens(
  plan: ClusterPlan,
  stack: string,
  secretOf: (key: string) => Promise<string | undefined>,
  login: Login,
): Promise<Diagnosis[]> {
  const findings: Diagnosis[] = [];
  for (const { key, account, needs } of tokensOf(plan)) {
    const secret = await secretOf(key);
    if (!secret) continue;
    const [user, name] = account.split("!").map(shellWord);
    const rejected = (reason: unknown) =>
      hasStatus(reason, 401)
        ? [
            error(
              `Proxmox VE rejects the token ${account} with the secret in orrery:${key}`,
              `run the script of \`${orrery("tokens")}\` on a host; if the token exists and its secret is lost, first run \`pveum user token remove ${user} ${name}\`; then store the secret: ${cliWithoutStack("pulumi")} config set --secret orrery:${key} --stack ${stack}`,
            ),
          ]
        : Promise.reject(reason);
    const host = key === "proxmoxCsiToken" ? plan.facts.nodes.find(({ vm }) => vm)?.vm?.host : placeOf(plan).hosts[0];
    const permissions = new Permissions(login(`${account}=${secret}`, host), account);
    findings.push(...(await permissions.check(needs, true).catch(rejected)));
  }
  return findings.map((finding) => inStep("tokens", finding));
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

/** Returns where the machines of downstream clusters are created. */
export function placeOf({ config, shared }: ClusterPlan) {
  const { pool, hosts, storage } = (config.downstream && withAccess(config.downstream, shared).proxmox) ?? {};
  return {
    pool: pool || undefined,
    hosts: hosts ?? Object.keys(shared.proxmox.hosts),
    storage: storage ?? shared.proxmox.diskStorage,
  };
}

/** Returns the storages of the cluster's own add-on proxmox-csi. */
export function volumeStorages({ config }: ClusterPlan): string[] {
  return offersOf(config)["proxmox-csi"]?.storageClasses.map(({ storage }) => storage) ?? [];
}

function volumeNeeds(plan: ClusterPlan, storages: string[]): Need[] {
  const pools = [plan.shared.proxmox.pool, placeOf(plan).pool].flatMap((pool) => (pool ? `/pool/${pool}` : []));
  return storages.map((storage) => ({
    privileges: volumePrivileges,
    paths: ["/vms", ...pools, `/storage/${storage}`],
    purpose: "create volumes",
    grant: ["/", "CSI"],
  }));
}

/** The privileges of docs/privileges.md. */
function clusterApiNeeds(plan: ClusterPlan): Need[] {
  const { pool, hosts } = placeOf(plan);
  const storages = plan.config.downstream ? machineStorages(plan.config.downstream, plan.shared) : [];
  const { proxmox } = plan.shared;
  const { bridge, vlanId } = plan.config.downstream?.network ?? {};
  const images = hosts.map((host) => imageStorageOf(proxmox, host));
  const inPool = (name: string | undefined) => (name ? `/pool/${name}` : "/vms");
  const need = (path: string, role: string, purpose: string, privileges = documentedRoles[role] ?? []): Need => ({
    privileges,
    paths: [path, ...(path.startsWith("/pool/") ? ["/vms"] : [])],
    purpose,
    grant: [path, role],
  });
  return [
    need(inPool(pool), "OrreryMachines", "create machines"),
    need(inPool(proxmox.pool), "PVETemplateUser", "clone templates", ["VM.Audit", "VM.Clone"]),
    { ...need("/nodes", "OrreryScheduler", "choose hosts"), paths: hosts.map((host) => `/nodes/${host}`) },
    ...storages.map((name) => need(`/storage/${name}`, "OrreryDisks", "create disks")),
    ...images.map((name) => need(`/storage/${name}`, "OrreryImages", "store machine configurations")),
    need(`/sdn/zones/localnetwork/${bridge}${vlanId ? `/${vlanId}` : ""}`, "OrreryNetworks", "connect machines", [
      "SDN.Use",
    ]),
  ];
}

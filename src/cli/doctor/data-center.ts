/** Runs the checks that need the API of Proxmox VE. None of them changes anything. */

import { needsRealCluster } from "../../config/command-name.ts";
import { describeSetting } from "../../model/answers.ts";
import { messageOf } from "../../model/message.ts";
import { hasStatus } from "../../model/request-error.ts";
import type { Guest } from "../../program/plan/guards/proxmox/vm-id-conflicts.ts";
import {
  type CheckResult,
  type Diagnosis,
  error,
  type Get,
  type Planned,
  plannedVms,
  resultOf,
  skipped,
} from "./findings.ts";
import { checkBridges, checkHosts, checkPools, checkStorages, type Host } from "./hosts.ts";
import { checkPrivileges } from "./privileges.ts";
import { inStep, type Step } from "./steps.ts";
import { checkVmIds, readGuests } from "./vm-ids.ts";

const dataCenterChecks = ["privileges", "hosts", "storages", "bridges", "VM IDs"];

const checkToken = (): string =>
  `check the name and the secret of the token; \`${needsRealCluster("pveum user token list <user>")}\` shows whether it has expired`;
/** Fixes for TLS errors, matched against the error messages of Node.js. */
const hints: [pattern: RegExp, fix: string, step?: Step][] = [
  [
    /altnames|hostname/i,
    `use a name from the host's certificate in the endpoint, or set ${describeSetting("proxmox.insecure", true)} in Pulumi.shared.yaml`,
  ],
  [
    /certificate/,
    `add /etc/pve/pve-root-ca.pem of a host to proxmox-ca.pem in this folder (not on macOS) or to the trusted certificates of this machine, or set ${describeSetting("proxmox.insecure", true)} in Pulumi.shared.yaml`,
    "machine",
  ],
];
const reachEndpoint = "check the endpoint, which usually has the port 8006, and that this machine can reach it";

/** @param account of the credentials: `user@realm`, or `user@realm!token` */
export async function checkDataCenter(
  planned: Planned,
  get: Get,
  account: string,
): Promise<{ results: CheckResult[]; guests?: Guest[] }> {
  let found: [{ version: string }, Host[], Guest[]];
  try {
    // One request first: Proxmox VE delays and counts failed logins.
    const release = await get<{ version: string }>("/version");
    found = [release, ...(await Promise.all([get<Host[]>("/nodes"), readGuests(planned, get)]))];
  } catch (reason) {
    const message = messageOf(reason);
    const [, fix = reachEndpoint, step = "tokens"] = hints.find(([pattern]) => pattern.test(message)) ?? [];
    return { results: withoutApi([inStep(step, error(message, hasStatus(reason, 401) ? checkToken() : fix))]) };
  }
  const [{ version }, hosts, guests] = found;
  const [major = 0, minor = 0] = version.split(".").map(Number);
  const isOld = major < 8 || (major === 8 && minor < 2);
  const configured = planned.files.shared.proxmox.hosts;
  const online = Object.keys(configured).filter(
    (name) => !configured[name]?.offline && hosts.some(({ node, status }) => node === name && status === "online"),
  );
  const vms = plannedVms(planned).filter(({ node }) => !node.isOffline);
  const added = vms.filter(
    ({ vmId, node }) => !guests.some((guest) => guest.vmId === vmId && guest.name === node.name),
  );
  const checks: (() => Promise<Diagnosis[]>)[] = [
    () => checkPrivileges(planned, get, account, [major, minor], guests),
    async () => [...checkHosts(planned, hosts, added), ...(await checkPools(planned, get))],
    () => checkStorages(planned, get, online, added),
    () => checkBridges(planned, get, online, vms, added),
    () => checkVmIds(planned, get, guests),
  ];
  const failed = (reason: unknown) => [error(messageOf(reason), "check `systemctl status pveproxy` on the hosts")];
  const findings = await Promise.all(checks.map((check) => check().catch(failed)));
  const results = [
    resultOf("API", isOld ? [error(`Proxmox VE ${version} is too old`, "upgrade the hosts to 8.2 or newer")] : []),
    ...dataCenterChecks.map((name, index) => resultOf(name, findings[index] ?? [])),
  ];
  return { results, guests };
}

/** Returns the results for an API that cannot be used. */
export function withoutApi(findings: Diagnosis[]): CheckResult[] {
  return [resultOf("API", findings), ...dataCenterChecks.map((name) => skipped(name, "needs the API"))];
}

/** Checks what a management cluster and its downstream clusters need in addition to other clusters: docs/platform.md. */

import { offersOf } from "../../addons/plan/offers.ts";
import { orrery } from "../../config/command-name.ts";
import { leavesOf } from "../../config/leaf-values.ts";
import { pathOf } from "../../config/problems.ts";
import { appsOf } from "../../features/downstream/plan/implied-addons.ts";
import { isInZone } from "../../model/dns-zones.ts";
import { messageOf } from "../../model/message.ts";
import { serviceNamesOf } from "../../program/plan/dns/local-names.ts";
import type { Guest } from "../../program/plan/guards/proxmox/vm-id-conflicts.ts";
import type { ClusterPlan } from "../../program/plan/plan.ts";
import { type Diagnosis, error, type Get, warning } from "./findings.ts";
import { checkPowerdns } from "./names.ts";
import type { Probes } from "./probes.ts";
import { inStep } from "./steps.ts";

export function isDeployed({ facts }: ClusterPlan, guests: readonly Guest[]): boolean {
  return facts.nodes.some(({ name, vm }) => guests.some((guest) => guest.vmId === vm?.vmId && guest.name === name));
}

/** Let's Encrypt has no accounts and no certificates for the domains of examples. */
export function checkDomain({ config }: ClusterPlan): Diagnosis[] {
  const { email = "", server = "" } = offersOf(config)["cert-manager"]?.acme ?? {};
  const names = [config.domain ?? "", email.split("@")[1] ?? ""];
  const zone = ["example.net", "example.com", "example.org"].find((each) => names.some((name) => isInZone(name, each)));
  if (!zone || !server.includes("letsencrypt.org")) return [];
  return [error(`Let's Encrypt refuses the domain ${zone}`, "replace it with your own domain in the stack files")];
}

/** Source: github.com/proxmox/pve-manager: PVE/API2/APT.pm (`versions` lists an optional package only if it is installed). */
export async function checkFrr({ facts }: ClusterPlan, get: Get): Promise<Diagnosis[]> {
  const lacks = (host: string) =>
    get<{ Package: string; CurrentState: string }[]>(`/nodes/${host}/apt/versions`).then(
      (packages) => !packages.some((each) => each.Package === "frr-pythontools" && each.CurrentState === "Installed"),
      // The checks of hosts and privileges report the reason.
      () => false,
    );
  const ofHost = async (host: string) =>
    (await lacks(host))
      ? [error(`FRR, which EVPN needs, is not installed on ${host}`, "apt install frr frr-pythontools")]
      : [];
  const findings = await Promise.all(facts.addresses.sdn ? facts.hosts.map(ofHost) : []);
  return findings.flat().map((finding) => inStep("hosts", finding));
}

/** A router that `up` configures needs no preparation. */
export async function checkGateway({ config, facts }: ClusterPlan, probe: Probes["port"]): Promise<Diagnosis[]> {
  const { gateway, router, announcements } = config.downstream?.network ?? {};
  if (!gateway || router || announcements !== "bgp" || (await probe(gateway, 179)) === "open") return [];
  const message = `the gateway ${gateway} of the downstream clusters does not accept BGP connections`;
  const fix = `paste the output of \`${orrery(`network ${facts.name} downstream`)}\` into the router, unless its firewall only blocks this machine`;
  return [inStep("router", warning(message, fix))];
}

export async function checkRepository({ config }: ClusterPlan, files: Probes["files"]): Promise<Diagnosis[]> {
  const { downstream } = config;
  const { repository } = offersOf(config).argocd ?? {};
  const folders = Object.entries(downstream?.clusters ?? {})
    .filter(([, cluster]) => downstream && appsOf(cluster, downstream) !== "none")
    .map(([name]) => `clusters/${name}/apps`);
  if (!repository || folders.length === 0) return [];
  const found = (message: string, fix: string) => [inStep("repository", warning(message, fix))];
  try {
    const paths = await files(repository);
    if (paths.some((path) => folders.some((folder) => path.startsWith(`${folder}/`)))) return [];
    return found(`the repository of Argo CD has no applications in ${folders.join(" or ")}`, "commit and push them");
  } catch (reason) {
    const fix = "create it and push a commit; for a private one, set addons.argocd.settings.repository.username";
    return found(`the repository of Argo CD cannot be read: ${messageOf(reason)}`, fix);
  }
}

/** Checks that this machine reaches a deployed cluster and its nameserver. */
export async function checkDeployed(plan: ClusterPlan, { port, ask }: Probes): Promise<Diagnosis[]> {
  const { name, nodes } = plan.facts;
  const answers = await Promise.all(nodes.map(({ addresses: [address = ""] }) => port(address)));
  if (answers.includes("open")) return checkPowerdns(plan, ask);
  const fix = `give the router and this machine the routes of \`${orrery(`network ${name} routes`)}\``;
  return [inStep("machine", warning(`this machine reaches no node of ${name}`, fix))];
}

/** The client IDs that Zitadel assigns begin with a number. */
export function checkClients({ config }: ClusterPlan): Diagnosis[] {
  const host = serviceNamesOf(offersOf(config), config.domain).zitadel;
  if (!host || config.machine.oidc?.issuerUrl !== `https://${host}`) return [];
  const { machine, addons } = config;
  const leaves = leavesOf({ machine: { oidc: machine.oidc }, addons });
  const ownIssuers = leaves.filter(({ path }) => path.at(-1) === "issuer").map(({ path }) => pathOf(path.slice(0, -1)));
  return leaves
    .filter(
      ({ path, leaf }) =>
        path.at(-1) === "clientId" && /^(oidc|login)$/.test(String(path.at(-2))) && !/^\d/.test(String(leaf)),
    )
    .filter(({ path }) => !ownIssuers.includes(pathOf(path.slice(0, -1))))
    .map(({ path }) =>
      inStep(
        "login",
        warning(
          `${pathOf(path)} is not a client ID of Zitadel`,
          `create the client at https://${host}, and set its ID`,
        ),
      ),
    );
}

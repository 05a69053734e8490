/** Checks what a management cluster and its downstream clusters need in addition to other clusters: docs/platform.md. */

import { offersOf } from "../../../../addons/plan/offers.ts";
import type { Check, ClusterChecks } from "../../../../cli/doctor/access.ts";
import { isDeployed } from "../../../../cli/doctor/clusters.ts";
import {
  type CheckResult,
  type Diagnosis,
  error,
  type Get,
  type Planned,
  skipped,
  warning,
} from "../../../../cli/doctor/findings.ts";
import type { Probes } from "../../../../cli/doctor/probes.ts";
import { inStep, titleOf } from "../../../../cli/doctor/steps.ts";
import { cli, orrery } from "../../../../config/command-name.ts";
import { leavesOf } from "../../../../config/leaf-values.ts";
import { pathOf } from "../../../../config/problems.ts";
import { isInZone } from "../../../../model/dns-zones.ts";
import { messageOf } from "../../../../model/message.ts";
import { observe } from "../../../../model/observation.ts";
import { forwardingOf } from "../../../../program/plan/dns/forwarding.ts";
import { serviceNamesOf } from "../../../../program/plan/dns/local-names.ts";
import type { ClusterPlan } from "../../../../program/plan/plan.ts";
import { withAccess } from "../../infrastructure/cluster-api-access.ts";
import { appsOf } from "../../plan/implied-addons.ts";

export async function checkPlatform(
  { plans }: Planned,
  { probes, api, run, tokens }: ClusterChecks,
): Promise<CheckResult[]> {
  const managers = Object.entries(plans).filter(([, { downstream }]) => downstream);
  if (managers.length === 0) return [];
  const online = probes && api;
  const running = managers.filter(([, plan]) => api && isDeployed(plan, api.guests));
  const [waiting] = managers.find((manager) => api && !running.includes(manager)) ?? [];
  const afterUp = (name: string, check: Check | undefined) =>
    waiting && running.length === 0
      ? skipped(name, `${waiting} is not deployed; run \`${orrery("up")}\`, ${titleOf("deploy")}`)
      : run(name, running, api && check);
  return Promise.all([
    run("domain", managers, probes && checkDomain),
    run("certificates", managers, probes && ((plan) => checkCertificates(plan, probes.certificate))),
    tokens,
    run("FRR", managers, online && ((plan) => checkFrr(plan, api.get))),
    run("router", managers, probes && ((plan) => checkGateway(plan, probes.port))),
    run("repository", managers, probes && ((plan) => checkRepository(plan, probes.files))),
    afterUp("services", probes && ((plan) => checkDeployed(plan, probes))),
    afterUp("login", checkClients),
  ]);
}

/** Let's Encrypt has no accounts and no certificates for the domains of examples. */
function checkDomain({ config }: ClusterPlan): Diagnosis[] {
  const { email = "", server = "" } = offersOf(config)["cert-manager"]?.acme ?? {};
  const names = [config.domain ?? "", email.split("@")[1] ?? ""];
  const zone = ["example.net", "example.com", "example.org"].find((each) => names.some((name) => isInZone(name, each)));
  if (!zone || !server.includes("letsencrypt.org")) return [];
  return [error(`Let's Encrypt refuses the domain ${zone}`, "replace it with your own domain in the stack files")];
}

/** Pods only trust public authorities, and the one in the stack file. */
async function checkCertificates({ config, shared }: ClusterPlan, probe: Probes["certificate"]) {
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

/** Source: github.com/proxmox/pve-manager: PVE/API2/APT.pm (`versions` lists an optional package only if it is installed). */
async function checkFrr({ facts }: ClusterPlan, get: Get): Promise<Diagnosis[]> {
  const lacks = async (host: string) => {
    const seen = await observe(() => get<{ Package: string; CurrentState: string }[]>(`/nodes/${host}/apt/versions`));
    // The checks of hosts and privileges report the reason.
    if (!seen.isKnown) return false;
    return !seen.value.some((each) => each.Package === "frr-pythontools" && each.CurrentState === "Installed");
  };
  const ofHost = async (host: string) =>
    (await lacks(host))
      ? [error(`FRR, which EVPN needs, is not installed on ${host}`, "apt install frr frr-pythontools")]
      : [];
  const findings = await Promise.all(facts.addresses.sdn ? facts.hosts.map(ofHost) : []);
  return findings.flat().map((finding) => inStep("hosts", finding));
}

/** A router that `up` configures needs no preparation. */
async function checkGateway({ config, facts }: ClusterPlan, probe: Probes["port"]): Promise<Diagnosis[]> {
  const { gateway, router, announcements } = config.downstream?.network ?? {};
  if (!gateway || router || announcements !== "bgp" || (await probe(gateway, 179)) === "open") return [];
  const message = `the gateway ${gateway} of the downstream clusters does not accept BGP connections`;
  const fix = `paste the output of \`${orrery(`network ${facts.name} downstream`)}\` into the router, unless its firewall only blocks this machine`;
  return [inStep("router", warning(message, fix))];
}

async function checkRepository({ config }: ClusterPlan, files: Probes["files"]): Promise<Diagnosis[]> {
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
async function checkDeployed(plan: ClusterPlan, { port, ask }: Probes): Promise<Diagnosis[]> {
  const { name, nodes } = plan.facts;
  const answers = await Promise.all(nodes.map(({ addresses: [address = ""] }) => port(address)));
  if (answers.includes("open")) return checkPowerdns(plan, ask);
  const fix = `give the router and this machine the routes of \`${orrery(`network ${name} routes`)}\``;
  return [inStep("machine", warning(`this machine reaches no node of ${name}`, fix))];
}

/** Checks that the PowerDNS of a deployed cluster answers at its fixed address, and has the names of the services. */
async function checkPowerdns(plan: ClusterPlan, ask: Probes["ask"]): Promise<Diagnosis[]> {
  const { zones, address } = forwardingOf(plan);
  const { name, domain, addresses } = plan.facts;
  const [zone] = zones;
  if (!address || !zone) return [];
  if ((await ask(address, zone, "SOA")) !== "found") {
    const message = `PowerDNS does not answer at ${address}`;
    const pods = `check \`${cli("kubectl", name)} get pods,services -n powerdns\``;
    if (!addresses.sdn || !addresses.bgp) return [inStep("deploy", warning(message, pods))];
    const script = `the hosts only learn this address with the script of \`${orrery(`network ${name} hosts`)}\``;
    return [inStep("hosts", warning(message, `${script}; if they have it, ${pods}`))];
  }
  const findings: Diagnosis[] = [];
  for (const host of Object.values(serviceNamesOf(offersOf(plan.config), domain))) {
    if (!host || !zones.some((each) => isInZone(host, each)) || (await ask(address, host, "A")) === "found") continue;
    const fix = `check \`${cli("kubectl", name)} get gateways,certificates -A\` and the log of external-dns`;
    findings.push(inStep("deploy", warning(`PowerDNS has no record for ${host}`, fix)));
  }
  return findings;
}

/** The client IDs that Zitadel assigns begin with a number. */
function checkClients({ config }: ClusterPlan): Diagnosis[] {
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

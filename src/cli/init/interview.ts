/** Asks the user and the hosts for everything that a new site needs. It writes no file. */

import { orrery } from "../../config/command-name.ts";
import type { Variables } from "../../proxmox/credentials.ts";
import { UsageError } from "../command-line/arguments.ts";
import type { Dialog } from "../command-line/dialog.ts";
import { type Planned, plannedVms } from "../doctor/findings.ts";
import { ownNeeds } from "../doctor/privileges.ts";
import { newest } from "../tokens/script.ts";
import { accessFor, poolFor } from "./access.ts";
import { type Answers, completeAnswers, type Questions } from "./answers.ts";
import { memorySummary } from "./cluster-size.ts";
import { type AccessOptions, chooseEndpoints, readEndpoints } from "./endpoints.ts";
import { type IsAnswering, isAnswering } from "./free-addresses.ts";
import { foundLayout } from "./layout.ts";
import { type Files, plannedSite, stackFilesFor } from "./new-site.ts";
import { choosePermanently, permanentSummary } from "./permanent-choices.ts";
import { chosenHosts, chosenNetworks, hasOnlyIpv6, ipv6Step, proposals } from "./proposals.ts";
import { joined, type Survey } from "./survey.ts";

export interface NewSite {
  files: Files;
  isConnected: boolean;
  /** Whether it has no Proxmox VE host. @default false */
  isBareMetal?: boolean;
  /** Certificates to trust, as PEM. */
  authorities?: string;
  /** Tokens to save, by their variable. */
  tokens?: Record<string, string>;
  summary?: string[];
  /** Commands that the user must run before `up`. */
  steps: string[];
  /** The running cluster, which has no stack file yet, and the options with which `import` reads it. */
  toImport?: { stack: string; flags: string[] };
  /** Further lines for `.gitignore`. @default none */
  ignored?: string[];
}

export async function interview(
  given: Answers,
  options: AccessOptions,
  dialog: Dialog,
  env: Variables = process.env,
  probe: IsAnswering = isAnswering,
): Promise<NewSite> {
  const urls = await chooseEndpoints(given, options, env, dialog);
  if (urls.length === 0) return withoutHosts(given, options, dialog);
  const all = await readEndpoints(urls, options, env, dialog);
  const found = joined(all.map((each) => each.found));
  const answers = await allAnswers(given, dialog, proposals(found, await poolFor(all), probe));
  const used = all.filter((each) => chosenHosts(each.found, answers).length > 0);
  const files = stackFilesFor(answers, foundLayout(answers, found, used));
  const planned = plannedSite(files, answers.cluster ?? "");

  // The hosts only change once the stack files are known to be valid.
  const { notes, ...access } = await accessFor(used, planned, (part) => ownNeeds(part, newest), dialog, env);
  return { files, isConnected: true, ...access, summary: [...summaryOf(planned, found, answers), ...notes, ""] };
}

async function allAnswers(given: Answers, dialog: Dialog, questions?: Questions): Promise<Answers> {
  const answers = await completeAnswers(given, dialog.ask, questions);
  return { ...answers, ...(await choosePermanently(given, "vms", dialog)) };
}

async function withoutHosts(given: Answers, options: AccessOptions, dialog: Dialog): Promise<NewSite> {
  const unused = (["fingerprint", "insecure", "create-token"] as const).find((key) =>
    [options[key]].flat().some(Boolean),
  );
  if (unused) throw new UsageError(`--${unused} requires --endpoint`);
  const steps = [
    `${orrery("tokens")} | ssh root@<host> sh`,
    "export PROXMOX_VE_ENDPOINT=https://<host>:8006 PROXMOX_VE_API_TOKEN='<user>!<token>=<secret>'",
  ];
  const answers = await allAnswers(given, dialog);
  const files = stackFilesFor(answers);
  const vms = plannedVms(plannedSite(files, answers.cluster ?? ""));
  return { files, isConnected: false, steps, summary: [memorySummary(vms), ...permanentSummary(answers), ""] };
}

function summaryOf(planned: Planned, found: Survey, answers: Answers): string[] {
  const { cluster, network, vip, dhcp } = answers;
  const isTagKnown = network === "vlan" || chosenNetworks(found, answers).some(({ range }) => range === network);
  return [
    `Cluster ${cluster}${vip ? `, with its Kubernetes API at ${vip}` : ""}:`,
    ...plannedVms(planned).map(
      ({ node, host, cores, memoryMiB, disks }) =>
        `  ${node.name}  ${node.addresses[0]}  on ${host}: ${cores} cores, ${memoryMiB} MiB, ${disks[0]?.sizeGiB} GiB on ${disks[0]?.storage}`,
    ),
    memorySummary(plannedVms(planned)),
    ...permanentSummary(answers),
    ...(isTagKnown
      ? []
      : [`If ${network} needs a VLAN tag on the bridge, set network.vlanId in Pulumi.${cluster}.yaml.`]),
    ...(dhcp === "unknown" ? ["Make sure that your DHCP server does not give these addresses to other machines."] : []),
    ...(network === "vlan" && hasOnlyIpv6(found)
      ? [`Unless your router has this VLAN with IPv4 and IPv6, ${ipv6Step}`]
      : []),
  ];
}

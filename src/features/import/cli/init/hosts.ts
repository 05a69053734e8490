/** Finds the VMs of a running cluster on Proxmox VE, and proposes settings that fit them. */

import { UsageError } from "../../../../cli/command-line/arguments.ts";
import type { Dialog } from "../../../../cli/command-line/dialog.ts";
import type { Planned } from "../../../../cli/doctor/findings.ts";
import type { Need } from "../../../../cli/doctor/missing-privileges.ts";
import { bridgeNeed, creationNeeds, ownNeeds } from "../../../../cli/doctor/privileges.ts";
import { poolFor } from "../../../../cli/init/access.ts";
import { type Answers, completeAnswers, listOf, type Question } from "../../../../cli/init/answers.ts";
import { type AccessOptions, chooseEndpoints, type Endpoint, readEndpoints } from "../../../../cli/init/endpoints.ts";
import { proposals } from "../../../../cli/init/proposals.ts";
import { joined, type Survey } from "../../../../cli/init/survey.ts";
import { newest } from "../../../../cli/tokens/script.ts";
import { hostOfEndpoint } from "../../../../model/endpoint.ts";
import type { Variables } from "../../../../proxmox/credentials.ts";
import { isPodVolume } from "../../../../proxmox/vms/vm-changes.ts";
import type { NodeDetails } from "../../operations/running-node.ts";
import { type ExistingVm, listedGuests, runningVms } from "../existing-vms.ts";
import { isMetalPlatform } from "../found-nodes.ts";
import { hostQuestions } from "./options.ts";

interface NodeVm extends ExistingVm {
  node: NodeDetails;
  endpoint: string;
  pool?: string;
  /** Storages of its own disks. */
  storages: string[];
}

export interface FoundHosts {
  endpoints: Endpoint[];
  found: Survey;
  vms: NodeVm[];
  answers: Answers;
}

/** Prefix of the MAC addresses that Proxmox VE generates. */
const proxmoxPrefix = "bc:24:11:";

/** Returns undefined for a site without Proxmox VE. @throws UsageError if a node can't be imported that way */
export async function findHosts(
  nodes: NodeDetails[],
  options: Answers & AccessOptions,
  dialog: Dialog,
  env: Variables,
): Promise<FoundHosts | undefined> {
  const isNamed = [options.endpoint, options.fingerprint, options.insecure, options["create-token"]]
    .flat()
    .some(Boolean);
  const virtual = nodes.filter(looksVirtual).map(({ name }) => name);
  const asks = dialog.ask !== undefined && !isNamed && virtual.length > 0;
  if (asks) dialog.tell(`These nodes seem to be VMs, which Orrery can manage on Proxmox VE: ${virtual.join(", ")}`);
  const urls = isNamed || asks ? await chooseEndpoints({}, options, env, dialog) : [];
  const endpoints = await readEndpoints(urls, options, env, dialog);
  const vms = (await Promise.all(endpoints.map((endpoint) => vmsAt(endpoint, nodes)))).flat();
  requireVms(nodes, vms, urls);
  if (urls.length === 0) {
    const unused = (["fingerprint", "insecure", "create-token", ...hostQuestions] as const).find((key) =>
      [options[key]].flat().some(Boolean),
    );
    if (unused) throw new UsageError(`--${unused} requires --endpoint`);
    return undefined;
  }
  const found = joined(endpoints.map((each) => each.found));
  const answers = await completeAnswers(options, dialog.ask, questionsFor(found, vms, await poolFor(endpoints)));
  return { endpoints, found, vms, answers };
}

export function looksVirtual(node: NodeDetails): boolean {
  return node.image.platform === "nocloud" || macAddressesOf(node).some((each) => each.startsWith(proxmoxPrefix));
}

/** Returns the privileges to import and manage the VMs on the hosts of a plan, which has no cluster yet. */
export function importNeeds(planned: Planned, all: NodeVm[]): Need[] {
  const { hosts, diskStorage } = planned.files.shared.proxmox;
  const vms = all.filter(({ host }) => host in hosts);
  const storages = [
    ...Object.values(hosts).map((host) => host.diskStorage ?? diskStorage),
    ...vms.flatMap((vm) => vm.storages),
  ];
  return [
    ...ownNeeds(planned, newest),
    ...creationNeeds(planned, newest, "/vms", [...new Set(storages)]),
    ...vms.flatMap(({ networks }) => Object.values(networks).map((device) => bridgeNeed("localnetwork", device))),
  ];
}

/** Returns the commands that add the VMs to the site's pool, because the token's roles only cover its members. */
export function poolSteps({ vms, answers: { pool } }: FoundHosts): string[] {
  const outside = vms.filter((vm) => pool !== "none" && vm.pool !== pool);
  return [...Map.groupBy(outside, ({ endpoint }) => endpoint)].map(([endpoint, some]) => {
    const move = some.some((vm) => vm.pool) ? " --allow-move 1" : "";
    const ids = some.map(({ vmId }) => vmId).join(",");
    return `ssh root@${hostOfEndpoint(endpoint)} pveum pool modify ${pool} --vms ${ids}${move}`;
  });
}

function questionsFor(found: Survey, vms: NodeVm[], usablePool: string): Record<string, Question> {
  // No address is proposed, so none is probed.
  const {
    hosts,
    pool,
    "image-storage": images,
    "disk-storage": disks,
  } = proposals(found, usablePool, async () => true);
  const used = [...new Set(vms.map(({ host }) => host))];
  const pools = [...new Set(vms.map((vm) => vm.pool))];
  // A VM can only be in one pool, and other users' roles can depend on it.
  const ofVms = pools.length > 1 && pools.some((each) => each && each !== usablePool) ? "none" : pools.find(Boolean);
  return {
    hosts: {
      ...hosts,
      check: (answer, earlier) =>
        hosts.check?.(answer, earlier) ??
        (used.every((host) => listOf(answer).includes(host))
          ? undefined
          : `a list with ${used.join(", ")}, where the cluster's VMs run`),
    },
    "image-storage": images,
    "disk-storage": {
      ...disks,
      suggest: (earlier) =>
        vms.flatMap(({ storages }) => storages).find((name) => !disks.check?.(name, earlier)) ?? disks.suggest(earlier),
    },
    pool: { ...pool, suggest: () => ofVms ?? usablePool },
  };
}

async function vmsAt({ api, get, endpoint }: Endpoint, nodes: NodeDetails[]): Promise<NodeVm[]> {
  const guests = await listedGuests(api);
  const vms: NodeVm[] = [];
  for (const vm of await runningVms(api, guests)) {
    const own = Object.values(vm.networks).map(({ macAddress }) => macAddress);
    const node = nodes.find((each) => macAddressesOf(each).some((address) => own.includes(address)));
    if (!node) continue;
    const config = await get<Record<string, string>>(`/nodes/${vm.host}/qemu/${vm.vmId}/config`);
    const storages = Object.entries(config)
      .filter(([key]) => /^(scsi|virtio|sata|ide|efidisk)\d+$/.test(key))
      .flatMap(([, text]) =>
        text.includes("media=cdrom") || isPodVolume(text) ? [] : (/^([\w.-]+):/.exec(text)?.[1] ?? []),
      );
    vms.push({ ...vm, node, endpoint, storages, pool: guests.find(({ vmid }) => vmid === vm.vmId)?.pool });
  }
  return vms;
}

/** With the image for bare metal, a node of another platform could lose its address. */
function requireVms(nodes: NodeDetails[], vms: NodeVm[], urls: string[]): void {
  const missing = nodes.filter((node) => !isMetalPlatform(node) && !vms.some((vm) => vm.node === node));
  const [first] = missing;
  if (!first) return;
  const problem = `${first.name} is installed for the platform ${first.image.platform}`;
  if (first.image.platform !== "nocloud") {
    throw new Error(`${problem}, but Orrery only manages bare metal and VMs on Proxmox VE`);
  }
  throw new UsageError(
    urls.length === 0
      ? `${problem}, so Orrery can only import it as a VM; name its Proxmox VE host with --endpoint`
      : `${problem}, but no VM at ${urls.join(", ")} has its MAC address; add its host to --endpoint, and use a login that can see the VM`,
  );
}

function macAddressesOf({ network }: NodeDetails): string[] {
  return network.links.flatMap(({ hardwareAddr, permanentAddr }) => [hardwareAddr, permanentAddr ?? []].flat());
}

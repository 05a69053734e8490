/** Asks the questions of `init`, and says what the test will create. It changes nothing. */
import { randomBytes } from "node:crypto";
import { parseDocument } from "yaml";
import { planImage } from "../../../components/talos-image/image-plan.ts";
import { UsageError } from "../../../src/cli/command-line/arguments.ts";
import type { Dialog } from "../../../src/cli/command-line/dialog.ts";
import { type Planned, plannedVms } from "../../../src/cli/doctor/findings.ts";
import { type Answers, completeAnswers } from "../../../src/cli/init/answers.ts";
import type { Session } from "../../../src/cli/init/connect.ts";
import type { IsAnswering } from "../../../src/cli/init/free-addresses.ts";
import { foundLayout } from "../../../src/cli/init/layout.ts";
import { plannedSite, stackFilesFor } from "../../../src/cli/init/new-site.ts";
import { proposals } from "../../../src/cli/init/proposals.ts";
import { type Survey, survey } from "../../../src/cli/init/survey.ts";
import type { Release } from "../../../src/config/index.ts";
import { type StackFiles, stackFileName } from "../../../src/config/load.ts";
import { sharedStack } from "../../../src/program/names.ts";
import { asked, type Options } from "./options.ts";
import { folderOf, namesOf, type TestRecord } from "./record.ts";

export const sharedFile = stackFileName(sharedStack);

export interface TestPlan {
  record: TestRecord;
  answers: Answers;
  planned: Planned;
  /** @default the version that `init` writes */
  kubernetes?: string;
}

export async function planTest(
  host: Session,
  options: Options,
  { ask }: Dialog,
  probe: IsAnswering,
): Promise<TestPlan> {
  const id = randomBytes(4).toString("hex");
  const { cluster, pool, kernelArgument } = namesOf(id);
  const found = await survey(host);
  found.vmIds.push(...(await referencedVmIds(host, found)));
  const given = { ...Object.fromEntries(asked.map((name) => [name, options[name]])), cluster, pool };
  const answers = await completeAnswers(given, ask, proposals(found, pool, probe));
  const files = stackFilesFor(answers, foundLayout(answers, found, [host]));
  const { kubernetes, "move-to": moveTo } = options;
  const settings = { kernelArguments: [kernelArgument], ...(kubernetes ? { kubernetes } : {}) };
  files[sharedFile] = withRelease(files[sharedFile] ?? "", settings);
  const planned = plannedSite(files, cluster);
  const record = { id, pid: process.pid, startedMs: Date.now(), endpoint: host.endpoint, ...objectsOf(planned) };
  if (moveTo !== undefined) requireOtherStorage(moveTo, record, found);
  return { record: { ...record, moveTo }, answers, planned, kubernetes };
}

function requireOtherStorage(name: string, { vms }: TestRecord, found: Survey): void {
  for (const { host, storage } of vms) {
    const others = (found.hosts.find((each) => each.name === host)?.storages ?? [])
      .filter((each) => each.content.includes("images") && each.name !== storage)
      .map((each) => each.name);
    if (others.includes(name)) continue;
    throw new UsageError(
      `--move-to must be a storage for disks on ${host} other than ${storage}, got ${name}; it has ${others.join(", ") || "none"}`,
    );
  }
}

/** Returns the only release of a new site. */
export function releaseOf({ shared }: StackFiles): Release {
  return shared.releases.stable as Release;
}

/** Returns the text of the shared stack's file with other settings of its release. `destroy` then deletes the images. */
export function withRelease(text: string, settings: object): string {
  const document = parseDocument(text);
  for (const [key, value] of Object.entries(settings)) {
    document.setIn(["config", "orrery:shared", "releases", "stable", key], value);
  }
  document.setIn(["config", "orrery:shared", "retiredImages"], "remove");
  return document.toString({ lineWidth: 0 });
}

/** Returns the text of a cluster's stack file with disks that only open in a VM with the same UUID. */
export function withEncryption(text: string): string {
  const document = parseDocument(text);
  document.setIn(["config", "orrery:cluster", "machine", "diskEncryption"], "nodeID");
  return document.toString({ lineWidth: 0 });
}

/** Returns what `up` creates on the hosts. */
export function objectsOf(planned: Planned): Pick<TestRecord, "vms" | "schematic" | "imageStorages"> {
  const { proxmox } = planned.files.shared;
  const { published, locations } = planImage(releaseOf(planned.files), proxmox);
  return {
    vms: plannedVms(planned).map(({ node, vmId, host, disks }) => ({
      name: node.name,
      vmId,
      host,
      storage: disks[0]?.storage ?? "",
    })),
    schematic: published.schematic,
    imageStorages: locations.map(({ through: host, storage }) => ({ host, storage })),
  };
}

/** Returns the IDs in disks, permissions and backup jobs. Deleting a VM with such an ID would also delete these. */
async function referencedVmIds({ get }: Session, found: Survey): Promise<number[]> {
  const ids: unknown[] = [];
  for (const { name: host, storages } of found.hosts) {
    for (const { name } of storages.filter(({ content }) => content.includes("images"))) {
      const volumes = await get<{ vmid?: number }[]>(`/nodes/${host}/storage/${name}/content?content=images`);
      ids.push(...volumes.map(({ vmid }) => vmid));
    }
  }
  for (const { path } of await get<{ path: string }[]>("/access/acl")) ids.push(/^\/vms\/(\d+)$/.exec(path)?.[1]);
  for (const { vmid = "", exclude = "" } of await get<{ vmid?: string; exclude?: string }[]>("/cluster/backup")) {
    ids.push(...`${vmid},${exclude}`.split(","));
  }
  return ids.map(Number).filter(Boolean);
}

export function describePlan({ record, answers, planned }: TestPlan, env: NodeJS.ProcessEnv): string[] {
  const { user, pool, roleSuffix } = namesOf(record.id);
  const storages = record.imageStorages.map(({ host, storage }) => `${storage} of ${host}`).join(", ");
  return [
    "",
    `The test creates these at ${record.endpoint}, and removes them at the end:`,
    `  the user ${user} with an API token and its permissions`,
    `  the roles Orrery*${roleSuffix}, and the pool ${pool}`,
    `  two boot images from the Image Factory, on ${storages}`,
    ...plannedVms(planned).map(
      ({ vmId, node, host, cores, memoryMiB, disks: [disk] }) =>
        `  VM ${vmId} at ${node.addresses[0]} on ${host}: ${cores} cores, ${memoryMiB} MiB, ${disk?.sizeGiB} GiB on ${disk?.storage}`,
    ),
    `The VMs are on the bridge ${answers.bridge}${answers.vip ? `, and also use ${answers.vip} for the Kubernetes API` : ""}.`,
    ...(answers.dhcp === "unknown"
      ? ["Make sure that your DHCP server does not give these addresses to other machines."]
      : []),
    ...(record.moveTo ? [`Their disks are encrypted, and then moved to ${record.moveTo}.`] : []),
    `Its temporary site is in ${folderOf(record.id, env)}.`,
    "",
  ];
}

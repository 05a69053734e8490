/** Describes the machines that `init` has read, and the cluster that it proposes for them. */
import { cliWithoutStack } from "../../../config/command-name.ts";
import { printable } from "../../../config/printable.ts";
import type { NodePlan } from "../../../model/facts.ts";
import type { EmptyMachine } from "../../../operations/observed/empty-machine.ts";
import { isWritable } from "../../../operations/observed/install-disk.ts";
import { describeDisk, wipeHint } from "../../../operations/observed/storage/disk-contents.ts";
import type { Answers } from "../answers.ts";
import { isUsableUuid, permanentSummary } from "../permanent-choices.ts";
import { hasNvidiaGpu, worksAlone } from "./extensions.ts";
import { chosenDisk } from "./install-disks.ts";
import { lacksMemory, neededGiB, type Role, rolesOf } from "./roles.ts";

export function describeMachine(machine: EmptyMachine): string[] {
  const { address, model, architecture, memoryMiB, talos, enforcesSecureBoot, link, disks } = machine;
  const facts = [
    model,
    architecture,
    memoryMiB && `${(memoryMiB / 1024).toFixed(1)} GiB of memory`,
    `Talos ${talos}`,
    `Secure Boot ${enforcesSecureBoot ? "on" : "off"}`,
  ];
  return [
    `${address}: ${facts.filter(Boolean).join(", ")}`,
    `  NIC   ${link.name} (${link.macAddress})`,
    ...disks.filter(isWritable).map((disk) => `  disk  ${describeDisk(disk)}`),
  ].map(printable);
}

/** @param nodes the planned ones, which have the order of their suffixes */
export function summaryOf(machines: EmptyMachine[], answers: Answers, nodes: readonly NodePlan[]): string[] {
  const roles = rolesOf(machines, answers);
  const rows = roles.map(({ machine }, index) => {
    const { name, addresses: [address] = [] } = nodes[index] ?? {};
    const disk = machine.isContainer ? undefined : chosenDisk(machine, answers.disks);
    const now = address === machine.address ? "" : ` (now ${machine.address})`;
    return `  ${name}  ${address}${now}${disk ? `  on ${describeDisk(disk)}` : ""}`;
  });
  return [
    `Cluster ${answers.cluster}, with its Kubernetes API at ${answers.vip}:`,
    ...rows,
    ...(machines.some((machine) => !machine.isContainer && chosenDisk(machine, answers.disks)?.contents?.length === 0)
      ? ["up erases the empty disks above. Check them first: a disk with VeraCrypt or firmware RAID can look empty."]
      : []),
    `A control plane node needs ${neededGiB.controlplane} GiB of memory and a worker ${neededGiB.worker} GiB, plus that of your pods.`,
    ...permanentSummary(answers),
    ...(answers["disk-encryption"] === "none" && machines.some(({ uuid }) => !isUsableUuid(uuid))
      ? ["Not every mainboard has a UUID that Talos accepts as a key, so encryption would need Secure Boot and a TPM."]
      : []),
    ...(answers.dhcp === "unknown" ||
    nodes.some(({ addresses }) => machines.some(({ address }) => addresses[0] === address))
      ? ["Make sure that your DHCP server does not give these addresses to other machines."]
      : []),
    ...roles.flatMap((role) => notesOf(role, answers)),
    "",
  ];
}

function notesOf({ machine, role }: Role, answers: Answers): string[] {
  const { address } = machine;
  const disk = machine.isContainer ? undefined : chosenDisk(machine, answers.disks);
  const command = (args: string) => `${cliWithoutStack("talosctl")} -n ${address} ${args} --insecure`;
  return [
    ...(lacksMemory(machine, role) ? [`warning: ${address} has less than ${neededGiB[role]} GiB of memory`] : []),
    ...(disk?.contents?.length && !disk.hasTalos
      ? [`up refuses to erase ${disk.dev_path} of ${address}; ${wipeHint(disk, command)}.`]
      : []),
    ...machine.image.extensions
      .filter((name) => !worksAlone(name))
      .map(
        (name) =>
          `${address} has booted with ${name}, which needs further settings; add it to the stack file if you need it.`,
      ),
    ...(hasNvidiaGpu(machine)
      ? [
          `To use the NVIDIA GPU of ${address}, add its driver: node_modules/orrery/docs/clusters.md#nvidia-gpus-on-talos-115`,
        ]
      : []),
  ];
}

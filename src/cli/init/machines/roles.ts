/** Chooses the control plane nodes among the machines. */

import type { EmptyMachine } from "../../../operations/observed/empty-machine.ts";
import { controlPlaneRange, workerRange } from "../../../talos/nodes/node-members.ts";
import { type Answers, listOf } from "../answers.ts";
import { chosenDisk, isSlow } from "./install-disks.ts";

export interface Role {
  machine: EmptyMachine;
  role: "controlplane" | "worker";
  suffix: number;
}

/** With room for Cilium and the first add-ons. */
export const neededGiB = { controlplane: 3, worker: 2 } as const;

/** The kernel doesn't count what it and the firmware have reserved, which is up to a tenth. */
export function lacksMemory({ memoryMiB }: EmptyMachine, role: Role["role"]): boolean {
  return memoryMiB !== undefined && memoryMiB < 0.9 * 1024 * neededGiB[role];
}

/** Returns three addresses, or one. Of the machines that suit etcd, it takes the smallest, so that pods get the others. */
export function proposedControlPlanes(machines: EmptyMachine[], { disks }: Answers): string[] {
  const rank = (machine: EmptyMachine) => {
    const disk = chosenDisk(machine, disks);
    return 2 * Number(lacksMemory(machine, "controlplane")) + Number(disk !== undefined && isSlow(disk));
  };
  // Machines of the same size report slightly different amounts.
  const size = ({ memoryMiB = 1 }: EmptyMachine) => Math.round(Math.log2(memoryMiB));
  const suitable = machines.filter((machine) => !lacksMemory(machine, "controlplane"));
  const best = machines
    .toSorted((a, b) => rank(a) - rank(b) || size(a) - size(b))
    .slice(0, suitable.length < 3 ? 1 : 3);
  return machines.filter((machine) => best.includes(machine)).map(({ address }) => address);
}

/** Returns the control plane nodes in the order of the answer, and then the workers. */
export function rolesOf(machines: EmptyMachine[], answers: Answers): Role[] {
  const controlPlanes = listOf(answers["control-planes"]).flatMap((each) =>
    machines.filter(({ address }) => address === each),
  );
  const numbered = (some: EmptyMachine[], role: Role["role"], first: number) =>
    some.map((machine, index) => ({ machine, role, suffix: first + index }));
  const workers = machines.filter((machine) => !controlPlanes.includes(machine));
  return [
    ...numbered(controlPlanes, "controlplane", controlPlaneRange.first),
    ...numbered(workers, "worker", workerRange.first),
  ];
}

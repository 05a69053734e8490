/**
 * Finds volumes and storage classes with an outdated reclaim policy. A volume gets the reclaim policy of its storage
 * class when it is created, and keeps it when the class changes.
 * Source: kubernetes.io/docs/concepts/storage/storage-classes (reclaim policy).
 */
import type { VolumeObject } from "../operations/clients/objects.ts";
import {
  claimLabel,
  deletableVolumes,
  driverOf,
  retainArguments,
  retainPatch,
} from "../operations/clients/persistent-volumes.ts";
import { recreateWithRetain } from "../operations/pending-settings/retained-class.ts";
import type { AddonCheck, Finding, Values } from "./addon.ts";
import { classPolicies } from "./plan/chart-classes.ts";

export interface StorageClass {
  metadata: { name: string };
  provisioner: string;
  reclaimPolicy?: string;
  parameters?: Record<string, string>;
}

/**
 * Creates a check for volumes with the policy `Delete` whose class has `Retain`. The opposite is not reported, because
 * people set `Retain` on single volumes to protect them.
 * @param policiesOf returns the policies in chart values, by class
 */
export function reclaimPolicyCheck(
  drivers: readonly string[],
  policiesOf: (values: Values) => Record<string, unknown> = classPolicies,
): AddonCheck {
  return async ({ list, kubectl }, { values = {} }) => {
    const [all, volumes] = await Promise.all([
      list<StorageClass>("storageclasses"),
      list<VolumeObject>("persistentvolumes"),
    ]);
    const classes = all.filter(({ provisioner }) => drivers.includes(provisioner));
    const planned = policiesOf(values);
    const policies = new Map<string, unknown>([
      ...classes.map(({ metadata, reclaimPolicy }) => [metadata.name, reclaimPolicy] as const),
      ...Object.entries(planned),
    ]);
    const ofVolumes = deletableVolumes(volumes, drivers).flatMap((volume): Finding | [] => {
      const name = volume.spec.storageClassName ?? "";
      // If the volume's class no longer exists, as after a rename, compare it with all classes of its driver.
      const others = classes.flatMap((each) => (each.provisioner === driverOf(volume) ? each.metadata.name : []));
      const compared = policies.has(name) ? [name] : others;
      if (!name || compared.length === 0 || compared.some((each) => policies.get(each) !== "Retain")) return [];
      return {
        kind: "reclaim-policy",
        subject: claimLabel(volume),
        name: volume.metadata.name,
        reason: `the existing volume has the reclaim policy Delete, although the storage class ${compared.join(", ")} has Retain, so deleting the PVC erases its data`,
        next: (names) => `run \`${kubectl} patch pv ${names.join(" ")} --type merge --patch '${retainPatch}'\``,
        // Repairs the volume only if the stack file sets `Retain`. No hook does that for charts that Git or Sveltos
        // delivers.
        ...(planned[name] === "Retain" && { repair: (run) => run(...retainArguments(volume)) }),
      };
    });
    return [...ofVolumes, ...classes.flatMap((each) => outdatedClass(each, classPolicies(values), kubectl))];
  };
}

/**
 * Reports a storage class that still has its old reclaim policy. Orrery's hook that recreates changed classes does not
 * run for add-ons that only Git manages.
 */
function outdatedClass(live: StorageClass, wanted: Record<string, unknown>, kubectl: string): Finding[] {
  const {
    metadata: { name },
    reclaimPolicy = "Delete",
  } = live;
  if (wanted[name] === undefined || wanted[name] === reclaimPolicy) return [];
  return [
    {
      kind: "reclaim-policy",
      subject: `storage class ${name}`,
      name,
      reason: `it still has the reclaim policy ${reclaimPolicy}, and Kubernetes cannot change a class`,
      next: (names) =>
        `once Argo CD, Flux or Sveltos has the new values, run \`${kubectl} delete storageclass ${names.join(" ")}\`, so that it is created again; volumes stay`,
      ...(wanted[name] === "Retain" && { repair: (run) => recreateWithRetain(live, run) }),
    },
  ];
}

/**
 * Finds PVCs of add-ons whose storage class or size differs from the settings. Operators only apply a storage class
 * when they create a PVC.
 * Source: github.com/cloudnative-pg/cloudnative-pg, v1.30.2: docs/src/storage.md;
 * github.com/prometheus-operator/prometheus-operator: pkg/k8s/statefulset.go (`ForceUpdateStatefulSet`).
 */
import type { AddonCheck, AddonView, ClusterView, Finding } from "./addon.ts";
import { quantityOf } from "./requests.ts";

interface Claim {
  metadata: { name: string; deletionTimestamp?: string };
  spec?: { storageClassName?: string; resources?: { requests?: { storage?: string } } };
}

interface Storage {
  storageClass?: string;
  size?: string;
}

type Owner<Spec> = { metadata: { name: string }; spec?: Spec };

/** @param database name of a CloudNativePG cluster in the add-on's namespace */
export function databaseClaimCheck(database: string): AddonCheck {
  return async (view, { namespace }) => {
    const all = await view.list<Owner<{ storage?: Storage }>>("clusters.postgresql.cnpg.io", { namespace });
    const storage = all.find(({ metadata }) => metadata.name === database)?.spec?.storage ?? {};
    return outdatedClaims(view, namespace, database, storage, "replace the database's instances one at a time");
  };
}

export async function prometheusClaimCheck(view: ClusterView, { namespace }: AddonView): Promise<Finding[]> {
  const sets = await view.list<Owner<{ volumeClaimTemplates?: Claim[] }>>("statefulsets", { namespace });
  const found = sets
    .filter(({ metadata }) => /^(prometheus|prom-agent|alertmanager)-/.test(metadata.name))
    .flatMap((set) =>
      (set.spec?.volumeClaimTemplates ?? []).map(({ metadata, spec }) => {
        const prefix = `${metadata.name}-${set.metadata.name}`;
        const step = "replace the PVC, which loses its metrics or silences";
        // Only the size of Prometheus' volumes is a setting, so the size of other volumes is not compared.
        const size = set.metadata.name.startsWith("prometheus-") ? spec?.resources?.requests?.storage : undefined;
        return outdatedClaims(view, namespace, prefix, { storageClass: spec?.storageClassName, size }, step, false);
      }),
    );
  return (await Promise.all(found)).flat();
}

/**
 * Reports the PVCs that differ from the wanted class or size. If no class is set, every class is accepted.
 * @param prefix of the PVCs, before their number
 * @param resizes whether the operator enlarges its PVCs, and rejects a smaller size
 */
async function outdatedClaims(
  { list }: ClusterView,
  namespace: string,
  prefix: string,
  { storageClass, size }: Storage,
  step: string,
  resizes = true,
): Promise<Finding[]> {
  if (!storageClass && !size) return [];
  const [claims, classes] = await Promise.all([
    list<Claim>("persistentvolumeclaims", { namespace }),
    list<{ metadata: { name: string }; allowVolumeExpansion?: boolean }>("storageclasses"),
  ]);
  return claims.flatMap(({ metadata, spec = {} }): Finding | [] => {
    if (/^(.*)-\d+$/.exec(metadata.name)?.[1] !== prefix || metadata.deletionTimestamp) return [];
    const about = { kind: "volume-parameters", subject: `PVC ${namespace}/${metadata.name}` };
    const hint = `${step}: docs/volumes.md#change-a-storage-setting`;
    const { storageClassName: own, resources } = spec;
    if (storageClass && own && own !== storageClass) {
      const reason = `the volume keeps the storage class ${own} instead of ${storageClass}`;
      return { ...about, reason, next: () => `restore the setting, or ${hint}` };
    }
    const requested = resources?.requests?.storage;
    if (!resizes) {
      if (!size || !requested || quantityOf(requested) === quantityOf(size)) return [];
      const reason = `the volume keeps ${requested} instead of ${size}`;
      return { ...about, reason, next: () => `set \`storageGiB\` to its size, or ${hint}` };
    }
    const canGrow = classes.some((each) => each.metadata.name === own && each.allowVolumeExpansion);
    if (canGrow || (quantityOf(requested) ?? Infinity) >= (quantityOf(size) ?? 0)) return [];
    const reason = `the volume keeps ${requested} instead of ${size}, because its storage class cannot expand volumes`;
    return { ...about, reason, next: () => hint };
  });
}

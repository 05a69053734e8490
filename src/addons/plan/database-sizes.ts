/**
 * Reports smaller volumes for an existing database during planning, because CloudNativePG refuses them.
 * Source: github.com/cloudnative-pg/cloudnative-pg, v1.30.0: internal/webhook/v1/cluster_webhook.go.
 */
import { type Problem, problemIf } from "../../config/problems.ts";
import { valueAt } from "../../config/schema-tree.ts";
import type { Deployed } from "../../model/facts.ts";
import type { AddonPlan } from "../addon.ts";
import { quantityOf } from "../requests.ts";

/** Returns the databases of add-ons that would become smaller than they are in the state. */
export function shrunkDatabases({ resources }: Deployed, addons: readonly AddonPlan[]): Problem[] {
  const deployed = sizesOf(resources.objects());
  return addons.flatMap(({ name, objectsBefore, objects }) =>
    [...sizesOf([...objectsBefore, ...objects])].flatMap(([database, size]) => {
      const before = deployed.get(database) ?? size;
      return problemIf(bytesOf(size) < bytesOf(before), {
        path: `addons.${name}`,
        value: size,
        message: `the volumes of the database ${database} cannot become smaller`,
        allowed: `at least ${before}`,
        hint: "restore the previous size",
      });
    }),
  );
}

/** Returns the size of each database by `<namespace>/<name>`. */
function sizesOf(objects: readonly object[]): Map<string, string> {
  return new Map(
    objects.flatMap((object): [string, string][] => {
      const field = (path: string): string => String(valueAt(object, path.split(".")));
      if (field("apiVersion") !== "postgresql.cnpg.io/v1" || field("kind") !== "Cluster") return [];
      return [[`${field("metadata.namespace")}/${field("metadata.name")}`, field("spec.storage.size")]];
    }),
  );
}

/** Converts a size such as `10Gi` or `500M`. Other forms are NaN, which is neither smaller nor larger than any size. */
export function bytesOf(size: string): number {
  return quantityOf(size) ?? Number.NaN;
}

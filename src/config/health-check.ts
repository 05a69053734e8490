import { z } from "zod";

const fieldValue = z.union([z.string(), z.number(), z.boolean()]);

/** Kubernetes objects that must be healthy before a node is interrupted. */
export const healthCheck = z.strictObject({
  /** Type of the objects, as for `kubectl get`: `clusters.postgresql.cnpg.io`. At least one must exist. */
  resource: z
    .string()
    .regex(/^[a-zA-Z][a-zA-Z0-9.-]*$/, "one resource type, such as statefulsets or clusters.postgresql.cnpg.io")
    .refine((type) => !/^secrets?(\.v1\.?)?$/i.test(type), "another type, because messages show the values of fields"),
  /** Namespace of the objects. @default all namespaces */
  namespace: z
    .string()
    .regex(/^[a-z0-9]([a-z0-9-]*[a-z0-9])?$/, "the name of a namespace")
    .optional(),
  /** Name of the object. @default all objects */
  name: z.string().min(1).optional(),
  /** Label selector, as for `kubectl get --selector`: `app=shop,tier!=cache`. @default all objects */
  selector: z.string().min(1).optional(),
  /** Condition in `status.conditions` that must be `True`. @default `Ready`, unless `fields` is set */
  condition: z.string().min(1).optional(),
  /** Required values of fields by their paths, or lists of allowed values: `{ status.readyReplicas: 3 }`. @default none */
  fields: z
    .record(
      z.string().regex(/^[\w-]+(\.[\w-]+)*$/, "a path such as status.phase"),
      z.union([fieldValue, z.array(fieldValue).min(1)]),
    )
    .optional(),
});

export type HealthCheck = z.output<typeof healthCheck>;

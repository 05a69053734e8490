/** Lets a management cluster create further clusters through Cluster API. */
import { createRequire } from "node:module";
import type { Feature } from "../feature.ts";

const require = createRequire(import.meta.url);

export default {
  /** Reports the machines, add-ons and backups of downstream clusters. */
  status: () => require("./cli/status.ts").default,
  /** Names the objects of new downstream clusters, and the changes of their add-ons. */
  guardedObjects: () => require("./guards/guarded-objects.ts").default,
} satisfies Feature;

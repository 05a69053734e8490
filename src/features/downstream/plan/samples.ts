import type { Samples } from "../../../program/charts/samples.ts";
import { withAccess } from "../infrastructure/cluster-api-access.ts";
import { autoscalerTags } from "../resources/autoscaler.ts";
import { lastCopyScript } from "../resources/services/machines.ts";

export default {
  objects({ downstream }) {
    const { clusters = [], platform = [], interfaces = [] } = downstream ?? {};
    const shared = [...platform, ...interfaces];
    const set = (from: string, objects: readonly object[]) => ({ entry: "downstream", from, objects });
    const made = clusters.map(({ name, cluster, steps, registration, tenant = [] }) =>
      set(`cluster ${name}`, [cluster, ...steps.flat(), ...registration, ...[tenant].flat()]),
    );
    return shared.length > 0 ? [...made, set("platform", shared)] : made;
  },
  withImages: ({ downstream }) => ({ entry: "downstream", objects: downstream }),
  versions: { autoscalers: autoscalerTags },
  resourcePools({ downstream }, shared) {
    const { pool, templatePool } = (downstream && withAccess(downstream, shared).proxmox) ?? {};
    return [pool, templatePool].filter((name) => typeof name === "string");
  },
  scripts: { "last-copy.sh": lastCopyScript },
} satisfies Samples;

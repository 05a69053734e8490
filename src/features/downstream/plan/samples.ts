import type { Samples } from "../../../program/charts/samples.ts";
import { autoscalerTags } from "../resources/autoscaler.ts";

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
} satisfies Samples;

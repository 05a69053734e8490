import assert from "node:assert/strict";
import { type AddonPlan, planAddons } from "../../../src/addons/plan/addon-plan.ts";
import { configOf, factsOf } from "../addons/facts.ts";

export type Cluster = "sol" | "luna" | "terra";
export const clusters: readonly Cluster[] = ["sol", "luna", "terra"];

/** An add-on with a default storage class. */
export const storage = {
  "proxmox-csi": {
    settings: {
      url: "https://pve01.example.net:8006/api2/json",
      storageClasses: [{ name: "fast", storage: "rbd-vm", default: true }],
    },
  },
};

/** Returns the plan of an add-on in a cluster. Fails the test if the selection has problems. */
export function planned(
  cluster: Cluster,
  name: string,
  configured: unknown = true,
  more: Record<string, unknown> = {},
  provided: string[] = [],
): AddonPlan {
  const config = configOf({ addons: { ...more, [name]: configured }, provided });
  const { addons, problems } = planAddons(config, factsOf(cluster));
  assert.deepEqual(problems, []);
  return addons.find((addon) => addon.name === name) as AddonPlan;
}

/** Returns the problems of a selection as sentences. */
export function refused(cluster: Cluster, addons: Record<string, unknown>): string[] {
  return planAddons(configOf({ addons }), factsOf(cluster)).problems.map(({ path, message, allowed, hint }) =>
    [`${path}: ${message}`, allowed, hint].filter(Boolean).join("; "),
  );
}

/** Returns the nested value at a path of keys. */
export function at(value: unknown, ...keys: (string | number)[]): unknown {
  return keys.reduce<unknown>((below, key) => (below as Record<string | number, unknown> | undefined)?.[key], value);
}

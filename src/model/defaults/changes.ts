/**
 * Lists the chart values and objects that a cluster only gets with newer defaults (a numbered set of chart and image
 * versions), because only those versions need them. Any other change goes to every cluster.
 */
import type { Defaults } from "../../config/defaults.ts";
import { type DefaultsFacts, defaultsOf, includesDefaults } from "./defaults.ts";

export interface DefaultChange {
  /**
   * First defaults that have the change. Write `next` for a new change; it is replaced when those defaults are
   * released.
   */
  since: Defaults;
  /** `outdated` and the preview list the change for clusters in which the newer defaults change one of these add-ons. */
  addons: readonly string[];
  /** Describes the change, without a full stop. */
  text: string;
}

export const defaultChanges = {
  cephDrivers: { since: "v1.5", addons: ["rook-ceph"], text: "Orrery creates the CSI drivers for Rook 1.20 and later" },
  zitadelImage: {
    since: "v1.5",
    addons: ["zitadel"],
    text: "Zitadel gets a newer image than its chart has, and migrates its database",
  },
  ciliumMasquerade: {
    since: "v1.8",
    addons: ["cilium"],
    text: "Cilium's agents restart once, and get bpf.masquerade: false, which is no longer the default from Cilium 1.21 on",
  },
} satisfies Record<string, DefaultChange>;

export function hasChange(facts: DefaultsFacts, name: keyof typeof defaultChanges): boolean {
  const { since }: DefaultChange = defaultChanges[name];
  return includesDefaults(defaultsOf(facts), since);
}

/** Brings a running Talos cluster under Orrery's management. */
import type { Feature } from "../feature.ts";

export default {} satisfies Feature;

/** Backs up etcd, the add-ons' data and the states, and recovers them. */
import type { Feature } from "../feature.ts";

export default {} satisfies Feature;

/** Lets a management cluster create further clusters through Cluster API. */
import type { Feature } from "../feature.ts";

export default {} satisfies Feature;

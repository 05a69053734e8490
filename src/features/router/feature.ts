/** Configures a VyOS router for the networks of the clusters. */
import type { Feature } from "../feature.ts";

export default {} satisfies Feature;

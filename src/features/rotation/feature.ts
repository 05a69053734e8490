/** Rotates the certificate authorities of Talos and Kubernetes. */
import type { Feature } from "../feature.ts";

export default {} satisfies Feature;

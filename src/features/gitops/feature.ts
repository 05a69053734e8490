/** Lets Argo CD, Flux or Sveltos deliver add-ons, and writes their files to Git. */
import type { Feature } from "../feature.ts";

export default {} satisfies Feature;

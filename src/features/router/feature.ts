/** Configures a VyOS router for the networks of the clusters. */
import { createRequire } from "node:module";
import type { Feature } from "../feature.ts";

const require = createRequire(import.meta.url);

export default {
  /** Checks the router's settings and ASNs, asks for its SSH key, and writes the texts that `network` prints. */
  planning: () => require("./plan/planning.ts").default,
  /** Warns if a router can have the ASN of the hosts. */
  checks: () => require("./guards/checks.ts").default,
  /** Configures the routers as part of `Network`, and protects the lines that others have written there. */
  run: () => require("./resources/run.ts").default,
} satisfies Feature;

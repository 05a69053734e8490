/** Brings a running Talos cluster under Orrery's management. */
import { createRequire } from "node:module";
import type { Feature } from "../feature.ts";

const require = createRequire(import.meta.url);

export default {
  /** Keeps an import from changing nodes. */
  run: () => require("./guards/run.ts").default,
  commands: () => [
    {
      heading: "Try and set up",
      before: "setup",
      lines: {
        import: ["bring a running Talos cluster under Orrery's management", () => import("./cli/commands/import.ts")],
      },
      /** Adds the start of `init` from a running cluster. */
      siteStart: () => require("./cli/init/site-start.ts").default,
    },
  ],
} satisfies Feature;

/** Brings a running Talos cluster under Orrery's management. */
import type { Feature } from "../feature.ts";

export default {
  commands: () => [
    {
      heading: "Try and set up",
      before: "setup",
      lines: {
        import: ["bring a running Talos cluster under Orrery's management", () => import("./cli/commands/import.ts")],
      },
    },
  ],
} satisfies Feature;

/** Rotates the certificate authorities of Talos and Kubernetes. */
import type { Feature } from "../feature.ts";

export default {
  commands: () => [
    {
      heading: "Back up and recover",
      lines: {
        rotate: ["rotate the Talos or Kubernetes CA", () => import("./cli/commands/rotate.ts")],
      },
    },
  ],
} satisfies Feature;

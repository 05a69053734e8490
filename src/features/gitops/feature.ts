/** Lets Argo CD, Flux or Sveltos deliver add-ons, and writes their files to Git. */
import type { Feature } from "../feature.ts";

export default {
  commands: () => [
    {
      heading: "Automate with Git and CI",
      before: "drift",
      lines: {
        render: ["write the add-ons of a cluster to a Git repository", () => import("./cli/commands/render.ts")],
      },
    },
  ],
} satisfies Feature;

/** Lets Argo CD, Flux or Sveltos deliver add-ons, and writes their files to Git. */
import { createRequire } from "node:module";
import type { Feature } from "../feature.ts";

const require = createRequire(import.meta.url);

export default {
  /** Adds the deliveries `argocd`, `flux` and `sveltos`. */
  addons: () => require("./plan/deliveries.ts").default,
  /** Refuses an unchecked move to another repository, and changes that an engine would revert from Git. */
  run: () => require("./guards/run.ts").default,
  commands: () => [
    {
      heading: "Automate with Git and CI",
      before: "drift",
      lines: {
        render: ["write the add-ons of a cluster to a Git repository", () => import("./cli/commands/render.ts")],
      },
    },
  ],
  /** Pushes the files for Argo CD or Flux with `--push`. */
  deploySteps: () => require("./cli/deploy-steps.ts").default,
  /** Compares Git with the stack file, and reports Applications that are paused or out of sync. */
  status: () => require("./cli/status.ts").default,
  /** Shows the tools the objects with which each engine delivers an add-on. */
  samples: () => require("./plan/samples.ts").default,
  /** Waits for what Argo CD or Flux delivers to a recovered cluster. */
  recovering: () => require("./cli/recovering.ts").default,
} satisfies Feature;

import type { Addons } from "../addons/plan/feature-addons.ts";
import type { Context } from "../cli/context/feature-context.ts";
import type { CommandLines } from "../cli/dispatch/command-lines.ts";
import type { DeploySteps } from "../cli/run/deploy-steps.ts";
import type { Status } from "../cli/run/status/feature-status.ts";
import type { Samples } from "../program/charts/samples.ts";
import type { Checks } from "../program/guards/feature-checks.ts";
import type { Planning } from "../program/plan/planning.ts";
import type { Reading } from "../program/read/reading.ts";
import type { RunSteps } from "../program/run-steps.ts";
import type { Recovering } from "./backups/cli/recovering.ts";
import type { RenderSteps } from "./gitops/cli/render/render-steps.ts";
import type { FurtherFiles } from "./gitops/plan/further-files.ts";
import type { Hosting } from "./hosts/cli/hosting.ts";
import type { Importing } from "./import/operations/importing.ts";

/**
 * The default export of `feature.ts` in a feature's directory, which shows what the feature adds to a run. Each key loads
 * one part. The entry file has its keys in this order, and only imports types, because every command loads it.
 * "Add a feature" in docs/development/contributing.md has a complete example.
 */
export interface Feature {
  // The steps of a run

  /** Reads its data from a state, and from the running cluster. */
  reading?: () => Reading & Importing;
  /** Its additions to the plan of a cluster. */
  planning?: () => Planning & FurtherFiles;
  /** Its changes to the objects of any add-on, and its deliveries: tools that install add-ons, such as Argo CD. */
  addons?: () => Addons;
  /** Its warnings in `preview`, `up` and `validate`, and facts for the core's guards. Its own guards are in `run`. */
  checks?: () => Checks;
  /** Its guards, resources, hooks and stack outputs in the Pulumi program. */
  run?: () => RunSteps;

  // The steps of a command

  /** Its commands. They are in the entry file itself, because `--help` lists them. */
  commands?: () => CommandLines[];
  /** Its steps when a command opens a stack or a cluster. */
  context?: () => Context;
  /** Its steps before and after the engine runs. */
  deploySteps?: () => DeploySteps;
  /** Its checks and reports in `status`, after `up`, and in `doctor`, `drift`, `report` and `support`. */
  status?: () => Status;

  // The lab and the tools

  /** Samples of its objects, which the lab simulates, and which the tools check and document. */
  samples?: () => Samples;

  // Its steps in the commands of other features, which must precede it in src/features.ts

  /** Its steps in `restore` and `recover`. */
  recovering?: () => Recovering;
  /** Its steps in `render` and `up --push`. */
  renderSteps?: () => RenderSteps;
  /** Its clusters and VMs that no state lists, for the commands that act on hosts. */
  hosting?: () => Hosting;
}

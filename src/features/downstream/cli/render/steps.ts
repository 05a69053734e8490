/** Keeps and guards downstream clusters while their files are rendered and pushed. */
import type { RenderSteps } from "../../../gitops/cli/render/render-steps.ts";
import { renderedClusterVerdicts } from "../../guards/rendered-clusters.ts";
import { renderedAccess } from "../../infrastructure/cluster-api-access.compat.ts";
import { formsIn } from "../../plan/talos-form.compat.ts";
import { deployedDownstream } from "../../resources/deployed.ts";
import { readForms, readStoredDownstream } from "./first-files.ts";
import { downstreamCommitProblems } from "./harmful-commits.ts";
import { keptInstallers } from "./running-installers.ts";
import { renderedWarnings, unstagedInFiles } from "./warnings.ts";

export default {
  async readStored(stack, draft, pinned, states) {
    const { installers, doubt } = await keptInstallers({ stack, earlier: draft.earlier, pinned }, states);
    return { installers, doubts: doubt ? [doubt] : [], stored: await readStoredDownstream(stack, draft, states) };
  },
  readRest: readForms,
  existing: ({ access, forms = [] }, inGit) => ({
    downstreamAccess: inGit ? (access ?? renderedAccess(inGit.texts)) : {},
    forms: () => formsIn(inGit?.delivered() ?? []) ?? forms,
  }),
  unstaged: unstagedInFiles,
  // Imported on demand, because it loads the engine.
  unapplied: async (plan, deployed) => (await import("./applied-files.ts")).unappliedClusters(plan, deployed),
  clustersIn: deployedDownstream,
  problems: downstreamCommitProblems,
  guards: renderedClusterVerdicts,
  warnings: renderedWarnings,
  wait: async (run, plan) => (await import("./applied-files.ts")).waitForMachines(run, plan),
} satisfies RenderSteps;

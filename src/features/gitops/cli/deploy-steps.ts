import type { DeploySteps } from "../../../cli/run/deploy-steps.ts";
import { outputsOf } from "../../../cli/run/up/preview.ts";
import { summaryOf } from "../../../cli/summary/stack-summary.ts";
import { requirePushAccess } from "./push-access.ts";

export default {
  async requireAccess(context, clusters) {
    if (context.request.push) await requirePushAccess(context, clusters);
  },
  /** Pushes the files for Argo CD or Flux before and after the deployment, in the order that their changes need. */
  async aroundDeployment(run, stack, deploy) {
    const { outcome, context } = run;
    if (!context.request.push || !run.plan) return deploy(stack);
    await (await import("./push.ts")).deployWithGit(run, stack, deploy);
    if (outcome.git) outcome.summary = await summaryOf(context.engine.folders, run.stack, await outputsOf(run, stack));
  },
  async afterPreview(run) {
    if (run.context.request.push) await (await import("./push.ts")).previewPush(run);
  },
} satisfies DeploySteps;

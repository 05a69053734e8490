import type { Status } from "../../../cli/run/status/feature-status.ts";
import { applicationCheck } from "./application-drift.ts";
import { compareWithGit } from "./git-status.ts";
import { reportPausedApplications } from "./paused-applications.ts";

export default {
  compareFiles: compareWithGit,
  finishStatus: ({ run }) => reportPausedApplications(run),
  finishUp: reportPausedApplications,
  chartCheck: (_run, plan, kubeconfig) => applicationCheck(plan, kubeconfig),
} satisfies Status;

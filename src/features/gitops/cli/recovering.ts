import type { Recovering } from "../../backups/cli/recovering.ts";

export default {
  afterDeploy: async (...args) => (await import("./recovered-git.ts")).finishFromGit(...args),
} satisfies Recovering;

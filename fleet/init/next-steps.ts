import { existsSync } from "node:fs";
import { join } from "node:path";
import { orrery } from "../../config/command-name.ts";
import { localBackendOf } from "../backend/local-backend.ts";
import { backendUrl, canBeCloud, hasLogin } from "../backend/login.ts";
import type { NewSite } from "./interview.ts";

/** Returns the lines with which `init` ends. They only have the steps that are still missing before `up`. */
export function nextSteps(folder: string, site: NewSite | undefined, env: NodeJS.ProcessEnv = process.env): string[] {
  const local = localBackendOf(folder);
  const hasPassphrase = local || env.PULUMI_CONFIG_PASSPHRASE || env.PULUMI_CONFIG_PASSPHRASE_FILE;
  const steps = [
    ...(site?.steps ?? []),
    ...(hasLogin(folder, env) ? [] : [`${orrery("exec")} pulumi login`]),
    ...(hasPassphrase || canBeCloud(backendUrl(folder, env)) ? [] : ["export PULUMI_CONFIG_PASSPHRASE_FILE=<file>"]),
    orrery("up"),
  ];
  return [
    "",
    ...(site?.summary ?? []),
    local
      ? `Back up ${local}: the state in it will have the keys of your clusters.`
      : `The state will be in the backend of your Pulumi login${hasLogin(folder, env) ? "" : ", once you have one"}: node_modules/orrery/docs/state.md`,
    ...(local && !existsSync(join(local, "passphrase"))
      ? [
          "Also back up the passphrase that your environment has now: it is not in that folder, and every command needs it.",
        ]
      : []),
    "",
    "Deploy the cluster on your hosts:",
    ...steps.map((step) => `  ${step}`),
    "",
    `Before that, \`${orrery("doctor")}\` can check the hosts, and \`${orrery("start")}\` can try the cluster in a simulated data center.`,
  ];
}

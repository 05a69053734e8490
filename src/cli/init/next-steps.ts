import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { orrery } from "../../config/command-name.ts";
import { invocation } from "../../config/hint-context.ts";
import { shellWord } from "../../model/shell-word.ts";
import { fileBackend } from "../backend/cli.ts";
import { localBackendOf } from "../backend/local-backend.ts";
import { backendUrl, canBeCloud, hasLogin, shownUrl } from "../backend/login.ts";
import { backendSource } from "../backend/missing-stack.ts";
import type { NewSite } from "./interview.ts";

/** The manual steps for a site that was created without an endpoint. With one, `init` does them itself. */
const beforeRealHosts = [
  "No host was contacted. Before you use real hosts, check the hosts, storages and network in the stack files.",
  "Also trust their certificates: node_modules/orrery/docs/first-cluster.md#certificates",
];

/** Returns the lines with which `init` ends. They only have the steps that are still missing before `up`. */
export function nextSteps(folder: string, site: NewSite | undefined, env: NodeJS.ProcessEnv = process.env): string[] {
  const local = localBackendOf(folder);
  const hasPassphrase = local || env.PULUMI_CONFIG_PASSPHRASE || env.PULUMI_CONFIG_PASSPHRASE_FILE;
  const url = backendUrl(folder, env);
  const state = local ? undefined : fileBackend(url, folder)?.folder;
  const needsOrganization = url !== undefined && canBeCloud(url) && !env.PULUMI_DEFAULT_ORGANIZATION;
  const steps = [
    ...(state && !existsSync(state) ? [`mkdir -p ${shellWord(state)}    # for the state; keep it out of Git`] : []),
    ...(site?.steps ?? []),
    ...(hasLogin(folder, env) ? [] : [`${orrery("exec")} pulumi login`]),
    ...(needsOrganization
      ? [
          `${orrery("exec")} pulumi org set-default <organization>    # otherwise, the state can go to your personal account`,
        ]
      : []),
    ...(hasPassphrase || canBeCloud(url) ? [] : ["export PULUMI_CONFIG_PASSPHRASE_FILE=<file>"]),
  ];
  const isUnconnected = site?.isConnected === false;
  const lab = ["Try the cluster in a simulated data center, without hosts or a login:", `  ${orrery("start")}`];
  return [
    ...firstLines(folder, site, env),
    ...(isUnconnected ? [...lab, "", ...beforeRealHosts] : []),
    local ? `Back up ${local}: the state in it will have the keys of your clusters.` : statePlace(folder, env),
    ...(local && !existsSync(join(local, "passphrase"))
      ? [
          "Also back up the passphrase that your environment has now: it is not in that folder, and every command needs it.",
        ]
      : []),
    "",
    ...(site?.toImport
      ? importLines(site.toImport, steps, !site.isBareMetal)
      : [
          `Deploy the cluster on your ${site?.isBareMetal ? "machines" : "hosts"}:`,
          ...[...steps, orrery("doctor"), orrery("up")].map((step) => `  ${step}`),
          ...(isUnconnected ? [] : ["", ...lab]),
        ]),
  ];
}

/** Returns the lines with which `init --lab` ends. The lab needs no backend and no credentials. */
export function labSteps(folder: string, site: NewSite, env: NodeJS.ProcessEnv = process.env): string[] {
  return [
    ...firstLines(folder, site, env),
    ...(site.isConnected
      ? ["The stack files describe simulated machines. For real ones, run init without --lab in another folder."]
      : beforeRealHosts),
    "",
    ...(site.toImport
      ? importLines(site.toImport, [], false)
      : [
          "Deploy the cluster in the lab, and check it:",
          `  ${orrery("up", { lab: true })}`,
          `  ${orrery("status", { lab: true })}`,
        ]),
  ];
}

function importLines({ stack, flags }: NonNullable<NewSite["toImport"]>, first: string[], hasHosts: boolean): string[] {
  const importFlags = flags.join(" ");
  const commands = [
    orrery("up shared"),
    orrery(`import ${stack} ${importFlags}`),
    ...(hasHosts ? [orrery("doctor")] : []),
    orrery(`preview ${stack}`),
  ];
  return [
    "Import the cluster. None of these commands changes a node:",
    ...[...first, ...commands].map((step) => `  ${step}`),
    "",
    "Once you have read the import's output and the preview, stop using your old tool, and take over:",
    `  ${orrery(`up ${stack}`)}`,
  ];
}

function firstLines(folder: string, site: NewSite | undefined, env: NodeJS.ProcessEnv): string[] {
  return [
    "",
    ...(site?.summary ?? []),
    ...(hasOrrery(folder)
      ? []
      : [`First install Orrery in ${folder}, because index.ts imports it: docs/site.md#installation`, ""]),
    ...(isElsewhere(folder, env) ? ["Run all further commands in the site:", `  cd ${shellWord(folder)}`, ""] : []),
  ];
}

/** After `init <folder>`, the user's shell is still in the clone, where the same commands would deploy the examples. */
function isElsewhere(folder: string, { INIT_CWD: shell }: NodeJS.ProcessEnv): boolean {
  return shell !== undefined && shell !== folder && invocation()?.folder === undefined;
}

function statePlace(folder: string, env: NodeJS.ProcessEnv): string {
  const page = "node_modules/orrery/docs/state.md";
  const source = backendSource(folder);
  if (source !== "pulumi login")
    return `The state will be in ${shownUrl(backendUrl(folder, env))}, which ${source} names: ${page}`;
  return (
    `The state will be in the backend of your Pulumi login${hasLogin(folder, env) ? "" : ", once you have one"}: ${page}\n` +
    "Set its URL as backend.url in Pulumi.yaml, so that a login for another project does not hide your clusters."
  );
}

/** With `--folder`, `init` can run from a clone or from another site. */
function hasOrrery(folder: string): boolean {
  const places = createRequire(join(folder, "index.ts")).resolve.paths("orrery") ?? [];
  return places.some((place) => existsSync(join(place, "orrery")));
}

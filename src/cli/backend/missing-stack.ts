/**
 * Describes the backend in which a stack was not found. `pulumi login` applies to all projects on a machine, so the
 * current login can be that of another project.
 * Source: github.com/pulumi/pulumi, v3.279.0: pkg/backend/httpstate/backend.go (`ParseStackReference`), and
 * pkg/cmd/pulumi/org/org.go (`get-default`).
 */
import { optionalDetail } from "../../model/observation.ts";
import { UsageError } from "../command-line/arguments.ts";
import { organizationsPage } from "../project/other-names.ts";
import { projectSettings } from "../project/project-settings.ts";
import { reportedUrl, runCli } from "./cli.ts";
import { backendUrl, canBeCloud, shownUrl } from "./login.ts";

export const backendPage = "docs/state.md#a-backend-for-a-team-or-for-ci";

export interface AskedBackend {
  /** Without credentials and parameters. */
  url: string;
  /** Only in Pulumi Cloud, and if the CLI has reported it. */
  organization?: string;
  selectedBy: "Pulumi.yaml" | "PULUMI_BACKEND_URL" | "pulumi login";
}

/** The stack is not deployed. `dispatch` appends the searched backend to the message. */
export class NotDeployed extends UsageError {}

/** Read at startup, because Orrery later sets the variable itself, to the absolute path of a file backend. */
const hasOwnVariable = Boolean(process.env.PULUMI_BACKEND_URL);

export function backendSource(project: string): AskedBackend["selectedBy"] {
  if (hasOwnVariable) return "PULUMI_BACKEND_URL";
  return projectSettings(project).backend?.url ? "Pulumi.yaml" : "pulumi login";
}

export async function askedBackend(project: string): Promise<AskedBackend> {
  const url = backendUrl(project) ?? (await reportedUrl(project));
  const organization = canBeCloud(url) ? await optionalDetail(defaultOrganization(project)) : undefined;
  return { url: shownUrl(url), ...(organization && { organization }), selectedBy: backendSource(project) };
}

/** Returns the owner of the stacks whose names have no organization. */
async function defaultOrganization(project: string): Promise<string> {
  const answer = (await runCli(["org", "get-default"], project)).trim();
  // Without a default, the CLI prints a sentence.
  return /^\S+$/.test(answer) ? answer : JSON.parse(await runCli(["whoami", "--json"], project)).user;
}

export function describeBackend({ url, organization, selectedBy }: AskedBackend): string {
  const place = `${organization ? `organization ${organization} of ` : ""}the backend ${url}`;
  const isLogin = selectedBy === "pulumi login";
  const page = organization ? organizationsPage : backendPage;
  const hint = organization || selectedBy !== "Pulumi.yaml" ? `; if the state is elsewhere, see ${page}` : "";
  return `searched ${place}, from ${isLogin ? "your last `pulumi login`" : selectedBy}${hint}`;
}

/** Returns the text to append to "not deployed". The lab has only one backend. */
export async function backendNote(project: string, isLab: boolean | undefined): Promise<string> {
  return isLab ? "" : ` (${describeBackend(await askedBackend(project))})`;
}

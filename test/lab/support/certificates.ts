import { runCli } from "../../../src/cli/backend/cli.ts";
import { type DeploymentResource, storedIn } from "../../../src/cli/state/format.ts";
import { authorityIn, withClient } from "../../../src/cli/state/key-edits.ts";
import { issueCertificate } from "../../../src/operations/certificates/client-certificate.ts";
import { runInLab } from "./lab-command.ts";
import type { TestSite } from "./site.ts";

/** Gives a state the client certificates that it would have after 13 months. Certificates use real time. */
export async function ageCertificates(stack: string, work: string, env: Record<string, string> = {}): Promise<void> {
  const state = JSON.parse(await runCli(["stack", "export", "--show-secrets", "--stack", stack], work, env));
  for (const api of ["talos", "kubernetes"] as const) {
    const { crt: ca, key } = authorityIn(storedIn(state), api);
    const group = api === "talos" ? "os:admin" : "system:masters";
    const [fromMs, untilMs] = [Date.now() - 395 * 86_400_000, Date.now() - 30 * 86_400_000];
    const credentials = { ca, ...issueCertificate({ crt: ca, key }, { user: "admin", group, fromMs, untilMs }) };
    const aged = (resource: DeploymentResource) => withClient(resource, ca, credentials);
    state.deployment.resources = state.deployment.resources.map(aged);
  }
  await runCli(["stack", "import", "--stack", stack], work, env, JSON.stringify(state));
}

/** Runs a command of the Orrery CLI, and returns both of its outputs. */
export async function runCommand(site: TestSite, line: string): Promise<{ code: number; text: string }> {
  const { code, stdout, stderr } = await runInLab(site.folder, line.split(" "));
  return { code, text: stdout + stderr };
}

import { clusterKey, describe, locate, stackFileName, usesProxmox } from "../../config/index.ts";
import { isTokenId, tokenIdRule } from "../../config/token-id.ts";
import { accountOf } from "../../proxmox/credentials.ts";
import { select } from "../cluster-state/stack-selection.ts";
import { UsageError } from "../command-line/arguments.ts";
import { commonOptions, defineCommand, exitCodes } from "../command-line/command.ts";
import type { Planned } from "../doctor/findings.ts";
import { print } from "../progress/terminal.ts";
import { projectFolder } from "../project/folders.ts";
import { narrowingScript, podTokens, tokenScript } from "../tokens/script.ts";

const ownToken = "orrery@pve!pulumi";

export default defineCommand({
  details: `Only reads the stack files, so it needs no credentials. Run the script as root on one host for each
endpoint. It creates any missing pools, roles, users and tokens that the stack files use, and prints the secrets of
the new tokens. For proxmox-csi, it reserves the VM ID 9999 with an empty VM.
Give each token its own user, because a role on a path replaces the roles that the user inherits there.`,
  tools: "none",
  examples: [
    ["Print the script, to read it before you run it on a host", "tokens"],
    ["Print a script that creates a second token for Orrery", "tokens --token-id 'orrery@pve!second'"],
    ["Print a script that restricts the token of proxmox-csi", "tokens --narrow 'kubernetes-csi@pve!csi'"],
  ],
  options: {
    "token-id": { type: "string", value: "id", description: `Orrery's own token (default: ${ownToken})` },
    narrow: { type: "string", value: "id", description: "remove the roles that this in-cluster token doesn't need" },
    ...commonOptions,
  },
  readsProgram: true,
  async run({ options: { "token-id": account = ownToken, narrow, ...options } }) {
    // The message omits the value, which can contain the secret.
    if (!isTokenId(account) || /^-|[=,;]|!.*!/.test(account)) {
      throw new UsageError(`--token-id must be a token such as ${ownToken}, without its secret (${tokenIdRule})`);
    }
    // Like `status`, it accepts missing secrets and credentials.
    const planned = select(projectFolder(options), { verb: "status", stacks: [], lab: options.lab });
    const wrongIds = Object.entries(planned.plans)
      .flatMap(([stack, { tolerated = [] }]) => locate(tolerated, stackFileName(stack), clusterKey))
      .filter(({ allowed }) => allowed === tokenIdRule);
    for (const reason of [...planned.skipped, ...wrongIds.map(describe)]) process.stderr.write(`warning: ${reason}\n`);
    if (narrow !== undefined) checkNarrowing(planned, narrow, [account, accountOf(process.env)]);
    const script = usesProxmox(planned.files.shared)
      ? narrow === undefined
        ? tokenScript(planned, account)
        : narrowingScript(planned, narrow)
      : "# the stack files have no hosts of Proxmox VE\n";
    await print(options.json ? `${JSON.stringify({ script }, undefined, 2)}\n` : script);
    return exitCodes.ok;
  },
});

/** @param own tokens that Orrery itself can use */
function checkNarrowing(planned: Planned & { skipped: readonly string[] }, token: string, own: string[]): void {
  const known = [...new Set(podTokens(planned).map(({ account }) => account))];
  const unread = Object.keys(planned.files.clusters).filter((stack) => !(stack in planned.plans));
  if (unread.length > 0 || planned.skipped.length > 0) {
    throw new UsageError("--narrow needs all stack files, because each can use the token; correct them first");
  }
  // The message omits the value, which can contain the secret.
  if (!known.includes(token)) {
    throw new UsageError(
      `--narrow must be a token of pods in the stack files: ${known.join(", ") || "they have none"}`,
    );
  }
  if (own.includes(token)) {
    throw new UsageError(`${token} is also Orrery's own token; name a new token for the pods in the stack file`);
  }
}

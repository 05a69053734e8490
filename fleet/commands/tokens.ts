import { clusterKey, describe, locate, stackFileName, usesProxmox } from "../../config/index.ts";
import { isTokenId, tokenIdRule } from "../../config/token-id.ts";
import { UsageError } from "../command-line/arguments.ts";
import { commonOptions, defineCommand, exitCodes } from "../command-line/command.ts";
import { select } from "../picture/stack-selection.ts";
import { print } from "../progress/terminal.ts";
import { projectFolder } from "../project/folders.ts";
import { tokenScript } from "../tokens/script.ts";

const ownToken = "orrery@pve!pulumi";

export default defineCommand({
  details: `Reads only the stack files, and needs no credentials. Run the script as root on one host of each endpoint. It creates the
pools, roles, users and tokens that the stack files use, keeps those that exist, and prints the secrets of new tokens.`,
  tools: "none",
  examples: [
    ["Print the script, to read it before you run it on a host", "tokens"],
    ["Print a script that creates a second token for Orrery", "tokens --token-id 'orrery@pve!second'"],
  ],
  options: {
    "token-id": { type: "string", value: "id", description: `Orrery's own token (default: ${ownToken})` },
    ...commonOptions,
  },
  async run({ options: { "token-id": account = ownToken, ...options } }) {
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
    const script = usesProxmox(planned.files.shared)
      ? tokenScript(planned, account)
      : "# the stack files have no hosts of Proxmox VE\n";
    await print(options.json ? `${JSON.stringify({ script }, undefined, 2)}\n` : script);
    return exitCodes.ok;
  },
});

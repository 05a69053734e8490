/** Reads from a router with OpenSSH, for guards. The provider makes all changes, but it cannot run a command in a preview. */
import { withPrivateFolder } from "../../../util/private-folder.ts";
import { run, type ToolResult } from "../../../util/run-tool.ts";

export interface RouterConnection {
  host: string;
  port: number;
  user: string;
  hostKey: string;
  privateKey: string;
}

const alias = "orrery-router";

/** Like the provider, the client ignores the user's configuration, agent and known hosts. */
const options = [
  "BatchMode=yes",
  "ConnectTimeout=10",
  "GlobalKnownHostsFile=/dev/null",
  `HostKeyAlias=${alias}`,
  "IdentitiesOnly=yes",
  "IdentityAgent=none",
  "LogLevel=ERROR",
  "StrictHostKeyChecking=yes",
  "UserKnownHostsFile=known_hosts",
].flatMap((option) => ["-o", option]);

/**
 * Runs a command with a script as its standard input, and returns its result regardless of the exit code.
 * @throws ToolError if it times out
 */
export function runOnRouter(connection: RouterConnection, command: string, script: string): Promise<ToolResult> {
  const { host, port, user, hostKey, privateKey } = connection;
  return withPrivateFolder(async (folder, cwd) => {
    // OpenSSH rejects a key without its last line break, which `pulumi config set` removes.
    await folder.write("key", `${privateKey.trim()}\n`);
    await folder.write("known_hosts", `${alias} ${hostKey}\n`);
    await folder.write("script", script);
    const args = ["-F", "/dev/null", ...options, "-i", "key", "-l", user, "-p", String(port), "--", host, command];
    return run("sh", ["-c", 'exec ssh "$@" <script', "sh", ...args], { cwd, what: `the router ${host}` });
  });
}

/** Returns whether there was no connection at all, as opposed to a failed login or command. */
export function isUnreachable({ code, stderr }: ToolResult): boolean {
  return code === 255 && /^ssh: (connect to host|Could not resolve hostname)/m.test(stderr);
}

/** Git servers on loopback, and a user's home with keys for them. */
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import type { IncomingMessage, ServerResponse } from "node:http";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { dirname, join } from "node:path";
import { buffer } from "node:stream/consumers";
import { testTool } from "../../tools/test-tools.ts";

export const password = "glpat-s3cret-t0ken";
export const passphrase = "correct $horse";

export type GitServers = Awaited<ReturnType<typeof startGitServers>>;

/** @param folder receives the keys */
export async function startGitServers(folder: string, repositories: string) {
  const bin = dirname(testTool("ssh"));
  for (const each of [folder, repositories]) mkdirSync(each, { recursive: true });
  const tool = (name: string, line: string, ...more: string[]) =>
    execFileSync(join(bin, name), [...line.split(" "), ...more], { cwd: folder, stdio: "pipe" });
  const read = (name: string) => readFileSync(join(folder, name), "utf8");
  for (const name of ["host", "key"]) tool("ssh-keygen", `-t ed25519 -f ${name} -N`, "");
  const [key, lockedKey] = [join(folder, "key"), join(folder, "locked")];
  copyFileSync(key, lockedKey);
  tool("ssh-keygen", "-p -a 1 -f locked -N", passphrase);
  const subject = "-subj /CN=git -addext subjectAltName=IP:127.0.0.1";
  tool("openssl", `req -x509 -newkey rsa:2048 -nodes -keyout tls.key -out tls.crt ${subject}`);

  const env = { PATH: process.env.PATH, HOME: folder };
  const args = [join(import.meta.dirname, "git-ssh-server.py"), join(folder, "host"), `${key}.pub`];
  const ssh = spawn(join(bin, "python"), args, {
    cwd: repositories,
    env: { ...env, REMOTE_USER: "ssh" },
    stdio: ["pipe", "pipe", "inherit"],
  });
  const sshPort = Number(String(await once(ssh.stdout, "data")));

  async function serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { url = "", method, headers } = request;
    const [user, given] = atob(headers.authorization?.split(" ")[1] ?? "").split(":");
    servers.logins.push(user ?? "");
    if (given !== password && (user || !servers.isPublic || url.includes("receive-pack"))) {
      response.writeHead(401, { "WWW-Authenticate": 'Basic realm="git"', "Content-Type": "text/plain" });
      return void response.end(`wrong password ${given}`);
    }
    const [PATH_INFO, QUERY_STRING] = url.split("?");
    const backend = spawn("git", ["http-backend"], {
      env: {
        ...env,
        PATH_INFO,
        QUERY_STRING,
        GIT_PROJECT_ROOT: repositories,
        GIT_HTTP_EXPORT_ALL: "1",
        GIT_PROTOCOL: headers["git-protocol"]?.toString(),
        REQUEST_METHOD: method,
        CONTENT_TYPE: headers["content-type"],
        HTTP_CONTENT_ENCODING: headers["content-encoding"],
        REMOTE_USER: user,
      },
    });
    request.pipe(backend.stdin);
    const output = await buffer(backend.stdout);
    const end = output.indexOf("\r\n\r\n");
    const lines = output.toString("utf8", 0, end).split("\r\n");
    const { Status = "200", ...fields } = Object.fromEntries(lines.map((line) => line.split(": ")));
    response.writeHead(Number.parseInt(Status, 10), fields).end(output.subarray(end + 4));
  }
  const https = createServer({ key: read("tls.key"), cert: read("tls.crt") }, serve);
  await once(https.listen(0, "127.0.0.1"), "listening");

  const servers = {
    https: `https://127.0.0.1:${(https.address() as AddressInfo).port}`,
    ssh: `ssh://git@127.0.0.1:${sshPort}`,
    key,
    lockedKey,
    /** Whether HTTPS needs no password for reading. */
    isPublic: false,
    /** The user of each HTTPS request. */
    logins: [] as string[],
    /** Creates a home, in which the file `identity` is the SSH key. Returns variables that hide the developer's own. */
    home(home: string): Record<string, string> {
      mkdirSync(join(home, "bin"), { recursive: true });
      const settings = [
        "HostName 127.0.0.1",
        `Port ${sshPort}`,
        "IdentityAgent none",
        `IdentityFile ${home}/identity`,
        `UserKnownHostsFile ${home}/known_hosts`,
      ];
      writeFileSync(join(home, "ssh_config"), `${settings.join("\n")}\n`);
      writeFileSync(join(home, "known_hosts"), `[127.0.0.1]:${sshPort} ${read("host.pub")}`);
      // OpenSSH ignores HOME.
      for (const [name, options] of Object.entries({ ssh: `-F '${home}/ssh_config'`, "ssh-keygen": "" }))
        writeFileSync(join(home, "bin", name), `#!/bin/sh\nexec '${bin}/${name}' ${options} "$@"\n`, { mode: 0o755 });
      writeFileSync(join(home, ".gitconfig"), "[user]\nname=Admin\nemail=admin@example.net\n");
      return {
        HOME: home,
        XDG_CONFIG_HOME: home,
        GIT_CONFIG_NOSYSTEM: "1",
        GIT_SSL_CAINFO: join(folder, "tls.crt"),
        no_proxy: "*",
      };
    },
    close(): void {
      ssh.stdin.end();
      https.close().closeAllConnections();
    },
  };
  return servers;
}

/** Sets up a repository to record the login of its last push, and returns a function that reads it. */
export function recordPusher(repository: string): () => string {
  writeFileSync(join(repository, "hooks/post-receive"), '#!/bin/sh\nprintf "$REMOTE_USER" >pusher\n', { mode: 0o755 });
  return () => readFileSync(join(repository, "pusher"), "utf8");
}

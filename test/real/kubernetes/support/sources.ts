/**
 * Serves a Git repository and charts to Argo CD and Flux under their usual URLs, so that the rendered files need no
 * changes. The server acts as their HTTPS proxy, but answers all requests itself.
 */
import { once } from "node:events";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { createServer as createTlsServer } from "node:https";
import type { AddressInfo } from "node:net";
import { basename, join } from "node:path";
import { archiveFile, type Chart } from "../../../../catalogue/charts/archive.ts";
import { downloadFromRepository } from "../../../../catalogue/charts/repository.ts";
import type { Servers } from "../../servers/servers.ts";
import { localSource } from "../../servers/support/controllers.ts";
import { answerGit } from "../../servers/support/git.ts";

/** Starts the server for all programs that `servers` starts afterwards. Returns the folder with the archives. */
export async function serveSources(
  servers: Servers,
  git: { url: string; folder: string },
  charts: Chart[],
): Promise<string> {
  const folder = await chartRepository(servers, charts);
  const hosts = [git.url, ...charts.map(({ repository }) => repository)].map((url) => new URL(url).hostname);
  const [certificate, key] = [join(servers.folder, "sources.crt"), join(servers.folder, "sources.key")];
  servers.run([
    ..."openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=sources".split(" "),
    ...["-addext", `subjectAltName=${hosts.map((host) => `DNS:${host}`).join()}`, "-keyout", key, "-out", certificate],
  ]);
  const server = createTlsServer({ cert: readFileSync(certificate), key: readFileSync(key) }, (request, response) => {
    const file = join(folder, basename(request.url ?? ""));
    if (request.headers.host === hosts[0]) answerGit(servers, git.folder)(request, response);
    else if (existsSync(file)) response.end(readFileSync(file));
    else response.writeHead(404).end();
  });
  const proxy = createServer().on("connect", (_, socket) => {
    socket.on("error", () => {}).write("HTTP/1.1 200 OK\r\n\r\n");
    server.emit("connection", socket);
  });
  await once(proxy.listen(0, "127.0.0.1").unref(), "listening");
  Object.assign(servers.env, {
    HTTPS_PROXY: `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`,
    SSL_CERT_FILE: certificate,
    GIT_SSL_CAINFO: certificate,
  });
  return folder;
}

async function chartRepository(servers: Servers, charts: Chart[]): Promise<string> {
  const folder = join(servers.folder, "charts");
  mkdirSync(folder);
  for (const chart of charts) {
    const local = localSource(archiveFile(chart));
    writeFileSync(join(folder, archiveFile(chart)), local ? readFileSync(local) : await downloadFromRepository(chart));
  }
  servers.run(["helm", "repo", "index", folder]);
  return folder;
}

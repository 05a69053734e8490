/** Argo CD's controllers and repository server, with a chart repository on loopback. */
import { once } from "node:events";
import { existsSync, mkdirSync, readFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { basename, join } from "node:path";
import type { Chart } from "../../../../catalogue/addon.ts";
import { freePort } from "../../../support/ports.ts";
import type { Servers } from "../servers.ts";
import { accountKubeconfig, chartFolder, install, type Release, render } from "./controllers.ts";

/** Starts Argo CD with the chart's configuration and roles. Its metrics port is open on all addresses. */
export async function startArgo(servers: Servers, release: Release): Promise<void> {
  install(servers, await render(servers, release), "argocd");
  startCollector(servers);
  await runArgo(servers);
}

/** Starts the programs of an Argo CD whose chart is installed. */
export async function runArgo(servers: Servers): Promise<void> {
  // The API server of Argo CD does not run here. It would create this project and this key.
  const any = {
    destinations: [{ server: "*", namespace: "*" }],
    clusterResourceWhitelist: [{ group: "*", kind: "*" }],
  };
  const metadata = { name: "default", namespace: "argocd" };
  servers.apply({
    apiVersion: "argoproj.io/v1alpha1",
    kind: "AppProject",
    metadata,
    spec: { sourceRepos: ["*"], ...any },
  });
  servers.kubectl('patch secret argocd-secret -n argocd -p {"stringData":{"server.secretkey":"test"}}');

  const [redis, repository] = [await freePort(), await freePort()];
  servers.start(["redis-server", "--bind", "127.0.0.1", "--port", `${redis}`, "--save", ""]);
  const start = (name: string, flags: string[], env = {}) =>
    servers.start(["argocd", "--logformat=text", ...flags], {
      ARGOCD_BINARY_NAME: name,
      TMPDIR: servers.folder,
      ...env,
    });
  const controller = (name: string, flags: string[]) =>
    start(name, flags, { ARGOCD_FAKE_IN_CLUSTER: "true", KUBECONFIG: accountKubeconfig(servers, "argocd", name) });
  const cache = `--redis=127.0.0.1:${redis}`;
  const metrics = async () => `--metrics-port=${await freePort()}`;
  start(
    "argocd-repo-server",
    [cache, "--address=127.0.0.1", `--port=${repository}`, "--metrics-address=127.0.0.1", await metrics()],
    { ARGOCD_GPG_ENABLED: "false", ARGOCD_ASK_PASS_SOCK: join(servers.folder, "ask-pass.sock") },
  );
  controller("argocd-application-controller", [cache, `--repo-server=127.0.0.1:${repository}`, await metrics()]);
  controller("argocd-applicationset-controller", [
    `--argocd-repo-server=127.0.0.1:${repository}`,
    ...["metrics", "probe", "webhook"].map((name) => `--${name}-addr=127.0.0.1:0`),
  ]);
}

/** Starts the garbage collector, which completes the deletions of Argo CD. */
export function startCollector(servers: Servers): void {
  const flags = ["--controllers=garbagecollector", "--leader-elect=false", "--secure-port=0"];
  servers.start(["kube-controller-manager", `--kubeconfig=${servers.env.KUBECONFIG}`, ...flags]);
}

/** Serves a repository with one chart. Returns its URL. */
export async function serveChart(servers: Servers, chart: Chart): Promise<string> {
  const folder = join(servers.folder, "charts");
  mkdirSync(folder);
  servers.run(["helm", "package", await chartFolder(chart), "--destination", folder]);
  servers.run(["helm", "repo", "index", folder]);
  const server = createServer(({ url = "" }, response) => {
    const file = join(folder, basename(url));
    if (existsSync(file)) response.end(readFileSync(file));
    else response.writeHead(404).end();
  });
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

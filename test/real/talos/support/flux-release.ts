/** A user's own HelmRelease, and its chart repository on this machine. */
import { hash } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import { packChart } from "../../../../src/addons/charts/archive.ts";
import { ownAddress } from "./bucket.ts";

const port = 18334;
const version = "1.0.0";

/** Pulumi waits until Flux can begin. It accepts no status of a HelmRelease that is still retrying. */
const annotations = { "pulumi.com/waitFor": "condition=Ready" };

/** Returns the objects for Flux. After each timeout, it uninstalls the chart and tries again. */
export function fluxRelease(name: string, timeout: string, address: string): object[] {
  const sourceRef = { kind: "HelmRepository", name };
  const chart = { spec: { chart: name, version, sourceRef } };
  const target = { releaseName: name, targetNamespace: name };
  return [
    {
      ...{ apiVersion: "source.toolkit.fluxcd.io/v1", kind: "HelmRepository", metadata: { name, annotations } },
      spec: { interval: "10m", url: `http://${address}:${port}` },
    },
    {
      ...{ apiVersion: "helm.toolkit.fluxcd.io/v2", kind: "HelmRelease", metadata: { name } },
      spec: { ...target, interval: "10m", timeout, chart, install: { remediation: { retries: -1 } } },
    },
  ];
}

/** Serves one chart, and returns the function that stops the server. @param files by their paths in the chart */
export async function serveChart(name: string, files: Record<string, string>): Promise<() => void> {
  const archive = packChart(name, version, files);
  const entry = { apiVersion: "v2", name, version, urls: ["chart.tgz"], digest: hash("sha256", archive) };
  const index = JSON.stringify({ apiVersion: "v1", entries: { [name]: [entry] } });
  const server = createServer(({ url }, response) => response.end(url === "/index.yaml" ? index : archive));
  await once(server.listen(port, ownAddress()), "listening");
  return () => void server.close();
}

/** Builds the programs of the nodes, and assembles the folder that a run uses. */
import { mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { buildPrograms, sourceFolder } from "../../programs/build.ts";
import {
  cilium,
  ciliumModule,
  ciliumVersion,
  coredns,
  kubernetes,
  kubernetesVersions,
} from "../../programs/kubernetes.ts";
import { kubernetesProvider } from "../../programs/kubernetes-provider.ts";
import { containerd, talos, talosModule, talosVersion } from "../../programs/talos.ts";
import { debianFolder, installDebian } from "./debian.ts";
import { writeImages } from "./images.ts";
import { writeRootFiles } from "./root-files.ts";

/** Address of the sandbox itself, from a range for documentation. No DNS or NTP server listens there. */
export const routerAddress = "192.0.2.1";
export const registryUrl = `http://${routerAddress}:5000`;

const gatewayApiModule = "sigs.k8s.io/gateway-api";
const registries = ["docker.io", "factory.talos.dev", "ghcr.io", "quay.io", "registry.k8s.io"];

/**
 * Only this step needs the package registries.
 * @param hasCluster whether a test creates a cluster. Machines in maintenance mode only need Talos.
 */
export async function buildNodes(hasCluster: boolean, signal: AbortSignal): Promise<void> {
  await installDebian(signal);
  // One at a time, so that the line with the progress shows the build that runs.
  for (const recipe of [talos, containerd]) await buildPrograms(recipe, signal);
  // A run also reads files from some modules, which Go's cache can have lost since the build.
  for (const module of [talosModule, `${talosModule}/pkg/machinery`]) await sourceFolder(talos, module);
  if (!hasCluster) return;
  for (const recipe of [...kubernetesVersions.map(kubernetes), cilium, coredns]) await buildPrograms(recipe, signal);
  await kubernetesProvider();
  for (const module of [ciliumModule, gatewayApiModule]) await sourceFolder(cilium, module);
}

/** Writes what driver.sh and inside.ts read. */
export async function assemble(run: string, hasCluster: boolean): Promise<void> {
  for (const name of ["logs", "nodes", "sources", "tmp"]) mkdirSync(join(run, name));
  symlinkSync(debianFolder, join(run, "debian"));
  await writeRootFiles(join(run, "talos"), routerAddress);
  writeFileSync(join(run, "talos-version"), talosVersion);
  writeFileSync(join(run, "images.json"), JSON.stringify(hasCluster ? await writeImages(join(run, "blobs")) : {}));
  const gatewayApi = hasCluster ? await linkCharts(join(run, "sources")) : undefined;
  const description = {
    kubernetes: kubernetesVersions,
    canReboot: true,
    registry: registryUrl,
    kubernetesProvider: hasCluster ? await kubernetesProvider() : undefined,
    release: { talos: talosVersion, cilium: ciliumVersion, gatewayApi },
    machine: {
      dnsServers: [routerAddress],
      ntpServers: [routerAddress],
      registryMirrors: Object.fromEntries(registries.map((name) => [name, [registryUrl]])),
    },
  };
  writeFileSync(join(run, "description.json"), JSON.stringify(description));
}

/**
 * Provides Cilium's chart, and the CRDs of the Gateway API that its operator is built with.
 * @returns the version of the Gateway API
 */
async function linkCharts(folder: string): Promise<string> {
  symlinkSync(join(await sourceFolder(cilium, ciliumModule), "install/kubernetes/cilium"), join(folder, "cilium"));
  const gatewayApi = await sourceFolder(cilium, gatewayApiModule);
  const standard = join(gatewayApi, "config/crd/standard");
  const texts = readdirSync(standard).map((name) => readFileSync(join(standard, name), "utf8"));
  writeFileSync(join(folder, "standard-install.yaml"), texts.join("---\n"));
  return basename(gatewayApi).replace("gateway-api@v", "");
}

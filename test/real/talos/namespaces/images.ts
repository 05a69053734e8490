/** Assembles the images that nodes pull. They have their programs at the same paths as the official ones. */
import { execFile } from "node:child_process";
import { createHash, hash } from "node:crypto";
import { createReadStream, mkdirSync, mkdtempSync, renameSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { pipeline } from "node:stream/promises";
import { promisify } from "node:util";
import { programsFolder, type Recipe, sourceFolder } from "../../programs/build.ts";
import {
  cilium,
  ciliumModule,
  ciliumVersion,
  coredns,
  kubernetes,
  kubernetesVersions,
} from "../../programs/kubernetes.ts";
import { talos } from "../../programs/talos.ts";
import { debianFolder } from "./debian.ts";

interface Descriptor {
  mediaType: string;
  digest: string;
  size: number;
}

/** Digests of the manifests, by patterns such as `siderolabs/kubelet:v1.36.8` or `pause:*`, without the registry. */
export type Images = Record<string, string>;

const oci = "application/vnd.oci.image";
export const manifestType = `${oci}.manifest.v1+json`;

const program = (recipe: Recipe, name: string): string => join(programsFolder(recipe), name);
const script = (name: string): string => join(import.meta.dirname, "files", `${name}.sh`);

/** @param blobs folder for the layers and manifests, which are named after their digests */
export async function writeImages(blobs: string): Promise<Images> {
  mkdirSync(blobs);
  const images: Images = {};
  const files = (sources: Record<string, string>): Promise<Descriptor> => layerOfFiles(blobs, sources);
  const add = (name: string, layers: Descriptor[], entrypoint?: string[]): void => {
    images[name] = writeManifest(blobs, layers, entrypoint);
  };

  const busyboxFile = join(debianFolder, "usr/bin/busybox");
  const busybox = await files({ "bin/busybox": busyboxFile, "bin/sh": busyboxFile });
  add("pause:*", [busybox], ["/bin/busybox", "sleep", "inf"]);
  add("library/busybox:*", [busybox]);
  add("*-installer/*", [busybox]);
  add("siderolabs/flannel:*", [busybox, await files({ "bin/cp": busyboxFile, "opt/bin/flanneld": script("idle") })]);
  add("kube-proxy:*", [busybox, await files({ "usr/local/bin/kube-proxy": script("idle") })]);
  add("etcd:*", [await files({ "usr/local/bin/etcd": program(talos, "etcd") })]);
  add("coredns/coredns:*", [await files({ coredns: program(coredns, "coredns") })], ["/coredns"]);

  const without = (...names: string[]): Promise<Descriptor> =>
    layer(
      blobs,
      debianFolder,
      ["./dev/*", "cni", "perl*", ...names].map((name) => `--exclude=${name}`),
    );
  // Only Cilium's agent needs the compiler, which is two thirds of the system.
  const debian = await without("llvm-*", "libLLVM*", "libclang*", "libicu*", "libz3*");
  for (const version of kubernetesVersions) {
    const built = kubernetes(version);
    for (const name of ["kube-apiserver", "kube-controller-manager", "kube-scheduler"]) {
      add(`${name}:v${version}`, [await files({ [`usr/local/bin/${name}`]: program(built, name) })]);
    }
    const kubelet = { "usr/local/bin/kubelet": script("kubelet"), "usr/libexec/kubelet": program(built, "kubelet") };
    add(`siderolabs/kubelet:v${version}`, [debian, await files(kubelet)]);
  }

  const operator = "cilium-operator-generic";
  add(`cilium/operator-generic:v${ciliumVersion}`, [
    await files({ [`usr/bin/${operator}`]: program(cilium, operator) }),
  ]);
  add(`cilium/cilium:v${ciliumVersion}`, [await without(), await files(await agentFiles())]);
  add("cilium/cilium-envoy:*", [busybox, await files({ "usr/bin/cilium-envoy-starter": script("envoy") })]);
  return images;
}

/** Source: github.com/cilium/cilium, v1.20.5: images/cilium/Dockerfile. */
async function agentFiles(): Promise<Record<string, string>> {
  const source = await sourceFolder(cilium, ciliumModule);
  const programs = ["cilium-agent", "cilium-dbg", "cilium-sysctlfix", "cilium-health-responder"];
  return {
    ...Object.fromEntries(programs.map((name) => [`usr/bin/${name}`, program(cilium, name)])),
    "usr/bin/clang": join(debianFolder, "usr/lib/llvm-22/bin/clang"),
    "opt/cni/bin/cilium-cni": program(cilium, "cilium-cni"),
    "var/lib/cilium/bpf": join(source, "bpf"),
    "init-container.sh": join(source, "images/cilium/init-container.sh"),
    "install-plugin.sh": join(source, "plugins/cilium-cni/install-plugin.sh"),
    "cni-uninstall.sh": join(source, "plugins/cilium-cni/cni-uninstall.sh"),
  };
}

/** @param sources of the files and folders, by their paths in the image */
function layerOfFiles(blobs: string, sources: Record<string, string>): Promise<Descriptor> {
  const links = mkdtempSync(join(blobs, "links-"));
  for (const [path, source] of Object.entries(sources)) {
    mkdirSync(dirname(join(links, path)), { recursive: true });
    symlinkSync(source, join(links, path));
  }
  return layer(blobs, links, ["--dereference", "--mode=755"]);
}

async function layer(blobs: string, folder: string, options: string[]): Promise<Descriptor> {
  const [file, sha256] = [join(blobs, "layer.tar"), createHash("sha256")];
  await promisify(execFile)("tar", ["--create", "--file", file, "--directory", folder, ...options, "."]);
  await pipeline(createReadStream(file, { highWaterMark: 2 ** 20 }), sha256);
  const [digest, { size }] = [`sha256:${sha256.digest("hex")}`, statSync(file)];
  renameSync(file, join(blobs, digest));
  return { mediaType: `${oci}.layer.v1.tar`, digest, size };
}

function writeManifest(blobs: string, layers: Descriptor[], entrypoint?: string[]): string {
  const write = (mediaType: string, value: object): Descriptor => {
    const text = JSON.stringify(value);
    const digest = `sha256:${hash("sha256", text)}`;
    writeFileSync(join(blobs, digest), text);
    return { mediaType, digest, size: Buffer.byteLength(text) };
  };
  const config = write(`${oci}.config.v1+json`, {
    architecture: process.arch === "x64" ? "amd64" : process.arch,
    os: "linux",
    config: { Entrypoint: entrypoint, Env: ["PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"] },
    rootfs: { type: "layers", diff_ids: layers.map(({ digest }) => digest) },
  });
  return write(manifestType, { schemaVersion: 2, mediaType: manifestType, config, layers }).digest;
}

/**
 * Assembles the files that Talos has on top of Debian's.
 * Source: github.com/siderolabs/talos, v1.14.1: the stage `rootfs-base-amd64` of the Dockerfile.
 */
import { cpSync, mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { programsFolder, sourceFolder } from "../../programs/build.ts";
import { containerd, talos, talosModule } from "../../programs/talos.ts";
import { debianFolder } from "./debian.ts";

const folders =
  `machine mnt system usr/lib/modules usr/share/spdx usr/local/lib/kubelet/credentialproviders opt/containerd/bin opt/containerd/lib
  etc/cni etc/cri/conf.d/hosts etc/kubernetes etc/ssl/certs etc/selinux/targeted/contexts/files`.split(/\s+/);

const cniPlugins = ["bridge", "host-local", "loopback", "portmap"];

/** @param nameServer of the node itself, which Talos does not manage in a container */
export async function writeRootFiles(root: string, nameServer: string): Promise<void> {
  const source = await sourceFolder(talos, talosModule);
  const machinery = await sourceFolder(talos, `${talosModule}/pkg/machinery`);
  const copies = {
    "usr/sbin/init": join(programsFolder(talos), "machined"),
    "usr/bin/containerd": join(programsFolder(containerd), "containerd"),
    "usr/bin/containerd-shim-runc-v2": join(programsFolder(containerd), "containerd-shim-runc-v2"),
    "usr/bin/runc": join(import.meta.dirname, "files/runc.sh"),
    "usr/libexec/runc": join(debianFolder, "usr/sbin/runc"),
    "etc/containerd/config.toml": join(source, "hack/containerd.toml"),
    "etc/cri/containerd.toml": join(source, "hack/cri-containerd.toml"),
    "etc/cri/conf.d/00-base.part": join(source, "hack/cri-plugin.part"),
    "etc/nfsmount.conf": join(source, "hack/nfsmount.conf"),
    "etc/os-release": join(machinery, "version/os-release"),
    ...Object.fromEntries(cniPlugins.map((name) => [`opt/cni/bin/${name}`, join(debianFolder, "usr/lib/cni", name)])),
  };
  const texts = {
    "usr/etc/in-container": "",
    "etc/extensions.yaml": "",
    "etc/resolv.conf": `nameserver ${nameServer}\n`,
  };
  const links = {
    "usr/bin/init": "../sbin/init",
    "usr/sbin/runc": "../bin/runc",
    "usr/bin/iptables": "../sbin/iptables-nft",
    "usr/bin/ip6tables": "../sbin/ip6tables-nft",
    "etc/pki": "ssl",
    "etc/ca-certificates": "ssl",
    "etc/ssl/certs/ca-certificates": "ca-certificates.crt",
  };
  for (const folder of [...folders, ...Object.keys({ ...copies, ...texts, ...links }).map(dirname)]) {
    mkdirSync(join(root, folder), { recursive: true });
  }
  for (const [path, from] of Object.entries(copies)) cpSync(from, join(root, path));
  for (const [path, text] of Object.entries(texts)) writeFileSync(join(root, path), text);
  for (const [path, target] of Object.entries(links)) symlinkSync(target, join(root, path));
}

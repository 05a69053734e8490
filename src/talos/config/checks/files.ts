/**
 * Reports entries of `machine.files` that fail the boot, and mounts that keep the kubelet from starting.
 * Source: github.com/siderolabs/talos, v1.13.9: `WriteUserFiles` in internal/app/machined/pkg/runtime/v1alpha1,
 * internal/app/machined/pkg/system/services/kubelet.go, and the root file system in the Dockerfile.
 */
import { posix } from "node:path";
import { containerdFile } from "../containerd.ts";
import { isDeletion, isWritten, listAt } from "../patches/stack-patches.ts";
import type { Check, MachineConfigProblem, Subject } from "./subject.ts";

const filesOfTalos = [
  containerdFile,
  ...`nfsmount.conf containerd/config.toml cri/containerd.toml cri/conf.d/00-base.part cri/conf.d/01-registries.part
    cri/conf.d/base-spec.json lvm/lvm.conf os-release localtime resolv.conf hosts machine-id iscsi/initiatorname.iscsi
    nvme/hostid nvme/hostnqn ssl/certs/ca-certificates ssl/certs/ca-certificates.crt`
    .split(/\s+/)
    .map((name) => `/etc/${name}`),
];

/** Reports files that are changed before they exist. */
export const missingFiles: Check = (subject) => {
  const earlier = new Set<unknown>();
  return listAt(subject.main, "machine.files").flatMap(({ path, op }) => {
    const name = String(path);
    const isCreated = earlier.has(path);
    earlier.add(path);
    if (op === "create" || isCreated || filesOfTalos.includes(name)) return [];
    const at = entryPath(subject, "machine.files", (file) => file.path === path && file.op === op);
    if (/^\/(var|etc\/kubernetes\/manifests)\//.test(name)) {
      const message = "needs an existing file, so a new node would not boot";
      return at.map((place): MachineConfigProblem => ({ path: `${place}.op`, value: op, message, allowed: "create" }));
    }
    const message = "is not a file of Talos; nodes only boot if an extension provides it";
    return at.map((place): MachineConfigProblem => ({ path: `${place}.path`, value: path, message, isWarning: true }));
  });
};

/**
 * Reports kubelet mounts whose source is in Talos' read-only root file system, where Talos fails to create the folder.
 */
export const unwritableMounts: Check = (subject) =>
  listAt(subject.main, "machine.kubelet.extraMounts").flatMap(({ source }) => {
    if (typeof source !== "string" || !source.startsWith("/")) return [];
    const folder = posix.normalize(source);
    if (/^\/((var|run|sys|dev|proc|etc|usr|lib|lib64|bin|sbin|opt|system|tmp)(\/|$)|(mnt\/?)?$)/.test(folder))
      return [];
    const message = "is a folder that Talos cannot create, and the kubelet would not start";
    return entryPath(subject, "machine.kubelet.extraMounts", (mount) => mount.source === source).map((place) => ({
      path: `${place}.source`,
      value: source,
      message,
      allowed: "a folder below /var",
    }));
  });

/** Returns the path of the last matching entry of a list in the patches of the stack file; empty without one. */
export function entryPath(
  { patches }: Subject,
  list: string,
  matches: (entry: Record<string, unknown>) => boolean,
): string[] {
  return patches
    .filter(isWritten)
    .flatMap(({ path, content }) =>
      listAt(content, list).flatMap((entry, index) =>
        !isDeletion(entry) && matches(entry) ? `${path}.${list}[${index}]` : [],
      ),
    )
    .slice(-1);
}

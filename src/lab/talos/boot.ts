/**
 * What Talos only detects on the machine: the disk to install to, and files that fail the boot.
 * Source: github.com/siderolabs/talos, v1.13.9: `Install` and `WriteUserFiles` in
 * internal/app/machined/pkg/runtime/v1alpha1/v1alpha1_sequencer_tasks.go.
 */
import { posix } from "node:path";
import { selects } from "../../operations/observed/install-disk.ts";
import { specOf } from "./disks.ts";
import type { LabDisk, MachineHardware, Yaml } from "./interface.ts";
import type { ConfigurationFacts } from "./state.ts";

const containerdFile = "/etc/cri/conf.d/20-customization.part";

/** Returns why Talos cannot write the entries of `machine.files` on a new node; undefined if it can. */
export function filesError(files: Yaml[] = []): string | undefined {
  const written = new Set<string>();
  for (const { path, op } of files) {
    const isInVar = /^\/*var\//.test(path);
    if (!["create", "append", "overwrite"].includes(op)) return `unknown operation for file "${path}": "${op}"`;
    if (op !== "create" && isInVar && !written.has(path)) return `file must exist: "${path}"`;
    if (path === containerdFile && written.has(path)) {
      return "resource EtcFileSpecs.files.talos.dev(files/cri/conf.d/20-customization.part@1) already exists";
    }
    const isSpecial = path === containerdFile || posix.dirname(path) === "/etc/kubernetes/manifests";
    if (op === "create" && !isInVar && !isSpecial) return `create operation not allowed outside of /var: "${path}"`;
    written.add(path);
  }
  return undefined;
}

/** Returns the disk to install to, whatever it contains. A disk without a bus path has any. */
export function installDiskOf({ disks }: MachineHardware, facts: ConfigurationFacts): LabDisk | undefined {
  const { installSelector, installBusPath, installConditions, installDisk = "" } = facts;
  return disks
    .toSorted((one, other) => one.name.localeCompare(other.name))
    .find((disk) => {
      const spec = specOf(disk);
      if (spec.readonly || spec.cdrom) return false;
      return selects(
        installSelector ? { ...installConditions, busPath: (spec.bus_path && installBusPath) || "*" } : installDisk,
        spec,
      );
    });
}

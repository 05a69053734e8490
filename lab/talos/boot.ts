/**
 * What Talos only detects on the machine: the disk to install to, and files that fail the boot.
 * Source: github.com/siderolabs/talos, v1.13.9: `Install` and `WriteUserFiles` in
 * internal/app/machined/pkg/runtime/v1alpha1/v1alpha1_sequencer_tasks.go.
 */
import { posix } from "node:path";
import type { MachineHardware, Yaml } from "./interface.ts";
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

/** Returns the disk to install to, if the machine boots from it. Of a selector, only the bus path counts. */
export function installDiskOf({ disks }: MachineHardware, facts: ConfigurationFacts): string | undefined {
  const { installSelector, installBusPath = "*", installDisk } = facts;
  const pattern = new RegExp(`^${installBusPath.split("*").map(escaped).join(".*")}$`);
  const disk = disks
    .toSorted((one, other) => one.name.localeCompare(other.name))
    .find(({ name, busPath }) =>
      installSelector ? busPath === undefined || pattern.test(busPath) : `/dev/${name}` === installDisk,
    );
  return disk?.isData ? undefined : disk?.name;
}

function escaped(text: string): string {
  return text.replace(/[^\w]/g, "\\$&");
}

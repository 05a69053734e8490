/** Does in the lab what a user or another tool does between two commands. */
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { readStackFiles } from "../../../src/config/load.ts";
import { ClusterApi } from "../../../src/lab/kubernetes/api.ts";
import { openLab, siteOf } from "../../../src/lab/lab.ts";
import type { WorldState } from "../../../src/lab/world/state.ts";

export interface Hands {
  /** API of the site's first cluster. */
  api: ClusterApi;
  /** Runs a command line with the stack's kubeconfig. */
  shell: (line: string) => Promise<unknown>;
  /** Gives the controllers time to finish their work. */
  settle: () => Promise<void>;
}

export async function byHand(site: { folder: string }, stack: string, work: (hands: Hands) => unknown): Promise<void> {
  const folder = join(site.folder, ".orrery/lab");
  const lab = await openLab({ folder, site: siteOf(readStackFiles(site.folder)) });
  const env = { ...process.env, ...lab.env, KUBECONFIG: join(folder, stack, "kubeconfig") };
  const shell = (line: string) => promisify(execFile)("sh", ["-c", line], { env });
  const settle = async () => {
    await shell("kubectl get nodes");
    await lab.world.clock.sleep(90_000);
    await shell("kubectl get nodes");
  };
  try {
    const [cluster = assert.fail("no cluster")] = Object.values(lab.world.state.parts.kubernetes?.clusters ?? {});
    await work({ api: new ClusterApi(lab.world, cluster), shell, settle });
  } finally {
    await lab.close();
  }
}

/** Returns for each bound claim the machines whose disks have its data, whatever the storage reports. */
export function realCopies({ parts }: WorldState): Record<string, string[]> {
  const disks = [
    ...Object.entries(parts.talos?.machines ?? {}).map(([key, each]) => ({
      key,
      files: { ...each.systemFiles, ...each.dataFiles },
    })),
    ...Object.values(parts.proxmox?.vms ?? {}).map(({ vmId, dataFiles = {} }) => ({
      key: `vm/${vmId}`,
      files: dataFiles,
    })),
  ];
  const objects = Object.values(parts.kubernetes?.clusters ?? {}).flatMap((each) => Object.values(each.objects));
  return Object.fromEntries(
    objects
      .filter(({ kind, spec }) => kind === "PersistentVolumeClaim" && spec?.volumeName)
      .map(({ metadata, spec }) => [
        `${metadata.namespace}/${metadata.name}`,
        disks.flatMap(({ key, files }) => (Object.values(files).includes(spec.volumeName) ? key : [])).sort(),
      ]),
  );
}

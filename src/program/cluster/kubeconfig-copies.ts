/**
 * Deletes the kubeconfigs that the Kubernetes provider leaves in the temporary folder.
 * `orrery` gives the engine a separate folder. With plain Pulumi, only the program can delete the copies.
 * Source: github.com/pulumi/pulumi-kubernetes, provider/pkg/provider/util.go (`writeKubeconfigToFile`).
 */

import { lstatSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type * as pulumi from "@pulumi/pulumi";
import { bestEffort } from "../../model/observation.ts";
import { whenSettled } from "../../operations/hooks/hooks.ts";
import { type OwnProcess, ownProcesses } from "../../util/own-processes.ts";
import { commandRun } from "../command-run.ts";

const kubeconfigs = new Set<string>();

/** Tolerance for the start time of a process, which is only known roughly. */
const clockErrorMs = 5000;

/**
 * Deletes the copies when the program exits. The provider no longer needs them then, because a program with hooks runs
 * until Pulumi's last step has finished.
 */
export function deleteCopiesAtExit(kubeconfig: pulumi.Output<string>): void {
  if (commandRun.getStore()) return;
  const watch = (text: string): void => {
    if (kubeconfigs.size === 0)
      process.on("exit", () => deleteCopies([...kubeconfigs], tmpdir(), performance.timeOrigin, ownProcesses()));
    kubeconfigs.add(text);
  };
  // Without a kubeconfig, the provider does not start, and the engine reports why.
  void bestEffort(whenSettled(kubeconfig).then(watch));
}

/**
 * Deletes the provider's copies: files with its naming pattern that belong to this user, and contain the client key of
 * one of the `originals`. A copy is deleted if it's newer than `sinceMs`, and so from this run. It's also deleted if
 * it's older than every running provider, as after a killed run.
 * @param running the user's running processes; without them, only files newer than `sinceMs` are deleted
 */
export function deleteCopies(
  originals: readonly string[],
  folder: string,
  sinceMs: number,
  running?: OwnProcess[],
): void {
  const providers = running?.filter(({ text }) => /^[^\0]*pulumi-resource-kubernetes/.test(text));
  const isAbandoned = (timeMs: number) => providers?.every(({ startMs }) => timeMs < startMs - clockErrorMs);
  const keys = originals.flatMap((text) => /client-key-data"?: *"?([\w+/=]+)/.exec(text)?.[1] ?? []);
  try {
    for (const name of readdirSync(folder).filter((each) => /^kubeconfig\d{5,10}$/.test(each))) {
      const path = join(folder, name);
      const file = lstatSync(path, { throwIfNoEntry: false });
      if (!file?.isFile() || file.uid !== process.getuid?.()) continue;
      if (file.mtimeMs < sinceMs && !isAbandoned(file.mtimeMs)) continue;
      if (keys.some((key) => readFileSync(path, "utf8").includes(key))) rmSync(path, { force: true });
    }
  } catch (error) {
    process.stderr.write(`cannot delete the copies of the kubeconfig in ${folder}: ${(error as Error).message}\n`);
  }
}

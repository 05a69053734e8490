/** Gives this process a `talosctl` that reaches the machines, before the site has any file. */
import { stackFileName } from "../../../config/load.ts";
import { sharedStack } from "../../../program/names.ts";
import { findOnPath } from "../../../setup/programs.ts";
import { withPrivateFolder } from "../../../util/private-folder.ts";
import { talosctlProgram } from "../../../util/required-tools.ts";
import { installTalosctl } from "../../context/install-tools.ts";
import { probeInLab } from "../../doctor/addresses.ts";
import { enterLabWithMachines } from "../../lab/enter-lab.ts";
import { foldersOf } from "../../project/folders.ts";
import { type IsAnswering, isAnswering } from "../free-addresses.ts";
import { firstRelease } from "../templates.ts";
import { sharedText } from "./stack-files.ts";

interface Place {
  /** Folder of the site, if the machines are simulated. */
  lab?: string;
  addresses: string[];
  /** Whether simulated machines enforce it. */
  secureBoot: boolean;
}

/** @param work gets the function that checks whether an address is in use */
export async function withMachines<T>(
  { lab, addresses, secureBoot }: Place,
  work: (isAnswering: IsAnswering) => Promise<T>,
): Promise<T> {
  if (lab) {
    const entered = await enterLabWithMachines(foldersOf(lab, true), addresses, firstRelease.talos, secureBoot);
    return work(async (address) => (await probeInLab(address)) === "open").finally(() => entered.close());
  }
  // Any version can read resources.
  if (talosctlProgram(firstRelease.talos) === "talosctl" && !findOnPath("talosctl", process.env)) {
    await withPrivateFolder(async ({ write }, folder) => {
      await write(stackFileName(sharedStack), sharedText([], {}));
      await installTalosctl(folder);
    });
  }
  return work(isAnswering);
}

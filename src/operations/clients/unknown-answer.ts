/** Handles answers of a Talos version that is newer than Orrery. Retrying cannot help, so the error ends any wait. */
import { minorsAhead, supportedTalos } from "../../config/compatibility.ts";
import { LastingError } from "../../util/wait.ts";

export class UnknownAnswer extends LastingError {
  /** @param talos the Talos version that the cluster is meant to run */
  constructor(talos: string, problem: string) {
    const newest = supportedTalos.at(-1);
    const remedy =
      minorsAhead(talos) > 0 ? `Orrery only supports Talos up to ${newest}, so update Orrery` : "update Orrery";
    super(`Orrery does not understand Talos ${talos}: ${problem}; ${remedy}`);
  }
}

/** Source: github.com/siderolabs/talos, v1.15.0: `ServiceState` in internal/app/machined/pkg/system/events. */
export const serviceStates = "Initialized Starting Preparing Waiting Running Stopping Finished Failed Skipped".split(
  " ",
);

/** Source: github.com/siderolabs/talos, v1.15.0: `MachineStage` in pkg/machinery/resources/runtime. */
export const machineStages = [
  ...["unknown", "booting", "installing", "maintenance", "running"],
  ...["rebooting", "shutting down", "resetting", "upgrading"],
];

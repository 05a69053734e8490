/** Refuses a run whose machine configurations an unsuitable `talosctl` would generate. */
import { orrery } from "../../../config/command-name.ts";
import { hasDocuments } from "../../../talos/config/forms/versions.ts";
import { suitableTalosctl } from "../../../util/required-tools.ts";

export function talosctlProblem(talos: string): { message: string; hint: string } | undefined {
  // Pulumi's Talos provider generates the configurations of earlier Talos versions, and the simulated nodes of the lab
  // accept those of any `talosctl`.
  if (!hasDocuments(talos) || process.env.ORRERY_LAB !== undefined) return undefined;
  if (suitableTalosctl(talos)) return undefined;
  return {
    message: `talosctl ${talos} is not installed, and another version would generate other machine configurations`,
    hint: `run \`${orrery("setup")}\`, or put talosctl ${talos} on the PATH`,
  };
}

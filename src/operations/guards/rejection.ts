import { Command } from "@pulumi/command/local/command.js";
import { RunError, runtime } from "@pulumi/pulumi";
import { annotateErrorsIn } from "../../config/annotations.ts";
import { isUsersUpdate } from "../../model/engine-command.ts";
import { probePrefix } from "../../model/guards.ts";
import { engineCommand } from "../hooks/engine-command.ts";
import { hookLog, resourceHook, whenKnown } from "../hooks/hooks.ts";
import { refusalNote } from "../sdk-patches/whole-program.ts";

const earlyEnd = "the preview has ended early, so further guards have not run and can refuse other changes";

export function warnOfEarlyEnd(): void {
  if (runtime.isDryRun()) hookLog("warn")(earlyEnd);
}

/** Returns whether Pulumi's command line shows an update without `--target`. */
function isWholeUpdate(): boolean {
  const command = engineCommand();
  return isUsersUpdate(command) && command.selection.targets.length === 0;
}

/**
 * Fails an `up` or a preview, but returns during a destroy, a refresh and an update with `--target`. If the command
 * line does not show the kind of run, it registers a dummy resource whose creation hook throws. The runs that must
 * continue create no new resources, so they never call that hook.
 * Source: github.com/pulumi/pulumi, v3.259.0: pkg/resource/deploy/step_generator.go (`destroyMode`).
 * @param name of the resource, which is never created
 */
export async function rejectUnlessDestroyed(name: string, problem: string): Promise<void> {
  if (isWholeUpdate()) {
    annotateErrorsIn(problem);
    warnOfEarlyEnd();
    throw new RunError(problem);
  }
  let isRejected = false;
  const note = refusalNote();
  const warn = runtime.isDryRun() ? hookLog("warn") : undefined;
  const reject = async (): Promise<never> => {
    isRejected = true;
    note();
    annotateErrorsIn(problem);
    warn?.(earlyEnd);
    throw new Error(problem);
  };
  const hook = resourceHook(`${name}-check`, reject, { onDryRun: true });
  const { urn } = new Command(name, { addPreviousOutputInEnv: false }, { hooks: { beforeCreate: [hook] } });
  await whenKnown(urn);
  // With `--continue-on-error`, the engine lets the program continue after the failed step.
  if (isRejected) throw new RunError("a refused run cannot continue");
}

/**
 * Returns whether this previews a whole update, which {@link rejectUnlessDestroyed} would fail, and not a destroy or an
 * update with `--target`. If needed, it registers a probe resource, and checks whether Pulumi plans to create it. After
 * `true`, the caller must fail the preview, because the plan can contain the probe. A component would not work as the
 * probe, because a destroy also creates components.
 */
export async function previewsWholeUpdate(name: string): Promise<boolean> {
  if (isWholeUpdate()) return true;
  let isCreated = false;
  const note = (): void => {
    isCreated = true;
  };
  const beforeCreate = [resourceHook(`${name}-check`, note, { onDryRun: true })];
  await whenKnown(new Command(probePrefix + name, { addPreviousOutputInEnv: false }, { hooks: { beforeCreate } }).urn);
  return isCreated;
}

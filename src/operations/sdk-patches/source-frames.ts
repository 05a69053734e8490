/**
 * Keeps Orrery's stack frames out of the errors of steps. The engine prints where a resource was constructed below each
 * such error, including the refusal of a hook. Pulumi has no public way to omit frames, so this file wraps the SDK's
 * `getStackTrace`. If an SDK changes that, only the frames return.
 * Delete this file when a component can mark its frames as those of a library.
 * Source: github.com/pulumi/pulumi, v3.280.0: pkg/resource/deploy/registration_diagnostics.go.
 */
import { createRequire } from "node:module";
import { pathToFileURL } from "node:url";
import { projectFolder } from "../../setup/places.js";

type Frame = { uri: string; module?: string; origin?: string } | undefined;

const ownFolder = `${pathToFileURL(projectFolder).href}/`;

let isPatched = false;

export function hideOwnFrames(): void {
  if (isPatched) return;
  isPatched = true;
  const sdk = createRequire(import.meta.url)("@pulumi/pulumi/runtime/stackTrace.js");
  const { getStackTrace } = sdk;
  sdk.getStackTrace = (skip: number): Frame[] => withoutOwnFrames(getStackTrace(skip + 1));
}

/** Returns no frames for one of Orrery's resources. A user's resource keeps those of the user's code. */
export function withoutOwnFrames(frames: Frame[]): Frame[] {
  const isOwn = (frame: Frame): boolean =>
    Boolean(frame?.uri.startsWith(ownFolder) && !frame.uri.startsWith(`${ownFolder}node_modules/`));
  if (isOwn(frames.find((frame) => frame && !frame.module?.startsWith("@pulumi")))) return [];
  // Mark Orrery's frames as the runtime's, which the engine skips. They cannot be removed, because the SDK selects a
  // frame by its position.
  return frames.map((frame) => (frame && isOwn(frame) ? { ...frame, origin: "runtime" } : frame));
}

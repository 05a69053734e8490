import { setUpTools } from "../tools/setup/index.js";
import { SetupError } from "../tools/setup/run-quietly.js";
import { projectFolder } from "./folders.ts";

/**
 * Installs the missing tools for a project, and puts them on the PATH of this process.
 * @throws SetupError if a tool is not available, or the user has interrupted the set-up
 */
export async function installTools({ folder, lab = false }: { folder?: string; lab?: boolean }): Promise<void> {
  const project = projectFolder({ folder });
  const stopped = new AbortController();
  const stop = () => stopped.abort();
  process.on("SIGINT", stop).on("SIGTERM", stop);
  try {
    Object.assign(
      process.env,
      await setUpTools(process.env, stopped.signal, [project], lab || "ORRERY_LAB" in process.env),
    );
  } catch (error) {
    if (!stopped.signal.aborted) throw error;
  } finally {
    process.off("SIGINT", stop).off("SIGTERM", stop);
  }
  if (stopped.signal.aborted) throw new SetupError("interrupted");
}

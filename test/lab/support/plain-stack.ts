import { withEngine } from "../../../src/cli/context/with-engine.ts";
import type { EngineStack } from "../../../src/cli/engine/engine.ts";
import type { LabSettings } from "../../../src/cli/lab/enter-lab.ts";
import { readStackFiles } from "../../../src/config/load.ts";

/**
 * Opens a stack in the lab like the Pulumi CLI: without the Orrery CLI's checks and repairs, and with the protection of
 * its cluster.
 */
export function withPlainStack<T>(
  folder: string,
  name: string,
  settings: LabSettings & { mustExist?: boolean },
  work: (stack: EngineStack) => Promise<T>,
): Promise<T> {
  return withEngine({ lab: true, folder }, { ...settings, files: readStackFiles(folder) }, async (engine) => {
    const stack = await (settings.mustExist ? engine.open(name) : engine.openOrCreate(name));
    if (!stack) throw new Error(`there is no stack ${name}`);
    stack.caller.unprotected = false;
    return work(stack);
  });
}

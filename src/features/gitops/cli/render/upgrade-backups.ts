/** Argo CD and Flux upgrade an add-on as soon as the user pushes the rendered files, so `render` takes the backup. */
import { orrery, settingsPlace } from "../../../../config/command-name.ts";
import { describeAcceptance } from "../../../../model/answers.ts";
import { imageSteps } from "../../../../program/charts/image-steps.ts";
import { dataName, plannedUpgradedData, upgradeRisk } from "../../../backups/guards/upgraded-data.ts";
import { objectsIn } from "../../delivery/rendered-objects.ts";
import type { RenderPlan } from "./render-stack.ts";
import type { States } from "./site-states.ts";

/**
 * @param states undefined if this checkout cannot read the state
 * @returns why the files must not be written
 */
export async function backUpBeforeRender(
  plan: RenderPlan,
  states: States | undefined,
  warn: (text: string) => void,
): Promise<string | undefined> {
  const { earlier, unapplied = [], generated = [], facts, config } = plan;
  const applied = Object.entries(earlier).flatMap(([path, text]) => (unapplied.includes(path) ? [] : objectsIn(text)));
  const before = [...applied, ...generated];
  if (!imageSteps(plan, before).some(({ isUpgrade }) => isUpgrade)) return undefined;
  const seen = await states?.(async (read) => {
    // Imported on demand, because it loads the engine.
    const { backUpBeforeUpgrades } = await import("../../../backups/guards/upgrade-backups.ts");
    let problem: string | undefined;
    await backUpBeforeUpgrades(plan, before, {
      deployed: await read(facts.name),
      progress: (text) => void process.stderr.write(`${facts.name}: ${text}\n`),
      warn,
      refuse: (text) => {
        problem = text;
      },
    });
    return problem;
  });
  if (seen?.isKnown) return seen.value;
  const open = plannedUpgradedData(plan, before).filter((data) => !config.acceptRisks?.[upgradeRisk(data)]);
  if (open.length === 0) return undefined;
  const accept = describeAcceptance(...open.map(upgradeRisk));
  return (
    `cannot back up ${open.map(dataName).join(", ")} before an upgrade that cannot be undone (${seen?.reason ?? "the state cannot be read"}); ` +
    `render with access to the state, or run ${orrery(`backup ${facts.name}`)} there, and ${accept} in ${settingsPlace()}`
  );
}

import type { automation } from "@pulumi/pulumi";
import type { Effect, EffectKind, Health, StackPreview, StackStatus, StatusOptions } from "orrery/automation";
import { preview, status } from "orrery/automation";

/** Returns every documented field of a stack's preview and status. */
export default async (stack: automation.Stack) => {
  const plan: StackPreview = await preview(stack, { suppressOutputs: true });
  const { result, changes, refusals, verdicts, charts, warnings, comparison } = plan;
  const effects: Effect[] = plan.effects;
  const kinds: EffectKind[] = effects.map(({ kind }) => kind);
  const options: StatusOptions = { waitSeconds: 600 };
  const found: StackStatus = await status(stack, options);
  const health: Health | undefined = found.health;
  return {
    plan: { result, changes, kinds, refusals, verdicts, charts, warnings, comparison },
    status: { ok: found.ok, health: health?.text, summary: found.summary },
  };
};

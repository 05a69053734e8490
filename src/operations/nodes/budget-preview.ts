import { rolloutSetting } from "../../config/rollout.ts";
import { meaningOf } from "../../model/effects.ts";
import { observe } from "../../model/observation.ts";
import { whileAnswering } from "../../util/idle-timeout.ts";
import { Operation, type OperationOptions } from "../clients/operation.ts";
import {
  type Budget,
  isOverridden,
  lastingBudgets,
  overrideHint,
  splitByProtection,
} from "../gate/blocking-budgets.ts";

/** Warns in a preview about the disruption budgets that would block drains. Each budget is only named once. */
export class BudgetPreview extends Operation<Pick<OperationOptions, "cluster" | "overrideBudgets" | "log">> {
  private budgets?: Promise<Budget[]>;
  private readonly named = new Set<Budget>();

  /** @param drained names of nodes that `up` drains */
  async warn(drained: readonly string[]): Promise<void> {
    if (drained.length === 0) return;
    this.budgets ??= this.read();
    const found = (await this.budgets).filter(
      (budget) => !this.named.has(budget) && budget.nodes.some((node) => drained.includes(node)),
    );
    for (const budget of found) this.named.add(budget);
    warnOfBudgets(found, this.options);
  }

  /** Reads the blocking budgets. If that fails, it only warns, because the drain in `up` obeys the budgets anyway. */
  private async read(): Promise<Budget[]> {
    const seen = await whileAnswering(() => observe(() => lastingBudgets(this.live.kubectl)));
    if (seen?.isKnown === false)
      this.options.log(`cannot check whether a disruption budget blocks a drain: ${seen.reason}`);
    return seen?.isKnown ? seen.value : [];
  }
}

export function warnOfBudgets(
  found: Budget[],
  { overrideBudgets, log }: Pick<OperationOptions, "overrideBudgets" | "log">,
  prefix = "",
): void {
  const listed = found.filter(({ name }) => isOverridden(name, overrideBudgets));
  const { protections, ordinary: kept } = splitByProtection(found.filter((budget) => !listed.includes(budget)));
  if (listed.length > 0) {
    const risks = splitByProtection(listed).protections.map((protection) => `, although ${protection}`);
    const text = `${prefix}${describeBudgets(listed)}; \`up\` deletes the pods, as ${rolloutSetting("overrideBudgets")} allows${risks.join("")}`;
    log(text, meaningOf({ kind: "overridden", setting: "rollout.overrideBudgets", text }));
  }
  for (const protection of protections) log(`${prefix}expect a blocked drain, because ${protection}`);
  if (kept.length > 0)
    log(`${prefix}${describeBudgets(kept)}; \`up\` stops unless that changes during the drain; ${overrideHint(kept)}`);
}

export function describeBudgets(budgets: Budget[]): string {
  const names = budgets.map(({ name, nodes }) => `${name} (on ${nodes.join(", ")})`).join(", ");
  return `the disruption ${budgets.length > 1 ? `budgets ${names} allow` : `budget ${names} allows`} no eviction now`;
}

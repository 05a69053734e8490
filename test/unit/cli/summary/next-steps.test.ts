import { nextSteps } from "../../../../src/cli/summary/next-steps.ts";
import { table } from "../../../support/tables.ts";

function hasGeneralSteps(health): boolean {
  const stacks = [{ stack: "luna", summary: { kind: "cluster", nodes: [] }, health }];
  return nextSteps({ ok: true, verb: "status", lab: true, stacks }, []).length > 0;
}

table("src/cli/summary: the general next steps of status", hasGeneralSteps, [
  ["follow a healthy cluster", { problems: [], overall: "healthy" }, true],
  ["don't hide the step for a node", { problems: ["lunawk01 is not ready"] }, false],
  ["don't hide the step for a lost volume", { problems: [], overall: "degraded" }, false],
]);

/** Plans the stack `x` of a folder in `cases`. */
import { join } from "node:path";
import { readStackFiles } from "../../../../src/config/load.ts";
import { type ClusterPlan, type Existing, planCluster } from "../../../../src/program/plan/plan.ts";

export function caseFolder(name: string): string {
  return join(import.meta.dirname, "cases", name);
}

export function planCase(name: string, existing?: Existing): ClusterPlan {
  return planCluster("x", readStackFiles(caseFolder(name)), existing);
}

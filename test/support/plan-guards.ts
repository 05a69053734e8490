/** Runs all guards of a cluster's plan as the program does, without the engine. */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { archivePath, packChart } from "../../src/addons/charts/archive.ts";
import { StoredResources } from "../../src/model/stored-resources.ts";
import { OwnVms } from "../../src/operations/nodes/vms/own-vms.ts";
import { DeploymentRecord } from "../../src/program/cluster/deployment-record.ts";
import { checkPlan } from "../../src/program/guards/cluster-guards.ts";
import { ConditionGuard } from "../../src/program/guards/condition-guard.ts";
import { writeAtomically } from "../../src/util/write-atomically.ts";
import { apiWith } from "./guards.ts";

/**
 * Checks an `up` of the stack `x`. Call it in a program with mocks, such as that of `withHooks`.
 * @param options `api` has the replies of Proxmox VE, and `state` the stored resources. With `hasCharts`, the site has the
 * add-ons' charts. `run` and all others replace parts of the guards' context
 */
export async function checkUp(
  plan,
  deployed,
  { api = {}, state = StoredResources.none, hasCharts = true, run = {}, ...context } = {},
): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), "orrery-guards-"));
  for (const { chart } of hasCharts ? plan.addons : [])
    writeAtomically(join(folder, archivePath(chart)), packChart(chart.name, chart.version));
  const restore = hideMocks();
  await checkPlan("up", {
    ...{ stack: "x", plan, deployed, confirmed: deployed, owned: [], guests: [], isPreview: false, warn() {} },
    published: { releases: plan.shared.releases, images: {} },
    available: { releases: plan.shared.releases, images: {} },
    run: {
      folder,
      mode: { kind: "up" },
      leftovers: { vms: [] },
      ownVms: new OwnVms(apiWith(api), deployed, []),
      groups: [],
      apiContext: { api: apiWith(api), state },
      deployment: new DeploymentRecord("x", state, false),
      conditions: new ConditionGuard("x", StoredResources.none, { kind: "up" }),
      // Helm is not installed for the short tests.
      caller: { chartChecks: chartChecksWith([]) },
      ...run,
    },
    ...context,
  }).finally(() => {
    restore();
    rmSync(folder, { recursive: true });
  });
}

/** Returns a stand-in for the rendering and comparison of each changed chart. */
export function chartChecksWith(findings: object[]): object {
  return { checked: async () => ({ findings, isComplete: true }), clear() {} };
}

/** Some guards do nothing with mocks, which they recognize by the class of the monitor. */
function hideMocks(): () => void {
  const monitor = pulumi.runtime.getMonitor();
  const prototype = Object.getPrototypeOf(monitor);
  Object.setPrototypeOf(monitor, Object.create(Object.prototype, Object.getOwnPropertyDescriptors(prototype)));
  return () => Object.setPrototypeOf(monitor, prototype);
}

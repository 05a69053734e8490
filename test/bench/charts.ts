import assert from "node:assert/strict";
import { chmodSync } from "node:fs";
import { join } from "node:path";
import { chartsFolder } from "../../catalogue/charts/archive.ts";
import { findHelm } from "../../machines/tools/helm.ts";
import { CommandSite } from "../real/support/command-site.ts";
import { median } from "./numbers.ts";

export interface ChartCosts {
  /** Calls of Helm in a preview that changes no chart. */
  unchangedCalls: number;
  /** Time that a new version of one chart adds to that preview. */
  addedMs: number;
  /** Time of `helm template` and `kubectl diff` for the same change. */
  byHandMs: number;
}

const [name, deployed, next] = ["cert-manager", "v1.20.3", "v1.21.1"];

/** Measures the preview of a real chart's upgrade. Needs a new cluster, as test/real/main.ts describes it. */
export async function measureCharts(kubeconfig: string, runs: number): Promise<ChartCosts> {
  const { program, reason } = await findHelm();
  process.env.ORRERY_HELM = program ?? assert.fail(reason);
  const site = new CommandSite(kubeconfig);
  try {
    await site.start();
    site.setAddons({ [name]: { chart: { version: deployed } } });
    await site.orrery("up luna");
    // Without any change, the preview would not start the engine.
    site.edit("luna", (config) => Object.assign(config, { contacts: ["other@example.net"] }));
    const unchangedCalls = await helmCalls(site, deployed);
    assert.ok((await helmCalls(site, next)) > 0, "the calls of Helm were not counted");
    const values = await site.tool(`helm get values ${name} --namespace ${name} --output json`);
    const added: number[] = [];
    const byHand: number[] = [];
    for (let run = 0; run < runs; run += 1) {
      added.push((await timed(() => preview(site, next))) - (await timed(() => preview(site, deployed))));
      byHand.push(await timed(() => compareByHand(site, values)));
    }
    return { unchangedCalls, addedMs: median(added), byHandMs: median(byHand) };
  } finally {
    await site.stop();
    site.remove();
  }
}

async function preview(site: CommandSite, version: string): Promise<void> {
  site.setAddons({ [name]: { chart: { version } } });
  const { upToDate, charts = [] } = await site.outcome("preview luna --only");
  assert.ok(!upToDate, "the engine did not run");
  assert.equal(
    charts.some(({ objects }) => objects.length > 0),
    version === next,
  );
}

async function helmCalls(site: CommandSite, version: string): Promise<number> {
  const { ORRERY_HELM } = site.env;
  site.write("counting-helm.calls", "");
  site.write("counting-helm", `#!/bin/sh\necho >> "$0.calls"\nexec '${ORRERY_HELM}' "$@"\n`);
  site.env.ORRERY_HELM = join(site.folder, "counting-helm");
  chmodSync(site.env.ORRERY_HELM, 0o755);
  await preview(site, version);
  site.env.ORRERY_HELM = ORRERY_HELM;
  return site.read("counting-helm.calls").length;
}

async function compareByHand(site: CommandSite, values: string): Promise<void> {
  const archive = `.orrery/lab/work/${chartsFolder}/${name}-${next}.tgz`;
  const options = `--namespace ${name} --kube-version 1.34.3 --no-hooks --values -`;
  await site.tool(
    "kubectl diff --filename -",
    await site.tool(`helm template ${name} ${archive} ${options}`, values),
    1,
  );
}

async function timed(work: () => Promise<void>): Promise<number> {
  const started = performance.now();
  await work();
  return performance.now() - started;
}

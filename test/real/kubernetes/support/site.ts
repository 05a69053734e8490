import { mkdirSync, symlinkSync } from "node:fs";
import { dirname, join } from "node:path";
import { chartsFolder } from "../../../../src/addons/charts/archive.ts";
import type { Bag } from "../../../../src/addons/charts/chart-files.ts";
import type { Display } from "../../../../src/cli/progress/display.ts";
import type { RunOutcome } from "../../../../src/cli/summary/outcome.ts";
import { newestDefaults } from "../../../../src/config/defaults.ts";
import { readStackFiles } from "../../../../src/config/load.ts";
import { staticPods } from "../../../../src/lab/talos/components.ts";
import { type ClusterPlan, planCluster } from "../../../../src/program/plan/plan.ts";
import { fetchDefinitions } from "../../../../tools/charts/api/api-sources.ts";
import { definitionUrls } from "../../../../tools/charts/api/definition-sources.ts";
import { silent, TestSite } from "../../../lab/support/site.ts";
import type { Api } from "./api.ts";

const cache = join(import.meta.dirname, "../../../../.orrery/charts");

/** A project folder whose clusters use the Kubernetes API of a real cluster. */
export class RealSite extends TestSite {
  private readonly api: Api;

  constructor(api: Api, stacks: string[], example?: string) {
    super(["shared", ...stacks], example);
    this.api = api;
    // All sites and runs share the downloaded charts.
    const charts = join(this.folder, ".orrery/lab/work", chartsFolder);
    for (const folder of [dirname(charts), cache]) mkdirSync(folder, { recursive: true });
    symlinkSync(cache, charts);
  }

  override run(line: string, display: Display = silent): Promise<RunOutcome> {
    return super.run(line, display, { kubeconfig: this.api.kubeconfig });
  }

  /** Downloads definitions of custom resources that no chart of a cluster contains. */
  async definitionsOf(stack: string): Promise<Bag[]> {
    const { facts, addons, downstream } = this.previewStack(stack);
    const own = addons.flatMap(({ objectsBefore, objects }) => [...objectsBefore, ...objects]);
    const made = (downstream?.clusters ?? []).flatMap(({ cluster, steps }) => [cluster, ...steps.flat()]);
    const objects = [...own, ...made, ...(downstream?.interfaces ?? [])] as unknown as Bag[];
    const set = { entry: "", from: "", clusters: [stack], kubernetes: facts.release.kubernetes, objects };
    const charts = addons.flatMap(({ name, chart }) => (chart ? [{ entry: name, chart }] : []));
    const found = await Promise.all(definitionUrls([set], charts).map((url) => fetchDefinitions(cache, url)));
    return found.flat().filter(({ kind }) => kind === "CustomResourceDefinition");
  }

  apiServers(): Record<string, string> {
    return apiServersOf(this);
  }

  /** Returns the current plan of a cluster. */
  previewStack(stack: string): ClusterPlan {
    return planOf(this, stack);
  }
}

export function planOf(site: TestSite, stack: string, defaults = newestDefaults): ClusterPlan {
  return planCluster(stack, readStackFiles(site.folder), { kept: { defaults } });
}

/** Returns the configurations of all static pods, by `<component>/<node>`. */
export function apiServersOf(site: TestSite): Record<string, string> {
  const machines = Object.values(site.world().parts.talos?.machines ?? {});
  return Object.fromEntries(
    machines.flatMap(({ active }) =>
      active?.role === "controlplane"
        ? staticPods.map((name) => [`${name}/${active.nodeName}`, active.components?.[name]?.version ?? ""])
        : [],
    ),
  );
}

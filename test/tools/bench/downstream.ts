import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse, stringify } from "yaml";
import { clearLastUps, measureRun } from "./measured-run.ts";
import { writeScenario } from "./scenario.ts";

export interface DownstreamPreview {
  clusters: number;
  wallMs: number;
}

/** Deploys downstream clusters with two pools each, and measures a preview of their management cluster by the engine. */
export async function measureDownstream(folder: string, clusters: number): Promise<DownstreamPreview> {
  const scenario = writeScenario(folder, 1, 1);
  const file = join(folder, `Pulumi.${scenario.stacks[0]}.yaml`);
  const content = parse(readFileSync(file, "utf8"));
  const each = { memoryMiB: 2048, workers: { wk: { count: 1 }, big: { cores: 8 } } };
  Object.assign(content.config["orrery:cluster"], {
    id: 50,
    addons: { "cert-manager": true, "cluster-api-operator": true, sveltos: true },
    downstream: {
      proxmox: { url: "https://pve01.example.net:8006" },
      clusters: Object.fromEntries(
        Array.from({ length: clusters }, (_, index) => [`d${index + 1}`, { id: index + 1, ...each }]),
      ),
    },
  });
  writeFileSync(file, stringify(content));
  await measureRun(scenario, "up", []);
  clearLastUps(scenario);
  const { wallMs } = await measureRun(scenario, "preview", [...scenario.stacks, "--only"]);
  return { clusters, wallMs };
}

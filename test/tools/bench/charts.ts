import assert from "node:assert/strict";
import { chmodSync } from "node:fs";
import { join } from "node:path";
import { findHelm } from "../../../machines/tools/helm.ts";
import { CommandSite } from "../../real/kubernetes/support/command-site.ts";

const [name, deployed, next] = ["cert-manager", "v1.20.3", "v1.21.1"];

/** Counts the calls of Helm in a preview that changes no chart. Needs a new cluster, as test/real/kubernetes/main.ts describes it. */
export async function countHelmCalls(kubeconfig: string): Promise<number> {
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
    return unchangedCalls;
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

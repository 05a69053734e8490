import assert from "node:assert/strict";
import { chmodSync } from "node:fs";
import { delimiter, join } from "node:path";
import { installServers } from "../../../tools/test-tools.ts";
import { RealApiSite } from "../../real/kubernetes/support/real-api-site.ts";

const [name, deployed, next] = ["cert-manager", "v1.20.3", "v1.21.1"];

/** Counts the calls of Helm in a preview that changes no chart. */
export async function countHelmCalls(): Promise<number> {
  const { folders, problems } = installServers();
  assert.deepEqual(problems, []);
  process.env.PATH = [...folders, process.env.PATH].join(delimiter);
  const site = new RealApiSite();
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
  }
}

async function preview(site: RealApiSite, version: string): Promise<void> {
  site.setAddons({ [name]: { chart: { version } } });
  const { upToDate, charts = [] } = await site.outcome("preview luna --only");
  assert.ok(!upToDate, "the engine did not run");
  assert.equal(
    charts.some(({ objects }) => objects.length > 0),
    version === next,
  );
}

async function helmCalls(site: RealApiSite, version: string): Promise<number> {
  const { ORRERY_HELM } = site.env;
  site.write("counting-helm.calls", "");
  site.write("counting-helm", `#!/bin/sh\necho >> "$0.calls"\nexec '${ORRERY_HELM}' "$@"\n`);
  site.env.ORRERY_HELM = join(site.folder, "counting-helm");
  chmodSync(site.env.ORRERY_HELM, 0o755);
  await preview(site, version);
  site.env.ORRERY_HELM = ORRERY_HELM;
  return site.read("counting-helm.calls").length;
}

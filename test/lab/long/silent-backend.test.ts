import assert from "node:assert/strict";
import { rmSync, writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { shutDown } from "../../../src/features/hosts/cli/power.ts";
import { serveHttp } from "../../../src/lab/loopback.ts";
import { silentBackend } from "../support/silent-backend.ts";
import { neverStopped, silent, TestSite } from "../support/site.ts";

describe("`shutdown` with a backend that does not answer", () => {
  it("continues with the stack file, and names the credentials that it lacks", async () => {
    const site = new TestSite();
    const [backend, proxmox] = await Promise.all([
      silentBackend(),
      serveHttp(async (_, response) => void response.writeHead(503).end()),
    ]);
    const [variables, lines] = [process.env, [] as string[]];
    // The command checks that the tools for nodes exist, which set-up does not install for these tests.
    const PATH = [variables.PATH, join(import.meta.dirname, "../../../src/lab/bin")].join(delimiter);
    const credentials = { PROXMOX_VE_ENDPOINT: proxmox.url, PROXMOX_VE_API_TOKEN: "a@pve!b=c" };
    process.env = { ...variables, ...backend.env, ...credentials, PATH };
    try {
      const run = () =>
        shutDown(
          { folder: site.folder, lab: false, timeoutSeconds: 1 },
          { options: { display: () => silent, stop: neverStopped }, log: (line) => void lines.push(line) },
        );
      const { failed } = await run();
      assert.equal(lines[0], "using the stack file of luna, because its state cannot be read: no answer in 1 seconds");
      assert.equal(failed.length, 6);
      assert.match(failed[0]?.error ?? "", /luna\/talosconfig does not exist; run `.* status luna` on this machine/);
      // Nothing tells the nodes any longer.
      rmSync(join(site.folder, ".orrery"), { recursive: true });
      for (const stack of ["shared", "luna"]) writeFileSync(join(site.folder, `Pulumi.${stack}.yaml`), "config: [\n");
      assert.match((await run()).error ?? "", /^nodes of luna: cannot be found: Proxmox VE: GET .* 503/);
      rmSync(join(site.folder, "Pulumi.luna.yaml"));
      assert.match((await run()).error ?? "", /^nodes without a state: cannot be found: Proxmox VE: GET .* 503/);
    } finally {
      process.env = variables;
      for (const server of [backend, proxmox]) server.close();
      site.remove();
    }
  });
});

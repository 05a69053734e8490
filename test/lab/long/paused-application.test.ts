import assert from "node:assert/strict";
import { TestSite } from "../support/site.ts";

describe("an Application that a failed move has left paused", () => {
  const site = new TestSite();
  after(() => site.remove());

  async function reported(line: string): Promise<string> {
    const { luna } = await site.succeed(line);
    const causes = luna.summary?.kind === "cluster" ? luna.summary.platform?.causes : undefined;
    assert.equal(causes?.filter(({ reason }) => !reason.includes("paused")).length, 0);
    return luna.warnings.filter((text) => /has not deployed|is paused/.test(text)).join("\n");
  }

  it("is reported by `status`, and by an `up` that has nothing to do", async () => {
    const handed = { "metrics-server": { delivery: "sveltos" }, reloader: { delivery: "argocd" } };
    const addons = {
      argocd: { settings: { repository: { url: "https://git.example.net/clusters.git" } } },
      sveltos: true,
      "kubelet-csr-approver": true,
      ...handed,
    };
    site.edit("luna", (config) => Object.assign(config, { addons, controlPlanes: { count: 1 }, workers: {} }));
    assert.equal(await reported("up luna"), "");
    site.changeWorld(({ parts }) => {
      const [{ objects }] = Object.values(parts.kubernetes?.clusters ?? {});
      delete objects["Application.argoproj.io/argocd/reloader"].spec.syncPolicy.automated;
    });
    for (const line of ["up luna --only", "status luna"]) {
      assert.match(await reported(line), /^the Application reloader is paused; resume it: kubectl patch .*$/);
    }
  });
});

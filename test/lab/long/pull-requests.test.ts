import assert from "node:assert/strict";
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { previewMarkdown } from "../../../src/cli/review/markdown.ts";
import { problemMarkdown } from "../../../src/cli/review/problems.ts";
import { TestSite } from "../support/site.ts";

const claim = {
  apiVersion: "v1",
  kind: "PersistentVolumeClaim",
  metadata: { name: "uploads" },
  spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } },
};

describe("the comment on a pull request", () => {
  let site: TestSite;
  let files: [string, string][];

  /** Compares the comment with its file. To accept a change, delete the file, run the test and review the result. */
  async function expectComment(name: string, isDeployable: boolean, stacks = "luna"): Promise<void> {
    const { text, ok } = await site
      .run(`preview ${stacks}`)
      .then(previewMarkdown, (error) => ({ text: problemMarkdown(error), ok: false }));
    const file = join(import.meta.dirname, "pull-requests", `${name}.md`);
    if (!existsSync(file)) {
      writeFileSync(file, text);
      assert.fail(`${file} was written; review it`);
    }
    assert.equal(text, readFileSync(file, "utf8"));
    assert.equal(ok, isDeployable);
  }

  before(async () => {
    site = new TestSite();
    site.edit("shared", (config) => Object.assign(config.releases.stable, { talos: "v1.13.9" }));
    site.edit("luna", (config) => {
      const addons = {
        "kubelet-csr-approver": true,
        "metrics-server": true,
        openebs: { settings: { defaultClass: true } },
        shop: { manifests: [claim] },
      };
      Object.assign(config, { workers: { wk: { count: 1 } }, addons });
    });
    await site.succeed("up luna");
    // The volume is on the first worker, so the second one can leave.
    site.edit("luna", (config) => Object.assign(config.workers.wk, { count: 2 }));
    await site.succeed("up luna --only");
    files = ["Pulumi.shared.yaml", "Pulumi.luna.yaml"].map((name) => [name, site.read(name)]);
  });
  afterEach(() => {
    for (const [name, text] of files) writeFileSync(join(site.folder, name), text);
    rmSync(join(site.folder, "Pulumi.mars.yaml"), { force: true });
  });
  after(() => site.remove());

  it("shows a new node", () => {
    site.edit("luna", (config) => Object.assign(config.workers.wk, { count: 3 }));
    return expectComment("new-node", true);
  });

  it("shows an upgrade", () => {
    site.edit("shared", (config) => Object.assign(config.releases.stable, { talos: "v1.14.1", kubernetes: "1.35.13" }));
    return expectComment("upgrade", true);
  });

  it("shows a removed add-on and a removed node", () => {
    site.edit("luna", (config) => {
      delete config.addons["metrics-server"];
      config.workers.wk.count = 1;
    });
    return expectComment("removed-add-on", true);
  });

  it("shows a new cluster", () => {
    const cluster =
      "{ id: 104, release: stable, network: { mode: vlan }, controlPlanes: { count: 1 }, workers: { wk: { count: 1 } } }";
    writeFileSync(join(site.folder, "Pulumi.mars.yaml"), `config:\n  orrery:cluster: ${cluster}\n`);
    return expectComment("new-cluster", true, "mars");
  });

  it("shows mistakes", () => {
    site.edit("luna", (config) =>
      Object.assign(config, { release: "stabel", addons: { "cert-manger": true }, worker: {} }),
    );
    return expectComment("mistake", false);
  });

  it("fails for a change that only `up` would refuse", () => {
    site.edit("luna", (config) => delete config.addons.shop);
    return expectComment("refused", false);
  });
});

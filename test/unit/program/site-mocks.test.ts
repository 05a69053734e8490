import assert from "node:assert/strict";
import { appendFileSync, cpSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Namespace } from "@pulumi/kubernetes/core/v1/namespace.js";
import { Config, runtime } from "@pulumi/pulumi";
import { Network, PlatformAddons, program, SiteMocks, TalosCluster, TalosImage } from "../../../src/program/public.ts";

const projectFile = `name: clusters
runtime: nodejs
config:
  size: small
  zones: [a, b]
  replicas: { type: integer, default: 2 }
  limits: { value: { cpu: 1, memory: 2 } }
  app.port: 80
  app.host: default
  aws:region: eu-west-1
`;

const stackFile = `config:
  size: large
  clusters:limits: { cpu: 4 }
  app: { host: own }
  acme:teams: [red]
  acme:enabled: true
  acme:version: "1.30"
  acme:token: { secure: "v1:abc" }
  acme:database: { user: shop, password: { secure: "v1:abc" } }
`;

describe("the configuration under SiteMocks", () => {
  let folder: string;
  const use = (stack: string, project = "clusters") => runtime.setMocks(new SiteMocks({ folder }), project, stack);
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "orrery-mocks-"));
    writeFileSync(join(folder, "Pulumi.yaml"), projectFile);
    writeFileSync(join(folder, "Pulumi.x.yaml"), stackFile);
    runtime.setAllConfig({});
  });
  afterEach(() => {
    runtime.setAllConfig({});
    rmSync(folder, { recursive: true });
  });

  it("is that of a deployment, before the program calls Orrery", async () => {
    await use("x");
    assert.deepEqual(runtime.allConfig(), {
      "clusters:size": "large",
      "clusters:zones": '["a","b"]',
      "clusters:replicas": "2",
      "clusters:limits": '{"cpu":4}',
      "clusters:app": '{"host":"own","port":80}',
      "aws:region": "eu-west-1",
      "acme:teams": '["red"]',
      "acme:enabled": "true",
      "acme:version": "1.30",
      "acme:token": "mocked-token",
      "acme:database": '{"user":"shop","password":"mocked-database"}',
    });
    const { isConfigSecret } = runtime as unknown as { isConfigSecret(key: string): boolean };
    assert.deepEqual(Object.keys(runtime.allConfig()).filter(isConfigSecret), ["acme:token", "acme:database"]);
  });

  it("has the project's keys if the test gives the project another name", async () => {
    await use("x", "orrery");
    assert.deepEqual([new Config().get("size"), new Config("clusters").get("size")], ["large", "large"]);
  });

  it("keeps what the test sets, and nothing of the previous stack", async () => {
    await use("x");
    runtime.setConfig("acme:version", "2");
    assert.deepEqual([runtime.getConfig("acme:version"), runtime.getConfig("acme:enabled")], ["2", "true"]);
    await use("y");
    const values = ["acme:version", "acme:enabled", "clusters:size"].map(runtime.getConfig);
    assert.deepEqual(values, ["2", undefined, "small"]);
    await runtime.setMocks({ newResource: () => ({ id: "", state: {} }), call: () => ({}) }, "clusters", "x");
    assert.deepEqual(runtime.allConfig(), { "acme:version": "2" });
  });

  it("comes from the folder that the program names, and reaches compose", async () => {
    cpSync(join(import.meta.dirname, "../../../Pulumi.shared.yaml"), join(folder, "Pulumi.shared.yaml"));
    appendFileSync(
      join(folder, "Pulumi.x.yaml"),
      "  orrery:cluster: { id: 50, release: stable, network: { mode: vlan } }\n",
    );
    const mocks = new SiteMocks();
    await runtime.setMocks(mocks, "orrery", "x");
    await program({
      folder,
      compose(plan) {
        const [image, network] = [new TalosImage("x", { plan }), new Network("x", { plan })];
        const { kubernetes } = new PlatformAddons("x", {
          plan,
          cluster: new TalosCluster("x", { plan, image, network }),
        });
        for (const name of new Config("acme").getObject<string[]>("teams") ?? [])
          new Namespace(name, { metadata: { name } }, { provider: kubernetes });
      },
    });
    assert.ok(mocks.ofType("Namespace").some(({ name }) => name === "red"));
  }).timeout(60_000);
});

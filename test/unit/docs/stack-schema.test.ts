import assert from "node:assert/strict";
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { Ajv, type ValidateFunction } from "ajv";
import { parse } from "yaml";
import { catalogue } from "../../../src/catalogue/index.ts";
import { projectFolder } from "../../../src/setup/places.js";
import { stackSchemaFile } from "../../../tools/docs/stack-schema.ts";

const read = (file: string) => readFileSync(join(projectFolder, file), "utf8");

describe("JSON schema of stack files", function () {
  this.timeout(60_000);
  let validate: ValidateFunction;
  before(() => {
    const ajv = new Ajv({ strict: false, validateFormats: false, code: { optimize: false } });
    validate = ajv.compile(JSON.parse(read(stackSchemaFile)));
  });
  const cluster = (more: object) => ({ config: { "orrery:cluster": { id: 1, release: "a", ...more } } });

  it("accepts all examples, secrets and own add-ons", () => {
    const files = globSync("examples/*/Pulumi.*.yaml", { cwd: projectFolder });
    assert.ok(files.length > 5);
    for (const file of files) assert.ok(validate(parse(read(file))), `${file}: ${JSON.stringify(validate.errors)}`);
    assert.ok(validate({ encryptionsalt: "x", config: { ...cluster({}).config, "orrery:token": { secure: "x" } } }));
    assert.ok(validate(cluster({ addons: { web: { chart: { repository: "oci://r.example", version: "1.0.0" } } } })));
  });

  it("accepts a patch in place, as text and as a file", () => {
    const patches = [{ machine: {} }, "machine: {}", "@patches/kubelet.yaml", { file: "patches/gpu.yaml" }];
    assert.ok(validate(cluster({ machine: { patches }, workers: { wk: { count: 1, patches } } })));
    assert.equal(validate(cluster({ machine: { patches: [1] } })), false);
  });

  it("only requires the settings that the site's bucket doesn't provide", () => {
    assert.ok(validate(cluster({ addons: { "talos-backup": { settings: { accessKeyId: "luna" } } } })));
    assert.equal(validate(cluster({ addons: { "external-dns-pihole": { settings: {} } } })), false);
  });

  it("refuses wrong keys and values, also in the settings of add-ons", () => {
    const addons = [{ reloader: { settings: { al: true } } }, { reloader: { delivery: "post" } }];
    for (const wrong of [{ id: 300 }, { worker: {} }, ...addons.map((each) => ({ addons: each }))]) {
      assert.equal(validate(cluster(wrong)), false, JSON.stringify(wrong));
    }
  });

  it("marks the add-ons that have not run as experimental, like the catalogue's page", () => {
    const { addons } = JSON.parse(read(stackSchemaFile)).properties.config.properties["orrery:cluster"].properties;
    const rows = read("docs/reference/add-ons.md").split("\n");
    for (const { name, tested } of catalogue()) {
      const row = rows.find((line) => line.includes(`](#${name})`));
      assert.equal(addons.properties[name].description.startsWith("Experimental: "), tested === "objects", name);
      assert.equal(row?.includes("| experimental |"), tested === "objects", name);
    }
  });

  it("has the descriptions of the reference", () => {
    const { properties } = JSON.parse(read(stackSchemaFile)).properties.config.properties["orrery:cluster"];
    const { all } = properties.addons.properties.reloader.anyOf[1].properties.settings.properties;
    assert.match(all.description, /^Restarts all workloads .* Default: false\.$/);
    assert.ok(read("docs/reference/configuration.md").includes(properties.release.description));
  });
});

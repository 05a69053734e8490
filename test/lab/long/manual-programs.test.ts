/** Runs the TypeScript that the manual prints, one program after the other, in a new site with one cluster. */
import assert from "node:assert/strict";
import { globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { parseDocument } from "yaml";
import { types } from "../../../src/model/resource-types.ts";
import { projectFolder } from "../../../src/setup/places.js";
import { linkOrrery, typeCommands } from "../support/follow-page.ts";

/** Returns the TypeScript blocks of a page, each with the page and heading above it. */
function blocksOf(page) {
  const text = readFileSync(join(projectFolder, page), "utf8");
  return [...text.matchAll(/^ *```(?:ts|typescript)\n(.*?)^ *```/gms)].map(({ 1: code, index }) => {
    const prose = text.slice(0, index).replace(/^ *```.*?^ *```/gms, "");
    return { place: `${page}: ${prose.match(/(?<=^#+ ).*/gm).at(-1)}`, code };
  });
}

// The contributor's page has an add-on for the catalogue, whose chart doesn't exist.
const blocks = globSync(["README.md", "docs/**/*.md", "examples/*/README.md"], { cwd: projectFolder })
  .filter((page) => page !== "docs/development/contributing.md")
  .flatMap(blocksOf);

const places = {
  components: "README.md: Orrery",
  addon: "docs/own-charts.md: Write an add-on file",
  script: "docs/pulumi.md: Use the Automation API",
  compose: "docs/pulumi.md: Compose the four components",
  resources: "docs/pulumi.md: Add your own resources",
  options: "docs/pulumi.md: Protect the cluster, or change its resources",
  reference: "docs/pulumi.md: Read a kubeconfig from another project",
  cluster: "docs/pulumi.md: Use a cluster in your own program",
  declarations: "docs/pulumi.md: Declare your own add-ons",
  test: "docs/pulumi.md: Test your program",
  transform: "docs/site.md: Change any resource",
};

const printed = (name) => blocks.find(({ place }) => place === places[name])?.code ?? assert.fail(places[name]);

/** Puts a fragment into a program. */
function replaced(program, pattern, replace) {
  assert.match(program, pattern);
  return program.replace(pattern, replace);
}

describe("the programs in the manual", () => {
  let site: string;
  const read = (file) => readFileSync(join(site, file), "utf8");
  const type = (...lines) => typeCommands(site, lines);
  const plainUp = () => type("npx orrery exec --lab pulumi up -s luna");

  function write(file, text) {
    mkdirSync(dirname(join(site, file)), { recursive: true });
    writeFileSync(join(site, file), text);
  }

  function editLuna(edit) {
    const document = parseDocument(read("Pulumi.luna.yaml"));
    edit(document, ["config", "orrery:cluster"]);
    write("Pulumi.luna.yaml", String(document));
  }

  function deployed(wanted) {
    const [state] = globSync(".orrery/lab/state/.pulumi/stacks/*/luna.json", { cwd: site });
    return JSON.parse(read(state)).checkpoint.latest.resources.filter(({ type }) => type === wanted);
  }
  const ofVms = (pick) => deployed(types.vm).map(({ inputs }) => pick(inputs));
  const outputs = () => deployed("pulumi:pulumi:Stack")[0].outputs;

  before(async () => {
    site = mkdtempSync(join(tmpdir(), "orrery-manual-"));
    linkOrrery(site);
    for (const name of ["@pulumi", "mocha"])
      symlinkSync(join(projectFolder, "node_modules", name), join(site, "node_modules", name));
    await type("npx orrery init --yes --endpoint none");
  });
  after(() => rmSync(site, { recursive: true, force: true }));

  it("are all in this test", () => {
    assert.deepEqual(blocks.map(({ place }) => place).sort(), Object.values(places).sort());
  });

  it("deploy a cluster with the lines of the README", async () => {
    const body = /(?<=function compose\(.*\n)(.*\n)*?(?=\})/;
    write(
      "index.ts",
      replaced(printed("compose"), body, () => printed("components")),
    );
    assert.match(await type("npx orrery up --lab"), /luna: \d+ created/);
    assert.ok(ofVms(({ name }) => name).includes("lunacp01"));
  });

  it("add outputs in `compose`", async () => {
    write("index.ts", printed("compose"));
    await plainUp();
    const { kubernetesVersion, release, workers, addonNames } = outputs();
    assert.equal(kubernetesVersion, release.kubernetes);
    assert.deepEqual(
      workers.toSorted(),
      ofVms(({ name }) => name)
        .filter((name) => name.includes("wk"))
        .sort(),
    );
    assert.ok(addonNames.includes("cilium"));
  });

  it("read the kubeconfig from another project, as a secret", async () => {
    const project = parseDocument(read("Pulumi.yaml")).get("name");
    write(
      "shop/Pulumi.yaml",
      "name: shop\nruntime: { name: nodejs, options: { typescript: false } }\nmain: index.ts\n",
    );
    write("shop/package.json", '{ "type": "module" }');
    write("shop/index.ts", replaced(printed("reference"), /\/clusters\//, `/${project}/`));
    const inShop = (line) => `SHOP="$PWD/shop" npx orrery exec --lab sh -c 'cd "$SHOP" && pulumi ${line}'`;
    const output = await type(inShop('stack init dev --secrets-provider "$ORRERY_LAB_SECRETS_PROVIDER"'), inShop("up"));
    assert.match(output, /kubeconfig: \[secret\]/);
    await type(inShop("stack output kubeconfig --show-secrets > kubeconfig"));
    assert.equal(read("shop/kubeconfig").trim(), read(".orrery/lab/luna/kubeconfig").trim());
  });

  it("pass their test with mocks", async () => {
    write("test/luna.test.ts", printed("test"));
    const mocha = "node node_modules/mocha/bin/mocha.js test/luna.test.ts";
    assert.match(await type(`npx orrery exec --without-setup ${mocha}`), /1 passing/);
  });

  it("add a namespace and change the VMs, deployed with the Automation API", async () => {
    const [imports, resources] = printed("resources").split("\n\n");
    const withOptions = replaced(printed("compose"), /^ *const cluster = .*/m, () => printed("options"));
    write(
      "index.ts",
      `${imports}\n${replaced(withOptions, /^ *const platform = .*/m, (line) => `${line}\n${resources}`)}`,
    );
    write("deploy.ts", printed("script"));
    assert.match(await type("npx orrery exec --lab node deploy.ts luna --yes"), /luna: healthy/);
    assert.ok(deployed("kubernetes:core/v1:Namespace").some(({ inputs }) => inputs.metadata.name === "shop"));
    assert.deepEqual(new Set(ofVms(({ cpu }) => cpu.limit)), new Set([2]));
  });

  it("transform each VM, and install an add-on from a file", async () => {
    write("index.ts", printed("transform"));
    write("addons/podinfo.ts", printed("addon"));
    editLuna((document, at) => document.setIn([...at, "addons", "podinfo"], { settings: { message: "hello" } }));
    await type("npx orrery up luna --lab");
    assert.deepEqual(new Set(ofVms(({ keyboardLayout }) => keyboardLayout)), new Set(["de"]));
    const { inputs } = deployed(types.helmRelease).find(({ inputs }) => inputs.name === "podinfo");
    assert.deepEqual(inputs.values.ui, { message: "hello" });
  });

  it("define a new cluster in code", async () => {
    await type("npx orrery destroy luna --lab --yes");
    write("index.ts", printed("cluster"));
    editLuna((document, at) => document.deleteIn(at));
    await plainUp();
    assert.deepEqual(ofVms(({ name }) => name).sort(), ["lunacp01", "lunacp02", "lunacp03", "lunawk01", "lunawk02"]);
    assert.deepEqual(Object.keys(outputs()), ["kubeconfig"]);
  });

  it("add their own add-ons to that cluster, with or without the declarations", async () => {
    const program =
      printed("declarations") + replaced(printed("cluster"), /workers \}, site/, "workers, addons }, site");
    write("index.ts", program);
    write("addons/podinfo.ts", printed("addon"));
    await plainUp();
    const { inputs } = deployed(types.helmRelease).find(({ inputs }) => inputs.name === "podinfo");
    assert.deepEqual(inputs.values.ui, { message: "hello" });
    write("index.ts", replaced(program, /^declare module .*?^\}/ms, ""));
    assert.match(await type("npx orrery exec --lab pulumi preview -s luna --expect-no-changes"), /\d+ unchanged/);
  });
});

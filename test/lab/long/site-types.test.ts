/** Compiles a site's programs against the declarations of the package. */
import assert from "node:assert/strict";
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { parse, parseAllDocuments } from "yaml";
import { catalogue } from "../../../src/catalogue/index.ts";
import { clusterSchema } from "../../../src/config/index.ts";
import { projectFolder } from "../../../src/setup/places.js";
import { stackSchemaFile } from "../../../tools/docs/stack-schema.ts";
import { TypedSite } from "../../support/typed-site.ts";

const read = (file: string) => readFileSync(join(projectFolder, file), "utf8");
const find = (...patterns: string[]) => globSync(patterns, { cwd: projectFolder }).sort();
const blocksOf = (page: string, language: string) =>
  [...read(page).matchAll(new RegExp(`^( *)\`\`\`${language}\\n(.*?)^\\1\`\`\``, "gms"))].map(([, indent, code]) =>
    code.replaceAll(new RegExp(`^${indent}`, "gm"), ""),
  );

const imports = 'import { output } from "@pulumi/pulumi"; import { Cluster } from "orrery";';
/** Returns a program with one cluster in each line, from line 2 on. */
const program = (...settings: string[]) =>
  [imports, ...settings.map((each) => `new Cluster("luna", { id: 1, release: "stable", ${each} });`)].join("\n");
const inDownstream = (addons: string) => `downstream: { clusters: { a: { id: 1, addons: { ${addons} } } } }`;

const ownFile = `import { defineAddon, z } from "orrery/addon";
export default defineAddon({
  description: "shows a greeting",
  sources: [],
  namespace: { name: "greeter" },
  settings: z.strictObject({
    /** Text of the greeting. */
    message: z.string(),
    replicas: z.int().default(1),
  }),
});`;
const ownTypes = `import type { InlineAddon } from "orrery";
import type greeter from "./addons/greeter.ts";
declare module "orrery" {
  interface CustomAddons {
    /** Greets visitors. */
    greeter: typeof greeter;
    reloader: typeof greeter;
    shop: InlineAddon;
  }
}`;
const declared = { "addons/greeter.ts": ownFile, "types.ts": ownTypes };

describe("the types of a cluster that is defined in code", function () {
  this.timeout(300_000);
  let site: TypedSite;
  before(() => {
    site = new TypedSite();
  });
  after(() => site.remove());

  /** Asserts that the compiler only reports the wrong settings, each with an error that matches. */
  function check(right: string[], wrong: [string, RegExp][], files = {}): void {
    site.open({ ...files, "right.ts": program(...right), "wrong.ts": program(...wrong.map(([each]) => each)) });
    const errors = site.errors();
    assert.deepEqual(
      errors.filter((error) => !error.startsWith("wrong.ts")),
      [],
    );
    for (const [index, [settings, expected]] of wrong.entries()) {
      const found = errors.filter((error) => error.startsWith(`wrong.ts:${index + 2}:`)).join("\n");
      assert.match(found, expected, `${settings}: ${found || "compiles"}`);
    }
  }

  it("know the names and settings of the catalogue's add-ons", () => {
    check(
      [
        'addons: { "cert-manager": true, cilium: Math.random() > 1, reloader: { settings: { all: true }, values: { a: 1 } } }',
        "addons: { reloader: { settings: { all: output(true) } }, spegel: Promise.resolve(true), flux: undefined }",
        "addons: output({ reloader: { settings: { all: true } } })",
        'addons: Object.fromEntries(["reloader"].map((name) => [name, true]))',
        'network: output({ mode: "vlan" as const }), delivery: output("flux" as const), soak: output("1h")',
        'network: { mode: "external", nodeSubnets: [output("a")], gateways: output(["b"]), podSubnets: [], serviceSubnets: [] }',
        'machine: { patches: ["@patches/a.yaml", { file: "patches/b.yaml" }, { machine: {} }] }',
      ],
      [
        ['addons: { "cert-manger": true }', /'"cert-manger"' does not exist/],
        ['addons: { cilium: true, "cert-manger": { values: {} } }', /'"cert-manger"' does not exist/],
        ['addons: { "cert-manager": { settings: { replicaz: "two" } } }', /'replicaz' does not exist/],
        ['addons: { reloader: { settings: { all: "yes" } } }', /Type 'string' is not assignable/],
        ['addons: { reloader: { settings: { all: output("yes") } } }', /'Output<string>' is not assignable/],
        ["addons: { reloader: { all: true } }", /'all' does not exist/],
        ['addons: { reloader: { delivery: "post" } }', /'"post"' is not assignable/],
        ['addons: { "istio-base": { settings: { replicaz: 2 } } }', /'number' is not assignable/],
        ['addons: { "external-dns-pihole": { settings: {} } }', /'{}' is not assignable/],
        ['addons: { shop: { manifests: ["@shop.yaml"] } }', /'shop' does not exist/],
        ["workers: { wk: { count: 1, core: 2 } }", /'core' does not exist/],
        ['network: { mode: "sdn", vlanId: 2 }', /'vlanId' does not exist/],
      ],
    );
  });

  it("know them in downstream clusters, whose settings can be split", () => {
    check(
      [inDownstream('"external-dns-pihole": { settings: {} }'), "downstream: { addons: { reloader: true } }"],
      [
        [inDownstream('"cert-manger": true'), /'"cert-manger"' does not exist/],
        [inDownstream("reloader: { settings: { al: true } }"), /'al' does not exist/],
        ['downstream: { addons: { "cert-manger": true } }', /'"cert-manger"' does not exist/],
        ["downstream: { addons: { reloader: { settings: { all: 1 } } } }", /'number' is not assignable/],
      ],
    );
  });

  it("know the add-ons that a site declares, also one that replaces an entry of the catalogue", () => {
    check(
      [
        'addons: { greeter: { settings: { message: output("a") } }, shop: { manifests: ["@shop.yaml"] }, cilium: true }',
        'addons: { reloader: { settings: { message: "a" } } }',
        inDownstream('greeter: { settings: { replicas: 2 } }, shop: { chart: { version: "1.0.0" } }'),
      ],
      [
        ["addons: { greeter: { settings: { message: 1 } } }", /'number' is not assignable/],
        ["addons: { greeter: { settings: { replicas: 2 } } }", /message/],
        ['addons: { reloader: { settings: { message: "a", all: true } } }', /'all' does not exist/],
        ["addons: { shop: { settings: { a: 1 } } }", /'number' is not assignable/],
        ["addons: { greter: true }", /'greter' does not exist in type '[^']*Inputs<Addons>/],
        [inDownstream('greeter: { settings: { mesage: "a" } }'), /'mesage' does not exist/],
      ],
      declared,
    );
  });

  it("accept the clusters in the examples and in the manual, and each add-on's example", () => {
    const documents = [
      ...find("examples/*/Pulumi.*.yaml").map((file) => parse(read(file), { merge: true })),
      ...find("README.md", "docs/**/*.md", "examples/*/README.md")
        .flatMap((page) => blocksOf(page, "yaml"))
        .flatMap((text) => parseAllDocuments(text, { merge: true }).map((document) => document.toJS() ?? {})),
      ...catalogue().map(({ name, example }) => ({ addons: { [name]: { settings: example ?? {} } } })),
    ];
    const clusters = documents
      .map((document) => document.config?.["orrery:cluster"] ?? document)
      .filter((cluster) => Object.keys(cluster).some((key) => key in clusterSchema.shape));
    assert.ok(clusters.length > 100 && clusters.some(({ downstream }) => downstream?.addons));
    const own = clusters
      .flatMap((cluster) => [cluster, cluster.downstream, ...Object.values(cluster.downstream?.clusters ?? {})])
      .flatMap((each) => Object.entries(each?.addons ?? {}))
      .filter(([name, addon]) => (addon.chart || addon.manifests) && !catalogue().some((each) => each.name === name))
      .map(([name]) => `"${name}": InlineAddon;`);
    const lines = [
      'import type { ClusterArgs, ClusterInputs, InlineAddon } from "orrery";',
      `declare module "orrery" { interface CustomAddons { ${[...new Set(own)].join(" ")} } }`,
      ...clusters.flatMap((cluster) =>
        ["ClusterArgs", "ClusterInputs"].map((type) => `(${JSON.stringify(cluster)}) satisfies Partial<${type}>;`),
      ),
    ];
    site.open({ "index.ts": lines.join("\n") });
    assert.deepEqual(
      site.errors().map((error) => `${error}\n${lines[Number(error.split(":")[1]) - 1]}`),
      [],
    );
  });

  it("accept the programs in the examples, in the manual and of the last release", () => {
    const files = find("examples/**/*.ts", "test/lab/released-programs/*/*.ts").map((file) => [file, read(file)]);
    // The other blocks are fragments.
    const printed = find("README.md", "docs/{pulumi,site,own-charts}.md")
      .flatMap((page) => blocksOf(page, "ts"))
      .filter((code) => code.includes('from "orrery') && !code.includes("../index.ts"));
    assert.ok(printed.some((code) => code.includes("interface CustomAddons")));
    site.open({
      ...Object.fromEntries([...files, ...printed.map((code, index) => [`manual-${index}.ts`, code])]),
      "addons/podinfo.ts": printed.find((code) => code.includes("defineAddon(")),
    });
    assert.deepEqual(site.errors(), []);
  });

  it("accept everything that the schemas of the cluster accept", () => {
    const lines = [
      'import type { z } from "orrery/addon";',
      'import type { ClusterArgs } from "orrery";',
      'import type { clusterSchema } from "./node_modules/orrery/dist/types/src/config/cluster.ts";',
      "type WithoutAddons<T> = T extends unknown[] ? T : T extends object ? { [Key in keyof T as Exclude<Key, 'addons'>]: WithoutAddons<T[Key]> } : T;",
      "declare const input: WithoutAddons<z.input<typeof clusterSchema>>;",
      "input satisfies ClusterArgs;",
    ];
    site.open({ "index.ts": lines.join("\n") });
    assert.deepEqual(site.errors(), []);
  });

  it("let an editor describe each key", () => {
    const cluster = JSON.parse(read(stackSchemaFile)).properties.config.properties["orrery:cluster"].properties;
    const manager = cluster.addons.properties["cert-manager"];
    const { all } = cluster.addons.properties.reloader.anyOf[1].properties.settings.properties;
    site.open({
      "index.ts": program(
        'addons: { /*name*/"cert-manager": true, reloader: { /*option*/values: {}, settings: { /*setting*/all: true } } }',
        inDownstream("reloader: { settings: { /*downstream*/all: true } }"),
        '/*top*/soak: "1h", network: { mode: "vlan", /*union*/mtu: 9000 }, workers: { wk: { count: 1, /*pool*/cores: 2 } }',
        'addons: { "cert-manager": { settings: { acme: { solver: { type: "gateway", /*solver*/gateway: "a" } } } } }',
        "addons: { /*empty*/ }",
      ),
    });
    const shown = (marker: string) => site.description(`/*${marker}*/`);
    assert.equal(shown("name"), manager.description);
    assert.equal(shown("option"), "Chart values; they override those of the catalogue.");
    assert.equal(shown("setting"), all.description);
    assert.equal(shown("downstream"), all.description);
    assert.equal(shown("top"), cluster.soak.description);
    assert.equal(shown("union"), "MTU of the network. Default: 1500.");
    assert.equal(shown("pool"), cluster.workers.additionalProperties.properties.cores.description);
    assert.equal(shown("solver"), "Name of the Gateway.");
    const suggested = site.suggestions("/*empty*/");
    for (const { name } of catalogue()) assert.ok(suggested.includes(name), name);
  });

  it("let an editor describe a site's own add-on", () => {
    site.open({
      ...declared,
      "index.ts": program('addons: { /*name*/greeter: { settings: { /*setting*/message: "a" } } }'),
    });
    assert.equal(site.description("/*name*/"), "Greets visitors.");
    assert.equal(site.description("/*setting*/"), "Text of the greeting.");
  });
});

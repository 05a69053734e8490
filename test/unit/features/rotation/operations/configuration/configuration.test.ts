import assert from "node:assert/strict";
import { parse } from "yaml";
import {
  type Change,
  configurationAfter,
} from "../../../../../../src/features/rotation/operations/authority-changes.ts";
import { generationOf } from "../../../../../../src/talos/config/checks/index.ts";
import { changedPathsOf, documentsOf, mainDocumentOf } from "../../../../../../src/talos/config/configuration-diff.ts";
import { clusterPatches } from "../../../../../../src/talos/config/patches/patches.ts";
import { generate } from "../../../../../../src/talos/config/talosctl-generate.ts";
import { planned } from "../../../../talos/config/planned.ts";

const [old, next] = [
  { crt: "old-crt", key: "old-key" },
  { crt: "new-crt", key: "new-key" },
];
const kubernetes: Change = { api: "kubernetes", old, next };
const steps = ["accept", "issue", "drop"] as const;

function configuration(type: string, cluster = "") {
  const ca = `    ca:\n        crt: old-crt\n        key: ${type === "worker" ? '""' : "old-key"}\n`;
  const files = "    files:\n        - permissions: 0o644\n          content: |\n            a: 'yes'\n";
  return `version: v1alpha1\nmachine:\n    type: ${type}\n${ca}${files}cluster:\n${ca}${cluster}---\nkind: HostnameConfig\nauto: "off"\n`;
}

describe("machine configurations in a rotation", () => {
  it("accept both authorities until the last step, and only change those of one API", () => {
    const text = configuration("controlplane");
    const sections = steps.map((step) => {
      const changed = configurationAfter(step, text, { api: "talos", old, next });
      assert.deepEqual(mainDocumentOf(changed).cluster, mainDocumentOf(text).cluster);
      const { ca, acceptedCAs } = mainDocumentOf(changed).machine as Record<string, unknown>;
      return { ca, acceptedCAs };
    });
    assert.deepEqual(sections, [
      { ca: old, acceptedCAs: [{ crt: "new-crt" }] },
      { ca: next, acceptedCAs: [{ crt: "old-crt" }] },
      { ca: next, acceptedCAs: undefined },
    ]);
  });

  it("give no key to a worker", () => {
    for (const step of steps)
      assert.doesNotMatch(configurationAfter(step, configuration("worker"), kubernetes), /-key/);
  });

  it("keep other documents, and values that YAML 1.1 reads differently", () => {
    const changed = configurationAfter("accept", configuration("worker"), kubernetes);
    assert.equal(documentsOf(changed).length, 2);
    assert.match(changed, /permissions: 0o644\n.*auto: "off"/s);
  });

  const manager = "    controllerManager:\n        image: x\n";
  const own = {
    "no flags": manager,
    "other flags": `${manager}        extraArgs:\n            profiling: "false"\n`,
    "own controllers": `${manager}        extraArgs:\n            controllers: -ttl,bootstrapsigner\n`,
    "a list of controllers": `${manager}        extraArgs:\n            controllers: [-ttl, bootstrapsigner]\n`,
    "controllers in quotes": `${manager}        extraArgs:\n            controllers: '*,-ttl'\n            profiling: "false"\n`,
    "controllers on lines": `${manager}        extraArgs:\n            controllers:\n                - -ttl\n`,
    "an own accepted authority": `${manager}    acceptedCAs:\n        - crt: own\n`,
  };
  for (const [name, cluster] of Object.entries(own)) {
    it(`end as they began, except for the authority, with ${name}`, () => {
      const first = configuration("controlplane", cluster);
      let text = first;
      for (const step of steps) {
        text = configurationAfter(step, text, kubernetes);
        assert.equal(text.includes("-root-ca-certificate-publisher-controller"), step !== "drop");
        assert.deepEqual(changedPathsOf(text, configurationAfter(step, text, kubernetes)), [], `${step} twice`);
      }
      assert.deepEqual(changedPathsOf(first, text), ["cluster.ca.crt", "cluster.ca.key"]);
      // Talos never writes a list in brackets.
      if (!cluster.includes("[")) assert.equal(text, first.replace(/(?<=cluster:.*)old-/gs, "new-"));
    });
  }

  it("end with the text that Talos generates for the new authorities, so that an import finds no change", () => {
    const { plan } = planned({ workers: { wk: { count: 1 } } });
    assert.ok(plan);
    const patchesOf = clusterPatches({ ...plan, requirements: [] });
    for (const node of plan.facts.nodes) {
      const patches = patchesOf(node, "installer:v1").map((patch) => parse(patch));
      const { text: first = "" } = generate(generationOf(plan.facts, node), patches);
      for (const [api, section] of [
        ["talos", "machine"],
        ["kubernetes", "cluster"],
      ] as const) {
        const { ca } = mainDocumentOf(first)[section] as { ca: Change["old"] };
        const last = steps.reduce((text, step) => configurationAfter(step, text, { api, old: ca, next }), first);
        const expected = first.replace(ca.crt, next.crt);
        assert.ok(last === (ca.key ? expected.replace(ca.key, next.key) : expected), `${api} on ${node.name}`);
      }
    }
  });

  it("change the documents of Talos 1.14 in the same way, and end with the text that Talos generates", () => {
    const { plan } = planned({ release: "next", workers: { wk: { count: 1 } } });
    assert.ok(plan);
    const pem = (name: string) => `-----BEGIN ${name}-----\nbmV3\n-----END ${name}-----\n`;
    const [crt = "", key = ""] = ["CERTIFICATE", "EC PRIVATE KEY"].map((name) => btoa(pem(name)));
    for (const node of plan.facts.nodes) {
      const patches = clusterPatches({ ...plan, requirements: [] })(node, "installer:v1").map((patch) => parse(patch));
      const { text: first = "" } = generate(generationOf(plan.facts, node), patches);
      const { ca } = mainDocumentOf(first).cluster as { ca: Change["old"] };
      const isWorker = node.role === "worker";
      let text = first;
      const trusted = steps.map((step) => {
        text = configurationAfter(step, text, { api: "kubernetes", old: ca, next: { crt, key } });
        assert.equal(text.includes("-root-ca-certificate-publisher-controller"), step !== "drop" && !isWorker);
        assert.deepEqual(documentsOf(text)[0], documentsOf(first)[0], "the main document has no such keys");
        const cluster = mainDocumentOf(text).cluster as Record<string, unknown>;
        return [cluster.ca, cluster.acceptedCAs];
      });
      const issuer = { crt, key: isWorker ? "" : key };
      assert.deepEqual(trusted, [
        [ca, [{ crt }]],
        [issuer, [{ crt: ca.crt }]],
        [issuer, undefined],
      ]);
      const indented = (base64: string) => atob(base64).replace(/^(?=.)/gm, " ".repeat(isWorker ? 6 : 8));
      const expected = first.replace(indented(ca.crt), indented(crt));
      assert.ok(text === (isWorker ? expected : expected.replace(indented(ca.key), indented(key))), node.name);
    }
  });
});

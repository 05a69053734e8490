import assert from "node:assert/strict";
import { keptIssuerIn } from "../../../../src/features/import/cli/kept-settings.ts";
import { StoredResources } from "../../../../src/model/stored-resources.ts";
import { deployedIn } from "../../../../src/program/read/deployed.ts";
import { parseDocuments } from "../../../../src/talos/config/configuration-diff.ts";
import { printedConfiguration } from "../../../../src/talos/config/printed-configuration.ts";
import { keptIssuer } from "../../../../src/talos/config/token-issuer.ts";
import { document, planned } from "./planned.ts";

const first = "https://first.example.net:6443";
const endpoint = "https://192.168.1.10:6443";

function configurationOf(value: Record<string, unknown>, form = {}): string {
  const { plan = assert.fail() } = planned(value);
  const facts = { ...plan.facts, ...form, tokenIssuer: first };
  return printedConfiguration({ ...plan, facts, requirements: [] }, facts.nodes[0] ?? assert.fail(), "installer:v1");
}

describe("the issuer of tokens", () => {
  it("stays the first endpoint through later changes", () => {
    const issuerOf = (state: object, next: string) =>
      keptIssuer({ ...deployedIn(StoredResources.none), ...state }, next).tokenIssuer;
    assert.deepEqual([issuerOf({}, first), issuerOf({ endpoint: first }, first)], [undefined, undefined]);
    assert.equal(issuerOf({ endpoint: first }, endpoint), first);
    for (const next of [first, endpoint, "https://third"])
      assert.equal(issuerOf({ endpoint, tokenIssuer: first }, next), first);
  });

  it("is in each form of a configuration, from which an import reads it", () => {
    const flag = `service-account-issuer: ${first}\n`;
    for (const [text, line] of [
      [configurationOf({ release: "old" }), flag],
      [configurationOf({ release: "next" }, { configurationVersion: "v1.13" }), flag],
      [configurationOf({ release: "next" }), `issuerURL: ${first}\n`],
    ] as const) {
      assert.ok(text.includes(line), line);
      assert.equal(keptIssuerIn(parseDocuments(text), endpoint), first);
    }
  });

  it("is that of a patch, with the audience that its tokens have", () => {
    const own = "https://oidc.example.net";
    const withPatch = (release: string, patch: object) =>
      configurationOf({ release, controlPlanes: { count: 1, patches: [patch] } });
    const older = withPatch("stable", { cluster: { apiServer: { extraArgs: { "service-account-issuer": own } } } });
    assert.ok(older.includes(`service-account-issuer: ${own}\n`) && older.includes(`api-audiences: ${first},`));
    const newer = withPatch("next", document("KubeServiceAccountConfig", { issuer: { issuerURL: own } }));
    assert.ok(newer.includes(`issuerURL: ${own}\n`) && !newer.includes("audiences"));
  });
});

import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { parse } from "yaml";
import { resolveTexts, resolveValues, secretInputs } from "../../../../components/secrets/secret-references.ts";
import { referenceTo } from "../../../../src/config/secret-text.ts";
import { resolved } from "../../../support/mocks.ts";

const value = 'a: "b" #c';
const secrets = { password: pulumi.secret(value) };
const password = referenceTo("password");

describe("references to secret keys", () => {
  it("are replaced in YAML text, whatever characters the secret contains", async () => {
    const [plain, text] = resolveTexts(["machine: {} # as it is\n", `auth: { password: "${password}" }`], secrets);
    assert.equal(plain, "machine: {} # as it is\n");
    assert.deepEqual(parse(await resolved(text as pulumi.Input<string>)), { auth: { password: value } });
    assert.equal(await pulumi.isSecret(text as pulumi.Output<string>), true);
  });

  it("are escaped in a JSON document of a Secret, and unchanged elsewhere", async () => {
    const secret = 'a"b\\c\n$&';
    const keys = { "credentials.json": JSON.stringify({ TunnelSecret: "{value}" }), plain: "{value}" };
    const expected = { configKey: "token", description: "", name: "a", namespace: "b", keys };
    const data = await resolved(secretInputs(expected, { token: pulumi.secret(secret) }).stringData);
    assert.deepEqual(JSON.parse(data["credentials.json"]), { TunnelSecret: secret });
    assert.equal(data.plain, secret);
  });

  it("only make values secret that contain them", async () => {
    const values = { url: `https://a:${password}@b`, replicas: 2, list: ["a"] };
    const found = resolveValues(values, secrets) as unknown as { url: pulumi.Output<string>; replicas: number };
    assert.deepEqual({ ...found, url: await resolved(found.url) }, { ...values, url: `https://a:${value}@b` });
    assert.equal(await pulumi.isSecret(found.url), true);
  });
});

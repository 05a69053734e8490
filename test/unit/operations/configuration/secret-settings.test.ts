import assert from "node:assert/strict";
import { secretsIn } from "../../../../src/cli/cluster-state/known-secrets.ts";
import { plainSecretProblems } from "../../../../src/config/plain-secrets.ts";
import { redactor } from "../../../../src/config/redaction.ts";
import { withoutSecrets } from "../../../../src/features/import/operations/setting-secrets.ts";
import { isPublic, publicRecord } from "../../../../src/operations/configuration/public-values.ts";

/** Returns whether an import, a preview, a support bundle and its logs keep a variable's value to themselves. */
function hiddenBy(name, value) {
  const document = { machine: { env: { [name]: value } } };
  const imported = withoutSecrets([{ path: ["machine"], value: document.machine }], new Map());
  return [
    !JSON.stringify(imported).includes(value),
    !isPublic(publicRecord([document]), { document, keys: ["machine", "env", name] }, value),
    secretsIn(document).includes(value),
    !redactor([])(`msg="started with ${name}=${value}"`).includes(value),
  ];
}

describe("a variable of a node", () => {
  const secret = {
    DB_PASS: "correct-horse",
    WIFI_PSK: "correct-horse",
    MYSQL_PWD: "/begins+with/slash",
    SIGNING_KEY: "correct-horse",
    HOOK: "https://hooks.example.net/run?sig=f00dfeed",
    REPOSITORY: "https://f00dfeed@git.example.net/site.git",
    OPTIONS: "--db-pass=correct-horse",
  };
  for (const [name, value] of Object.entries(secret)) {
    it(`is hidden everywhere: ${name}`, () => assert.deepEqual(hiddenBy(name, value), [true, true, true, true]));
  }

  for (const [name, value] of Object.entries({ PROXY_BYPASS: "example.net", http_proxy: "http://proxy.lan:3128" })) {
    it(`is shown everywhere: ${name}`, () => assert.deepEqual(hiddenBy(name, value), [false, false, false, false]));
  }

  it("stays valid in a stack file that an earlier import has written", () => {
    assert.deepEqual(plainSecretProblems({ machine: { patches: [{ machine: { env: secret } }] } }), []);
  });
});

describe("other settings of a node", () => {
  const imported = (path, value) => withoutSecrets([{ path: path.split("."), value }], new Map())[0].value;
  const padding = `kind: Namespace\n${"# comment\n".repeat(500)}---\n`;
  const manifest = (object) => imported("cluster.inlineManifests", [{ contents: padding + object }])[0].contents;

  it("a preview hides an annotation with the name of a secret", () => {
    const document = { machine: { nodeAnnotations: { "bmc-pass": "correct-horse" } } };
    const place = { document, keys: ["machine", "nodeAnnotations", "bmc-pass"] };
    assert.equal(isPublic(publicRecord([document]), place, "correct-horse"), false);
    assert.doesNotMatch(JSON.stringify(imported("machine", document.machine)), /horse/);
  });

  it("an import finds the same names in a large manifest", () => {
    for (const line of ["DB_PASS: correct-horse", '- "--wifi-psk=correct-horse"']) {
      assert.doesNotMatch(manifest(`kind: ConfigMap\ndata:\n  ${line}\n`), /horse/);
    }
  });

  it("an import keeps the objects of a large manifest that have no secret", () => {
    const definition = "kind: CustomResourceDefinition\ndescription: see https://example.net/docs?view=2\n";
    const pod = "kind: Pod\nautomountServiceAccountToken: true\nsecret:\n  secretName: tls\n";
    for (const object of [definition, pod]) assert.equal(manifest(object), padding + object);
  });

  it("an import only turns a number into a text if it is a secret", () => {
    assert.deepEqual(imported("machine.kubelet.extraConfig", { tokenSeconds: 60 }), { tokenSeconds: 60 });
    assert.doesNotMatch(imported("machine.env", { DB_PASS: 123456 }).DB_PASS, /123456/);
  });
});

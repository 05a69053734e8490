import assert from "node:assert/strict";
import { plainSecretProblems } from "../../../../config/plain-secrets.ts";
import { secretsIn } from "../../../../fleet/support/known-secrets.ts";
import { redactor } from "../../../../fleet/support/redaction.ts";
import { isPublic, publicRecord } from "../../../../operations/configuration/public-values.ts";
import { withoutSecrets } from "../../../../operations/import/setting-secrets.ts";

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

import assert from "node:assert/strict";
import { redactor } from "../../../../src/config/redaction.ts";
import { maskOf, shownField } from "../../../../src/operations/charts/secrecy.ts";

describe("secrets in the diff of a chart", () => {
  const shown = (path: string, after: unknown) =>
    shownField("Deployment", { path, before: undefined, after }, maskOf([]), false);
  const variable = (name: string) => `spec.containers[web].env[${name}].value`;

  for (const [path, value = "hunter2"] of [
    ...["DB_PASS", "WIFI_PSK", "PGPASSWORD", "SECRET_KEY_BASE", "ENCRYPTION_KEY"].map((name) => [variable(name)]),
    ...["DB_PASS", "githubToken", "accessKey", "sshprivate-key", "secret.value"].map((key) => [`data.${key}`]),
    ['data["db.passwd"]'],
    ['metadata.annotations["checksum/config"]'],
    [variable("DB_PASS"), "/hunter2"],
    ["args[0]", "--token=hunter2"],
    ["args[0]", "--token-url=https://example.net/?sig=hunter2"],
    ["data.url", "postgres://shop:hunter2@db"],
    ["data.header", "Bearer hunter2hunter2"],
    ...["a=1\nDB_PASS=hunter2", "db:\n  pass: hunter2", '{"pwd": "hunter2"}'].map((text) => ["data.file", text]),
  ]) {
    it(`hides ${path}: ${JSON.stringify(value)}`, () =>
      assert.deepEqual(shown(path, value), { path, after: "[secret]" }));
  }

  it("shows ordinary fields", () => {
    const flags = ["token-file=/run/token", "tls-key=/tls/tls.key", "enable-token-auth=true", "password=$(DB_PASS)"];
    for (const [path, value] of [
      ["spec.containers[token-server].image", `web:1.2@sha256:${"ab".repeat(32)}`],
      ["env[DB_PASS].valueFrom.secretKeyRef.key", "password"],
      ["volumes[token].secret.secretName", "web-token"],
      ["spec.automountServiceAccountToken", false],
      ["spec.topologySpreadConstraints[0].topologyKey", "kubernetes.io/hostname"],
      ['metadata.annotations["example.net/cors-allow-credentials"]', "true"],
      [variable("TOKEN_TTL"), "1h"],
      [variable("AGE_PUBLIC_KEY"), "age1example"],
      ["data.file", `{"current_key_id": "1"}`],
      [variable("PROXY_BYPASS"), "localhost"],
      ["data.file", "bearer_token_file: /run/token\nsecret:\n  name: web"],
      ...flags.map((flag) => ["args[0]", `--${flag}`]),
    ]) {
      assert.deepEqual(shown(path, value), { path, after: String(value) });
    }
  });

  it("hides a known secret in an ordinary flag, and its short lines", () => {
    assert.equal(maskOf(["first\nhunter22"])("--token-file=hunter22"), "--token-file=[secret]");
  });

  it("hides a line of a known secret that has a whole key", () => {
    const line = "key: -----BEGIN PGP PRIVATE KEY BLOCK----- lQOYBF -----END PGP PRIVATE KEY BLOCK-----";
    assert.equal(maskOf([`name: web\n${line}`])(line), "[secret]");
  });

  it("hides the same encodings as in logs", () => {
    const secret = `it's "a" <key>`;
    const json = (text: string) => JSON.stringify(text).slice(1, -1);
    const inUrl = encodeURIComponent(secret).replaceAll("%20", "+");
    const hex = Buffer.from(secret).toString("hex");
    for (const hide of [maskOf, redactor].map((filter) => filter([secret, "ab\n"]))) {
      for (const form of [json(json(secret)), secret.replace("'", "''"), inUrl, btoa(`x:${inUrl}`), hex, btoa("ab\n")])
        assert.equal(hide(form), "[secret]");
      assert.equal(hide("ab\nnext"), "[secret]\nnext");
    }
  });
});

import assert from "node:assert/strict";
import { stringify } from "yaml";
import { unencryptedSecrets } from "../../../src/config/ciphertexts.ts";

describe("a value under secure:", () => {
  const symmetric = "v1:8LtVafgD1M9mF/ae:yInBOv10Z1z/+HQioIEl5T5KGY0Zj+Y=";
  const ofCloud = "AAABAJ0c2m1Yb3uQv8T+kq5Zr7Hn4xWd/Ea6Ls9PgFyB2oKtV1iRjU3CeM8=";
  const providers = {
    passphrase: { encryptionsalt: "v1:a:v1:b:c" },
    "passphrase with Argon2": { encryptionsalt: "v2:a:v1:b:c" },
    "key service": { secretsprovider: "awskms://alias/key", encryptedkey: "a" },
  };
  const problemsOf = (config: object, head = {}) => unencryptedSecrets("luna", stringify({ ...head, config }));
  const isRefused = (secure: unknown, head = {}) => problemsOf({ "orrery:key": { secure } }, head).length > 0;

  for (const [name, head] of Object.entries(providers)) {
    it(`must be encrypted with the stack's ${name}`, () => {
      for (const value of [symmetric, `${symmetric}\n`, "v2:AAAA:AAAA:AAAA"]) assert.ok(!isRefused(value, head), value);
      for (const value of ["hunter2!", "password", "v1:hunter2", "", 123456, ofCloud])
        assert.ok(isRefused(value, head), String(value));
    });
  }

  it("can have the form of any provider if the file names none", () => {
    for (const head of [{}, { secretsprovider: "default" }]) {
      for (const value of [symmetric, ofCloud]) assert.ok(!isRefused(value, head), value);
      for (const value of ["hunter2", "changeme", "", "two words", "Tr0ub4dor-made-up!"])
        assert.ok(isRefused(value, head), value);
    }
  });

  it("must be a text in a key of Orrery, because YAML reads a password in brackets as a list or an object", () => {
    for (const value of [["hunter2"], { hunter2: null }, null]) assert.ok(isRefused(value), JSON.stringify(value));
  });

  it("is an ordinary setting where Pulumi reads it as one", () => {
    const own = { "shop:tls": { secure: true }, "shop:ports": { secure: 443 }, "shop:a": { secure: "no!", b: 1 } };
    assert.deepEqual(problemsOf(own, providers.passphrase), []);
    assert.ok(!isRefused(true));
  });

  it("is reported with its place and the command, and is not repeated", () => {
    const problems = problemsOf({ "orrery:key": { secure: "hunter2" }, "shop:users": [{ a: { secure: "hunter2" } }] });
    assert.deepEqual(
      problems.map(({ path, hint }) => [path, hint?.replace(/.* pulumi /, "")]),
      [
        ["orrery:key", "config set --secret orrery:key --stack luna"],
        ["shop:users[0].a", "config set --secret --path 'shop:users[0].a' --stack luna"],
      ],
    );
    assert.doesNotMatch(JSON.stringify(problems), /hunter2/);
  });
});

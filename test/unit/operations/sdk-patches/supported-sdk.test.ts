import assert from "node:assert/strict";
import { globSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { resolve } from "node:path";
import {
  checkSdk,
  type LoadSdk,
  sdkSource,
  sdkWarnings,
} from "../../../../src/operations/sdk-patches/supported-sdk.ts";

const require = createRequire(import.meta.url);
const remedy = "run: npm install --save-exact @pulumi/pulumi@3.279.0";

/** The installed SDK as version 3.300.0, with other exports in some files. */
function sdkWith(changes: Record<string, object>): LoadSdk {
  const all: Record<string, object> = { "package.json": { version: "3.300.0" }, ...changes };
  return (file) => ({ ...require(`@pulumi/pulumi/${file}`), ...all[file] });
}

describe("the check of Pulumi's SDK", () => {
  it("accepts the installed version, and later ones that work in the same way", () => {
    assert.doesNotThrow(() => checkSdk(true));
    assert.doesNotThrow(() => checkSdk(true, sdkWith({})));
  });

  it("refuses a version that logs the results of functions", () => {
    assert.throws(() => checkSdk(false, sdkWith({ "package.json": { version: "3.259.0" } })), {
      message: `@pulumi/pulumi 3.259.0 is not supported, because its debug logs contain secrets; ${remedy}`,
    });
  });

  it("names the functions that were changed or removed", () => {
    const changes = { "runtime/settings.js": { terminateRpcs() {} }, "runtime/index.js": { waitForRPCs: undefined } };
    assert.throws(() => checkSdk(false, sdkWith(changes)), {
      message:
        "@pulumi/pulumi 3.300.0 is not supported, because parts have changed that Orrery needs to prevent deletions after " +
        `a lost connection (terminateRpcs in runtime/settings.js, waitForRPCs in runtime/index.js); ${remedy}`,
    });
  });

  it("needs the server of the Automation API only for inline programs", () => {
    const moved: LoadSdk = (file) => sdkWith({})(file.replace("automation/server", "automation/moved"));
    assert.doesNotThrow(() => checkSdk(false, moved));
    assert.throws(() => checkSdk(true, moved), /\(LanguageServer in automation\/server\.js\)/);
  });

  it("only warns about changes that cannot delete anything", () => {
    assert.deepEqual(sdkWarnings(), []);
    const risks = {
      "transform failed": /callbacks\.js, so guards can misjudge/,
      "await hook.callback": /callbacks\.js, so `up` can refuse/,
      EngineClient: /settings\.js, so hooks can continue/,
      hasErrors: /server\.js, so a refused preview/,
      signalAndWaitForShutdown: /settings\.js, so a preview of plain Pulumi can lack its summary/,
      MockMonitor: /mocks\.js, so tests with setMocks/,
    };
    for (const [code, risk] of Object.entries(risks)) {
      const warnings = sdkWarnings((file) => sdkSource(file).replaceAll(code, "other"));
      assert.equal(warnings.length, 1);
      assert.match(warnings.join(), risk);
    }
    assert.equal(sdkWarnings((file) => sdkSource(`moved/${file}`)).length, 7);
  });

  it("covers the only folder that uses private parts of the SDK", () => {
    const root = resolve(import.meta.dirname, "../../../..");
    const files = globSync("{components,src,tools}/**/*.{ts,js}", {
      cwd: root,
      exclude: ["**/node_modules", "src/lab"],
    });
    const privateUse =
      /["'`]@pulumi\/pulumi\/(?!package\.json)|@pulumi\[|\.promise\(\)|\.getEngine\(|pulumi:pulumi:[a-z]/;
    const loading = files.filter((file) => privateUse.test(readFileSync(resolve(root, file), "utf8")));
    assert.notEqual(loading.length, 0);
    assert.deepEqual(
      loading.filter((file) => !file.startsWith("src/operations/sdk-patches/")),
      [],
    );
  });
});

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { nodeFlags } from "../../../tools/node-flags.js";

/** Loads what the SDK's entry point for programs loads, then serializes a function. */
const code = `
const { cachedDataVersionTag } = require("node:v8");
const tag = cachedDataVersionTag();
require("source-map-support/register");
const { runtime } = require("@pulumi/pulumi");
require("@pulumi/pulumi/cmd/run/tracing").newSpan("run").end();
require("@pulumi/pulumi/runtime/closure/v8Hooks").isInitializedAsync().then(async () => {
  const unused = /node_modules.(typescript|@npmcli|source-map.lib|@opentelemetry.sdk)/;
  const modules = Object.keys(require.cache).filter((file) => unused.test(file));
  const isCacheValid = tag === cachedDataVersionTag();
  const answer = 42;
  const { text } = await runtime.serializeFunction(() => answer);
  console.log(JSON.stringify({ modules, isCacheValid, text }));
});`;

it("Pulumi's SDK loads its serializer, source maps and tracing only if they are used", () => {
  const cwd = join(import.meta.dirname, "../../..");
  const { stdout } = spawnSync(process.execPath, [...nodeFlags, "--eval", code], { cwd, encoding: "utf8" });
  const { modules, isCacheValid, text } = JSON.parse(stdout);
  assert.deepEqual(modules, []);
  assert.ok(isCacheValid);
  assert.match(text, /answer: 42.*return \(\) => answer/s);
});

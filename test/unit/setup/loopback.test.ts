import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { exemptLoopback } from "../../../src/setup/network/loopback.js";
import { projectFolder } from "../../../src/setup/places.js";

describe("the exceptions from a proxy", () => {
  const own = "localhost,127.0.0.1,127.0.0.0/8,::1";
  const https_proxy = "http://127.0.0.1:9";

  for (const [given, expected] of [
    [{}, { no_proxy: own, NO_PROXY: own }],
    [
      { NO_PROXY: "pve.lan", no_proxy: "" },
      { no_proxy: `pve.lan,${own}`, NO_PROXY: `pve.lan,${own}` },
    ],
    [
      { NO_PROXY: "a", no_proxy: "b, 127.0.0.1" },
      { no_proxy: `b, 127.0.0.1,${own}`, NO_PROXY: `a,${own}` },
    ],
    [{ no_proxy: "*" }, { no_proxy: "*", NO_PROXY: "*", no_grpc_proxy: own }],
    [{ no_grpc_proxy: "a" }, { no_proxy: own, NO_PROXY: own, no_grpc_proxy: `a,${own}` }],
  ]) {
    it(`get this machine once, with ${JSON.stringify(given)}`, () => {
      const env = { https_proxy, ...given };
      exemptLoopback(env);
      exemptLoopback(env);
      assert.deepEqual(env, { https_proxy, ...expected });
    });
  }

  it("stay unset without a proxy", () => {
    const env = { https_proxy: "" };
    exemptLoopback(env);
    assert.deepEqual(env, { https_proxy: "" });
  });

  it("are set before Pulumi's own language host or an inline program connects", () => {
    const env = { https_proxy, NODE_COMPILE_CACHE: process.env.NODE_COMPILE_CACHE };
    for (const file of ["./tools/compile-cache.js", "./src/program/public.ts"]) {
      const args = ["--no-warnings", `--import=${file}`, "--print", "process.env.no_proxy"];
      assert.equal(execFileSync(process.execPath, args, { cwd: projectFolder, env, encoding: "utf8" }), `${own}\n`);
    }
  });
});

/**
 * `npm run test:real -- pulumi/policy-packs` follows docs/policy-packs.md in the lab, with `@pulumi/policy` from npm.
 * Without an official language host, it checks the page's error message, and starts the pack with the page's script.
 * @slow
 */
import assert from "node:assert/strict";
import { hasOfficialHost } from "../../../src/setup/language-host.ts";
import { blockWith } from "../../support/page-blocks.ts";
import { ShellSite } from "./support/shell-site.ts";

const block = (text: string) => blockWith("policy-packs.md", text);
const inLab = (script: string) => script.replace(/orrery (exec|up)/g, "$& --lab");

describe("the guide to policy packs", () => {
  let site: ShellSite;
  const isOfficial = hasOfficialHost(process.env);
  const withPack = (text: string) => (isOfficial ? text : text.replace(/\/policy(?=["`])/, "/policy/run"));
  const [exported, up] = withPack(inLab(block("PULUMI_OPTION_POLICY_PACK"))).split("\n");

  function assertViolation(output: string): void {
    for (const line of block("lunawk01 has").trim().split("\n")) assert.ok(output.includes(line), output);
  }

  before(async () => {
    site = new ShellSite();
    await site.init();
    site.writeLuna({ workers: { wk: { count: 1, memoryMiB: 32768 } } });
    await site.type(block("mkdir policy"));
    site.write("policy/index.js", block("new PolicyPack"));
    site.write("policy/run", block("#!/bin/sh"), 0o755);
    // This stack has no VMs, so it passes.
    await site.type(`${exported}\nnpx orrery up shared --lab`);
  });
  after(() => site.remove());

  it("fails a preview with plain pulumi", async () => {
    const command = inLab(block("--policy-pack"));
    if (!isOfficial) assert.ok((await site.type(command, 1)).includes(block("language host cannot").trim()));
    assertViolation(await site.type(withPack(command), 1));
  });

  it("stops orrery up before any change", async () => {
    const output = await site.type(`${exported}\n${up} --only`, 1);
    assertViolation(output);
    assert.match(output, /policy site\/vm-memory: .*nothing was changed/s);
  });

  it("checks a stack that has not changed", async () => {
    const preview = "npx orrery preview shared --lab";
    await site.type("npx orrery up shared --lab");
    assert.match(await site.type(preview), /no changes since the last up/);
    assert.doesNotMatch(await site.type(`${exported}\n${preview}`), /since the last up/);
  });

  it("fails the preview of a script", async () => {
    const script = blockWith("pulumi.md", "orrery/automation")
      .replace(/^const options = .*/m, withPack(block("policyPacks")))
      .replace('["shared", cluster]', "[cluster]");
    site.write("deploy.ts", script);
    assertViolation(await site.type("npx orrery exec --lab node deploy.ts luna", 1));
  });
});

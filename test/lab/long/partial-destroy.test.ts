import assert from "node:assert/strict";
import type { automation } from "@pulumi/pulumi";
import type { FaultRule } from "../../../src/lab/world/faults.ts";
import { withPulumi } from "../support/automation.ts";
import { TestSite } from "../support/site.ts";

describe("a destroy of some resources of a cluster in the lab", () => {
  const site = new TestSite();
  const refusal = /nothing was deleted: a cluster can only be destroyed as a whole/;
  const urns = (): string[] =>
    JSON.parse(site.read(".orrery/lab/state/.pulumi/stacks/orrery/luna.json"))
      .checkpoint.latest.resources.map(({ urn }: { urn: string }) => urn)
      // `--continue-on-error` drops components without children from the state.
      .filter((urn: string) => !/:(Network|TalosImage|Outputs)::/.test(urn))
      .sort();
  const urnOf = (end: string) => urns().find((urn) => urn.endsWith(end)) ?? assert.fail(`no resource ${end}`);
  const workers = (count: number) =>
    site.edit("luna", (config) => Object.assign(config, { workers: { wk: { count } } }));
  const destroy = (selection: automation.DestroyOptions) =>
    withPulumi(site, "luna", (stack, options) => stack.destroy({ ...options, runProgram: true, ...selection }));

  before(async () => {
    site.edit("luna", (config) => {
      Object.assign(config, { controlPlanes: { count: 1 }, workers: {}, addons: { "cert-manager": true } });
    });
    await site.deploy("luna");
    workers(1);
    await site.succeed("up luna --only");
  });
  after(() => site.remove());

  const selections: Record<string, () => automation.DestroyOptions> = {
    "the VM that the last up has added": () => ({ target: [urnOf("VmLegacy::lunawk01")], targetDependents: true }),
    "a namespace": () => ({ target: [urnOf("::luna-namespace-cert-manager")], targetDependents: true }),
    "all but a VM": () => ({ exclude: [urnOf("VmLegacy::lunacp01")] }),
    "all but the secrets, despite errors": () => ({ exclude: [urnOf("::luna-secrets")], continueOnError: true }),
  };
  for (const [name, selection] of Object.entries(selections)) {
    it(`is refused for ${name}`, async () => {
      const [before, mark] = [urns(), site.mark()];
      assert.match((await destroy(selection())).join("\n"), refusal);
      assert.deepEqual(urns(), before);
      const deletions = site.recordsSince(mark).filter(({ kind }) => /delete|uninstall/.test(kind));
      assert.deepEqual(deletions, []);
    });
  }

  it("is refused for all but a resource that a user has protected", async () => {
    const before = urns();
    await site.withEngine("luna", async (stack) => {
      const state = await stack.state.read();
      const secrets = state.deployment?.resources?.find(({ urn }) => urn.endsWith("::luna-secrets"));
      Object.assign(secrets ?? assert.fail(), { protect: true });
      await stack.state.replace(await stack.state.read(), state);
    });
    assert.match((await destroy({ excludeProtected: true })).join("\n"), refusal);
    assert.deepEqual(urns(), before);
  });

  it("does not begin with a replacement of the guard", async () => {
    const replace = [urnOf("::deletion-guard")];
    const errors = await withPulumi(site, "luna", (stack, options) => stack.up({ ...options, replace }));
    assert.match(errors.join("\n"), /the deletion guard cannot be replaced/);
  });

  it("leaves a state without changes", async () => {
    const { luna } = await site.succeed("preview luna --only");
    assert.deepEqual(luna?.changes, []);
  });

  it("keeps a VM of an up that has failed", async () => {
    workers(2);
    const faults: FaultRule[] = [{ provider: "talos", operation: "create", subject: "lunawk02", kind: "error" }];
    assert.equal((await site.run("up luna --only", undefined, { faults })).ok, false);
    const errors = await destroy({ target: [urnOf("VmLegacy::lunawk02")], targetDependents: true });
    assert.match(errors.join("\n"), /lunawk02 is only deleted with its whole cluster|can only be destroyed as a whole/);
    assert.equal(Object.keys(site.world().parts.proxmox?.vms ?? {}).length, 3);
  });

  it("does not prevent a destroy of everything", async () => {
    assert.deepEqual(await destroy({}), []);
    assert.deepEqual(site.world().parts.proxmox?.vms, {});
  });
});

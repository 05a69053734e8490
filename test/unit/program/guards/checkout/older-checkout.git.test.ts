import assert from "node:assert/strict";
import { appendFileSync, mkdirSync, mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { overridesIn } from "../../../../../src/config/overrides.ts";
import { type Checkout, describeCheckout } from "../../../../../src/model/checkout.ts";
import { reasonsIn } from "../../../../../src/model/guards.ts";
import { types } from "../../../../../src/model/resource-types.ts";
import { compareCheckout, ownVersion } from "../../../../../src/program/guards/checkout/older-checkout.ts";
import { guardSettingsRecord } from "../../../../../src/program/guards/older-releases.compat.ts";
import { storedGuardSettings } from "../../../../../src/program/read/guard-settings.ts";
import { git } from "../../../../support/dated-git.ts";
import { testGuard } from "../../../../support/guards.ts";
import { stateOf } from "../../../../support/stored-state.ts";

describe("a checkout, compared with the deployed one", () => {
  let root: string;
  let site: string;
  let stale: string;
  let stored: Checkout;

  function commit(folder: string, file = "Pulumi.x.yaml"): void {
    appendFileSync(join(folder, file), "# a change\n");
    git(folder, "add --all");
    git(folder, "commit -m change");
  }
  function clone(name: string, options = ""): string {
    git(root, `clone ${options}--`, `file://${site}`, name);
    return join(root, name);
  }
  async function deploy(folder: string): Promise<void> {
    stored = (await compareCheckout("x", folder, undefined, { env: {} })).own;
  }
  async function result(folder: string, options = {}): Promise<string> {
    const { verdicts, warnings } = await compareCheckout("x", folder, stored, options);
    return verdicts.find(({ kind }) => kind !== "allowed")?.kind ?? (warnings.length > 0 ? "warned" : "allowed");
  }

  beforeEach(async () => {
    root = mkdtempSync(join(tmpdir(), "orrery-checkout-"));
    site = join(root, "site");
    git(root, "init -b main site");
    commit(site);
    stale = clone("stale");
    commit(site);
    await deploy(site);
  });
  afterEach(() => rmSync(root, { recursive: true }));

  testGuard("older-commit", /this checkout is behind it; run `git pull`/, (isHarmful) => {
    if (!isHarmful) git(stale, "pull");
    return compareCheckout("x", stale, stored);
  });

  testGuard("older-orrery", /deployed with Orrery 99\.0\.0/, (isHarmful) =>
    compareCheckout("x", site, { version: isHarmful ? "99.0.0" : "1.0.0" }),
  );

  it("is refused with newer commits of its own, before and after a fetch", async () => {
    commit(stale, "other");
    assert.equal(await result(stale), "refused");
    git(stale, "fetch");
    assert.equal(await result(stale), "refused");
    git(stale, "pull --rebase");
    assert.equal(await result(stale), "allowed");
  });

  it("is refused through a link to a folder inside the repository", async () => {
    mkdirSync(join(stale, "inner"));
    commit(join(stale, "inner"));
    symlinkSync(join(stale, "inner"), join(root, "link"));
    assert.equal(await result(join(root, "link")), "refused");
  });

  it("is refused after it has merged a younger repository", async () => {
    git(stale, "switch --orphan subtree");
    commit(stale, "other");
    for (const line of ["switch main", "merge --no-edit --allow-unrelated-histories subtree"]) git(stale, line);
    assert.equal(await result(stale), "refused");
  });

  it("keeps the deployed commit and names the cause if Git cannot read the repository", async () => {
    appendFileSync(join(site, ".git/config"), "[broken");
    const { own, warnings } = await compareCheckout("x", site, stored);
    assert.match(warnings.join(), /Git cannot read this repository.*config/);
    stored = own;
    assert.equal(await result(stale), "refused");
  });

  it("is only refused in a shallow clone if that is known to be behind", async () => {
    commit(site);
    const shallow = clone("shallow", "--depth 1 ");
    assert.equal(await result(shallow), "warned");
    commit(site);
    await deploy(site);
    commit(shallow, "other");
    assert.equal(await result(shallow), "refused");
  });

  it("works in a recovery, without Git, and in a new repository", async () => {
    assert.equal(await result(stale, { isRecovery: true }), "warned");
    rmSync(join(stale, ".git"), { recursive: true });
    assert.equal(await result(stale), "warned");
    git(stale, "init");
    commit(stale, "other");
    assert.equal(await result(stale), "warned");
  });

  it("ignores a repository that does not track the site", async () => {
    mkdirSync(join(site, "inner"));
    await deploy(join(site, "inner"));
    assert.deepEqual(stored, { version: ownVersion });
  });

  it("goes back with the value in the hint, and with no other", async () => {
    stored.version = "99.0.0";
    const hinted = reasonsIn((await compareCheckout("x", stale, stored)).verdicts)
      .split("=")
      .at(-1);
    for (const value of [hinted, "1", stored.commit.id, ownVersion]) {
      const { verdicts } = await compareCheckout("x", stale, stored, { env: { ORRERY_ROLL_BACK_TO: value } });
      assert.equal(reasonsIn(verdicts) === "", value === hinted, value);
    }
  });

  it("records that files were not committed", async () => {
    appendFileSync(join(site, "Pulumi.x.yaml"), "config: { a: b }\n");
    await deploy(site);
    assert.match(describeCheckout(stored), /, commit \w{8} \("change", Test, 2026-.*\) with uncommitted changes$/);
    git(stale, "pull");
    assert.deepEqual([await result(site), await result(stale)], ["allowed", "refused"]);
  });

  it("stores the settings of guards so that Orrery 1.3 stops", () => {
    const settings = { overrides: [], optionalGuards: [{ setting: "protect", value: "true" }] };
    const usual = guardSettingsRecord(settings);
    assert.throws(() => overridesIn({}, usual.guardSettings), /optionalGuards.filter is not a function/);
    for (const outputs of [usual, { guardSettings: settings }])
      assert.deepEqual(storedGuardSettings(stateOf({ guard: { type: types.deletionGuard, outputs } })), settings);
  });
});

/** A cluster shows that another copy of its state has deployed it. This site has no bucket. */

import assert from "node:assert/strict";
import { globSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { generateX25519Identity, identityToRecipient } from "age-encryption";
import { types } from "../../../src/model/resource-types.ts";
import { serialIn } from "../../../src/model/serial.ts";
import { StoredResources } from "../../../src/model/stored-resources.ts";
import { oneNodeSite } from "../support/common-sites.ts";
import { importOf } from "../support/import.ts";
import { hooksEnded, keepCheckpoints } from "../support/kill-engine.ts";
import { runInLab } from "../support/lab-command.ts";
import { stopVms, withLab } from "../support/outside-pulumi.ts";
import { runPulumi } from "../support/plain-pulumi.ts";
import { pulumiCli } from "../support/pulumi-cli.ts";
import { storedSite } from "../support/stored-site.ts";

describe("an older copy of a cluster's state", function () {
  this.timeout(900_000);
  keepCheckpoints();
  const site = oneNodeSite();
  const refusal = /the state of stack luna is an older copy: another one has deployed the cluster from \S+ at 2\d{3}-/;
  const plain = (args: string) => `exec pulumi ${args} -s luna`;
  const plainUp = plain("up --yes --skip-preview");
  const leaseFault = { provider: "kubectl", argument: "orrery-state", kind: "error" } as const;
  let [file, older, current] = ["", "", ""];

  async function orrery(expected: number, line: string): Promise<string> {
    const { code, stdout, stderr } = await runInLab(site.folder, line.split(" "));
    assert.equal(Math.min(code, 1), expected, stdout + stderr);
    return stdout + stderr;
  }

  const read = () => readFileSync(file, "utf8");
  const serial = () => serialIn(StoredResources.of(JSON.parse(read()).checkpoint.latest.resources));
  const setWorkers = (count: number) =>
    site.edit("luna", (config) => Object.assign(config, { workers: { wk: { count } } }));

  /** Runs the engine alone, in this process. */
  const up = async (...faults) => (await runPulumi(site.folder, "luna", "up", { faults })).failure ?? "";
  const deploy = async () => assert.equal(await up(), "");

  /** Runs `work` with the older state, and then returns to the current one. */
  async function withOlder(work: () => Promise<unknown>): Promise<void> {
    current = read();
    writeFileSync(file, older);
    await work().finally(() => writeFileSync(file, current));
  }

  /** Checks that the copy from before `work` is refused afterwards, and that the resulting state is accepted. */
  async function outdates(work: () => Promise<unknown>): Promise<void> {
    older = read();
    await work();
    await withOlder(async () => assert.match(await orrery(1, "up luna --only --yes"), refusal));
    await orrery(0, "defragment luna");
  }

  before(async () => {
    await site.deploy("luna");
    // The folder only has stack files.
    rmSync(join(site.folder, "Pulumi.yaml"));
    [file = ""] = globSync(join(site.folder, ".orrery/lab/*/.pulumi/stacks/*/luna.json"));
  });
  after(() => site.remove());

  it("is the copy from before any `pulumi up`, which adds no step to a preview", async () => {
    await outdates(() => orrery(0, plainUp));
    await orrery(0, plain("preview --expect-no-changes"));
  });

  it("changes nothing through any command, however often Pulumi has written it", async () => {
    setWorkers(1);
    const mark = site.mark();
    await withOlder(async () => {
      const before = serial();
      await orrery(0, plain("refresh --yes --skip-preview"));
      for (const line of [
        plainUp,
        `${plainUp} --target **lunawk01**`,
        plain("preview"),
        plain("destroy --yes --skip-preview --run-program"),
        "up luna --only --yes --refresh",
        "destroy luna --yes",
        "reboot luna lunacp01 --yes",
        "rotate luna --talos --yes",
      ])
        assert.match(await orrery(1, line), refusal);
      assert.equal(serial(), before);
    });
    assert.deepEqual(
      site.recordsSince(mark).filter(({ kind }) => /^(vm|talos)\./.test(kind)),
      [],
    );
    setWorkers(0);
  });

  it("still serves `status`, `shutdown` and `power-on`", () =>
    withOlder(async () => {
      for (const line of ["status luna", "shutdown --yes --force", "power-on"]) await orrery(0, line);
    }));

  it("does not overtake the current state while the cluster cannot be asked", async () => {
    await withOlder(async () => {
      const before = serial();
      assert.equal(await up(leaseFault), "");
      assert.equal(serial(), before);
    });
    await deploy();
  });

  it("is refused before the add-ons change if the cluster only answers during the run", async () => {
    const addons = (value: object) => site.edit("luna", (config) => Object.assign(config, { addons: value }));
    addons({ reloader: true });
    await withOlder(async () => {
      const { failure, changes } = await runPulumi(site.folder, "luna", "up", {
        faults: [{ ...leaseFault, times: 2 }],
      });
      assert.match(failure ?? "", refusal);
      assert.deepEqual(changes, []);
    });
    addons({});
  });

  it("is refused before a node stops if the cluster only answers during the run", async () => {
    const text = site.read("Pulumi.luna.yaml");
    site.edit("luna", (config) => Object.assign(config.controlPlanes as object, { cores: 6 }));
    const mark = site.mark();
    await withOlder(async () => assert.match(await up({ ...leaseFault, times: 2 }), refusal));
    writeFileSync(join(site.folder, "Pulumi.luna.yaml"), text);
    assert.deepEqual(
      site.recordsSince(mark).filter(({ kind }) => /^(vm\.|node\.(drain|reboot))/.test(kind)),
      [],
    );
  });

  it("is the copy from before an `up` with --target, or one that has failed", async () => {
    await outdates(() => orrery(0, `${plainUp} --target **lunacp01**`));
    setWorkers(1);
    const faults = [{ provider: "proxmoxve", operation: "create", kind: "error" } as const];
    await outdates(async () => assert.ok(await up(...faults)));
    setWorkers(0);
  });

  it("is never the only state: not after a killed run, a refresh with the program, a refused replacement or a refused destroy", async () => {
    const faults = [{ ...leaseFault, operation: "patch", kind: "kill" } as const];
    assert.ok(await up(...faults));
    await hooksEnded();
    await orrery(0, plain("cancel --yes"));
    await orrery(0, plain("refresh --yes --skip-preview --run-program"));
    await orrery(1, `${plainUp} --replace **Serial**`);
    await orrery(1, plain("destroy --yes --skip-preview --run-program --continue-on-error --exclude **::luna-secrets"));
    await orrery(0, "up luna --only --yes");
  });

  it("is the copy from before a rotation, even though its kubeconfig no longer works", () =>
    outdates(() => orrery(0, "rotate luna --kubernetes --yes")));

  it("stays refused after etcd is restored from its time, unlike the current state", async () => {
    const [, snapshot] = /snapshot as (\S+)/.exec(await orrery(0, "backup luna")) ?? assert.fail();
    await outdates(async () => {
      await deploy();
      await withLab(site, ({ env }) => stopVms(env, ["lunacp01"], "delete"));
      assert.match(await orrery(1, "up luna --only --yes"), /has lost its data/);
      await orrery(0, `restore luna --from ${snapshot}`);
    });
  });

  it("is replaced by `recover --state-only`, although Pulumi has written it later", async () => {
    const [key, saved] = ["key.txt", "saved.tar.age"].map((name) => join(site.folder, name));
    const identity = await generateX25519Identity();
    writeFileSync(key, identity);
    await orrery(0, `backup --to ${saved} --public-key ${await identityToRecipient(identity)}`);
    const latest = serial();
    writeFileSync(file, older);
    assert.match(await up(), refusal);
    await orrery(0, `recover --state-only --from ${saved} --key ${key} --yes`);
    assert.equal(serial(), latest);
  });

  it("recovers no node of a running cluster, until it is accepted", async () => {
    const [key, saved] = ["key.txt", "older.tar.age"].map((name) => join(site.folder, name));
    setWorkers(1);
    await deploy();
    await orrery(0, `backup --to ${saved} --public-key ${await identityToRecipient(readFileSync(key, "utf8"))}`);
    await deploy();
    await orrery(0, "exec pulumi stack rm luna --force --preserve-config --yes");
    const recover = `recover --from ${saved} --key ${key} --yes`;
    assert.match(await orrery(0, recover), refusal);
    await withLab(site, ({ env }) => stopVms(env, ["lunawk01"], "delete"));
    const restored = read();
    assert.match(await orrery(1, recover), refusal);
    assert.equal(read(), restored);
    await orrery(0, "backup luna --accept-states");
    await orrery(0, recover);
    assert.equal(Object.keys(site.world().parts.proxmox?.vms ?? {}).length, 2);
  });

  it("is never an imported state, even if the clock of the last deployment was ahead", async () => {
    const state = JSON.parse(read());
    const { outputs } = state.checkpoint.latest.resources.find(({ type }) => type === types.serial);
    outputs.serial += 86_400_000;
    writeFileSync(file, JSON.stringify(state));
    await deploy();
    await orrery(0, "exec pulumi stack rm luna --force --preserve-config --yes");
    await importOf(site, "luna");
    await deploy();
  });

  it("deploys once it is accepted, and the other state is then the older one", () =>
    outdates(async () => {
      const copy = read();
      await deploy();
      older = read();
      writeFileSync(file, copy);
      const [, command] = /run .*(backup luna --accept-states)/.exec(await up()) ?? assert.fail();
      assert.match(await orrery(0, command), /accepted the older state of stack luna/);
    }));
});

describe("a state from before the first serial", () => {
  const { site } = storedSite("d21224e5-argocd");

  it("does not outdate its other copies with a refresh that runs the program", async () => {
    for (const stack of ["shared", "sol"]) {
      const { code, output } = await pulumiCli(
        site,
        `refresh --yes --skip-preview --run-program -s ${stack}`.split(" "),
      );
      assert.equal(code, 0, output);
      const { checkpoint } = JSON.parse(site.read(`.orrery/lab/state/.pulumi/stacks/orrery/${stack}.json`));
      assert.equal(serialIn(StoredResources.of(checkpoint.latest.resources)), 0);
    }
  });
});

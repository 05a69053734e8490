import assert from "node:assert/strict";
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import {
  addNode,
  address,
  cluster,
  configuration,
  context,
  create,
  hardware,
  openTestLab,
  type TestLab,
  testSecrets,
} from "./helpers.ts";

const token = "talos:machine/configurationApply:ConfigurationApply";

describe("src/lab/talos ConfigurationApply", () => {
  let lab: TestLab;

  beforeEach(() => {
    lab = openTestLab();
  });

  afterEach(() => lab.remove());

  const rebootingPatch = "machine:\n  env: {FOO: bar}\n";
  const immediatePatch = "machine:\n  sysctls: {vm.swappiness: '1'}\n";

  for (const [reboots, patch] of [immediatePatch, rebootingPatch].entries()) {
    it(`changes a running node with ${reboots} reboots`, async () => {
      await cluster(lab, [11]);
      const text = await configuration(lab, 11, "controlplane", patch);
      const { outputs } = await create(lab, token, {
        node: address(11),
        clientConfigurationWo: (await testSecrets(lab)).clientConfiguration,
        applyMode: "auto",
        machineConfigurationInputWo: text,
      });
      await lab.world.clock.sleep(60_000);
      assert.equal(lab.records("node.reboot").length, reboots);
      assert.equal(lab.talos.api.machines.get(hardware(11).key)?.active?.hash, outputs.machineConfigurationHash);
    });
  }

  it("refuses a hostname that is set twice on Talos 1.12", async () => {
    const machine = { bootImage: { talosVersion: "v1.12.0", schematic: "0", platform: "nocloud" as const } };
    lab.talos.power.powerOn(hardware(11, machine));
    const text = await configuration(lab, 11, "controlplane");
    const { clientConfiguration } = await testSecrets(lab);
    await assert.rejects(
      create(lab, token, {
        node: address(11),
        applyMode: "auto",
        clientConfigurationWo: clientConfiguration,
        machineConfigurationInputWo: `${text}---\napiVersion: v1alpha1\nkind: HostnameConfig\nhostname: node11\n`,
      }),
      /static hostname is already set in v1alpha1 config/,
    );
  });

  it("waits for a machine that is not there yet and gives up after its timeout", async () => {
    await assert.rejects(
      create(lab, token, {
        node: address(19),
        applyMode: "auto",
        clientConfigurationWo: (await testSecrets(lab)).clientConfiguration,
        machineConfigurationInputWo: await configuration(lab, 19, "worker"),
      }),
      /dial tcp \[fd00:102::19\]:50000: connect: no route to host/,
    );
    assert.equal(lab.world.clock.nowMs, 600_000);
  });

  it("rejects certificates from another authority", async () => {
    await cluster(lab, [11]);
    const foreign = await create(lab, "talos:machine/secrets:Secrets", { talosVersion: "v1.11.5" });
    const { clientConfiguration: own } = await testSecrets(lab);
    const other = foreign.outputs.clientConfiguration as typeof own;
    const connect = (credentials: typeof own) => () => lab.talos.api.connect(address(11), address(11), credentials);
    assert.throws(connect(other), /certificate signed by unknown authority/);
    assert.throws(connect({ ...other, caCertificate: own.caCertificate }), /unknown certificate authority/);
    assert.throws(connect({ ...own, clientKey: other.clientKey }), /private key does not match/);
    assert.doesNotThrow(connect(own));
  });

  it("keeps the write-only input out of the outputs and shows its change by the hash", async () => {
    const { outputs } = await addNode(lab, 11, "controlplane");
    assert.deepEqual(
      Object.keys(outputs)
        .filter((name) => outputs[name] !== undefined)
        .sort(),
      ["applyMode", "endpoint", "machineConfigurationHash", "node", "resolvedApplyMode"],
    );
    const type = lab.talos.provider.resources[token];
    const inputs = {
      node: address(11),
      machineConfigurationInputWo: await configuration(lab, 11, "controlplane"),
    };
    assert.deepEqual(await type?.diff("id", inputs, outputs, inputs, context), { changed: [], replaces: [] });
    const changed = {
      ...inputs,
      machineConfigurationInputWo: await configuration(lab, 11, "controlplane", immediatePatch),
    };
    assert.deepEqual(await type?.diff("id", inputs, outputs, changed, context), {
      changed: ["machineConfigurationHash"],
      replaces: [],
    });
  });

  it("keeps configurations in files that only their owner can read", async () => {
    await addNode(lab, 11, "controlplane");
    for (const section of ["configurations", "results"]) {
      const folder = join(lab.folder, "talos", section);
      const files = readdirSync(folder);
      assert.notEqual(files.length, 0);
      for (const file of files) assert.equal(statSync(join(folder, file)).mode & 0o777, 0o600);
    }
    const { machineSecrets } = await testSecrets(lab);
    const world = JSON.stringify(lab.world.state);
    for (const secret of [
      machineSecrets.cluster.secret,
      machineSecrets.trustdinfo.token,
      machineSecrets.certs.os.key,
    ]) {
      assert.equal(world.includes(secret), false);
    }
  });

  it("checks its inputs like the provider", async () => {
    const type = lab.talos.provider.resources[token];
    const result = type?.check({ node: "n", applyMode: "now", machineConfigurationInputs: "x" });
    assert.deepEqual(
      result?.failures.map(({ property, reason }) => `${property}: ${reason}`),
      [
        'machineConfigurationInputs: unknown key (did you mean "machineConfigurationInput"?)',
        "applyMode: is not valid (expected auto)",
        "clientConfigurationWo: is missing (expected keys and values)",
        "machineConfigurationInputWo: is missing (expected text)",
      ],
    );
  });
});

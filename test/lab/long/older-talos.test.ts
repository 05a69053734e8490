import assert from "node:assert/strict";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runTalosctl } from "../../../src/lab/talos/real-talosctl.ts";
import { type NodePatches, patchesOf } from "../../unit/talos/config/node-patches.ts";
import { document, findings } from "../../unit/talos/config/planned.ts";
import {
  address,
  configuration,
  create,
  hardware,
  openTestLab,
  type TestLab,
  testSecrets,
} from "../parts/talos/helpers.ts";

describe("machine configurations, checked by Talos", () => {
  let folder = "";
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), "orrery-test-"));
    // Later versions generate an RSA key, which takes seconds.
    await run("v1.11.5", ["gen", "secrets", "--talos-version", "v1.6", "-o", join(folder, "secrets.yaml")]);
  });
  after(() => rm(folder, { recursive: true, force: true }));

  for (const release of ["stable", "candidate"]) {
    it(`takes all that a stack file can say, on Talos ${patchesOf("ceres", release)[0]?.talos}`, async () => {
      await validated(patchesOf("ceres", release));
    });
  }

  async function validated(configurations: NodePatches[]): Promise<void> {
    const answers = await inPairs(configurations, async ({ node, patches, talos, kubernetes }) => {
      const file = join(folder, `${node.name}.yaml`);
      const flag = node.role === "controlplane" ? "--config-patch-control-plane" : "--config-patch-worker";
      await run(talos, [
        ...["gen", "config", "test", "https://[fd00::10]:6443", "--kubernetes-version", kubernetes, "--force"],
        ...["--talos-version", talos, "--with-secrets", join(folder, "secrets.yaml"), "-t", node.role, "-o", file],
        ...["--with-docs=false", "--with-examples=false", ...patches.flatMap((patch) => [flag, patch])],
      ]);
      const mode = node.metal ? "metal" : "cloud";
      return { mode, text: await run(talos, ["validate", "--strict", "--mode", mode, "-c", file]) };
    });
    assert.ok(answers.length > 0);
    for (const { mode, text } of answers) assert.match(text, new RegExp(`is valid for ${mode} mode`));
  }

  it("refuses a hostname document on Talos 1.11, which is why there is none", async () => {
    const file = join(folder, "refused.yaml");
    const document = "apiVersion: v1alpha1\nkind: HostnameConfig\nauto: off\nhostname: x\n";
    await assert.rejects(
      run("v1.11.5", ["gen", "config", "x", "https://x:6443", "-t", "worker", "-o", file, "--config-patch", document]),
      /HostnameConfig/,
    );
  });
});

describe("patches of a stack file", () => {
  it("cannot delete a document that the configuration does not have, up to Talos 1.13", () => {
    assert.deepEqual(findings([document("VolumeConfig", { name: "EPHEMERAL", $patch: "delete" })]), [
      "[0]: Talos rejects it: cannot delete from a document that is not in the configuration (remove the deletion, or move it to the patches of the nodes that have the setting)",
    ]);
  });

  it("are validated by the Talos version of the release", () => {
    assert.deepEqual(findings([document("DummyLinkConfig", { name: "dummy0" })], { release: "old" }), [
      '[0]: Talos rejects it: "DummyLinkConfig" "v1alpha1": not registered',
    ]);
  });
});

describe("a machine in the lab", () => {
  const token = "talos:machine/configurationApply:ConfigurationApply";
  let lab: TestLab;
  before(() => {
    lab = openTestLab();
  });
  after(() => lab.remove());

  it("refuses documents that the machine's Talos does not know", async () => {
    lab.talos.power.powerOn(hardware(11));
    const text = await configuration(lab, 11, "controlplane");
    const { clientConfiguration } = await testSecrets(lab);
    await assert.rejects(
      create(lab, token, {
        node: address(11),
        applyMode: "auto",
        clientConfigurationWo: clientConfiguration,
        machineConfigurationInputWo: `${text}---\napiVersion: v1alpha1\nkind: HostnameConfig\nhostname: node11\n`,
      }),
      /code = InvalidArgument desc = configuration validation failed: "HostnameConfig" "v1alpha1": not registered/,
    );
  });
});

async function run(talos: string, args: string[]): Promise<string> {
  const { code, stdout, stderr } = await runTalosctl(talos, args, tmpdir());
  if (code !== 0) throw new Error(`talosctl ${args[0]}: ${stderr}`);
  return stdout;
}

/** Two at a time: the tool is quick, and starting many at once only makes each of them slow. */
async function inPairs<T, R>(items: T[], work: (item: T) => Promise<R>): Promise<R[]> {
  const results: R[] = [];
  for (let index = 0; index < items.length; index += 2) {
    results.push(...(await Promise.all(items.slice(index, index + 2).map(work))));
  }
  return results;
}

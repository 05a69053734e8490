import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { schematicId, schematicYaml } from "../../../../components/talos-image/schematic.ts";
import { unwrap } from "../../../../src/lab/protocol/properties.ts";
import { loadSchema } from "../../../../src/lab/schema/check-inputs.ts";
import { decode } from "../../../../src/lab/talos/client-credentials.ts";
import type { MachineSecrets } from "../../../../src/lab/talos/generate.ts";
import { openTalos } from "../../../../src/lab/talos/open.ts";
import { chooseVersion } from "../../../../src/lab/tools/offline.js";
import {
  addNode,
  address,
  call,
  configuration,
  context,
  create,
  openTestLab,
  type TestLab,
  testSecrets,
} from "./helpers.ts";

describe("src/lab/talos provider", () => {
  let lab: TestLab;

  beforeEach(() => {
    lab = openTestLab();
  });

  afterEach(() => lab.remove());

  it("makes secrets of which only the leaves are marked", async () => {
    const type = lab.talos.provider.resources["talos:machine/secrets:Secrets"];
    const state = await type?.create({ talosVersion: "v1.11.5" }, context);
    const raw = state?.outputs as Record<string, Record<string, Record<string, Record<string, unknown>>>>;
    assert.equal(typeof raw.machineSecrets?.certs?.os?.cert, "string");
    assert.equal(typeof raw.machineSecrets?.certs?.os?.key, "object");
    const { properties, secretKeys } = unwrap(state?.outputs ?? {});
    assert.deepEqual([...secretKeys].sort(), ["clientConfiguration", "machineSecrets"]);
    const secrets = properties.machineSecrets as MachineSecrets;
    const { clientCertificate } = properties.clientConfiguration as { clientCertificate: string };
    const certificate = new X509Certificate(decode(clientCertificate));
    assert.equal(certificate.subject, "O=os:admin");
    assert.equal(certificate.verify(new X509Certificate(decode(secrets.certs.os.cert)).publicKey), true);
  });

  it("replaces all secrets when their version gets lower, as the provider does", async () => {
    const type = lab.talos.provider.resources["talos:machine/secrets:Secrets"];
    const olds = { ...(await testSecrets(lab)), talosVersion: "v1.11.5" } as never;
    const replaces = async (talosVersion: string) =>
      (await type?.diff("id", { talosVersion: "v1.11.5" }, olds, { talosVersion }, context))?.replaces;
    assert.deepEqual(await replaces("v1.11.4"), ["talosVersion"]);
    assert.deepEqual(await replaces("v1.11"), ["talosVersion"]);
    assert.deepEqual(await replaces("1.12.0"), []);
  });

  it("keeps the secrets when their version gets higher", async () => {
    const type = lab.talos.provider.resources["talos:machine/secrets:Secrets"];
    const olds = (await testSecrets(lab)) as never;
    const inputs = { talosVersion: "v1.11.5" };
    const news = { talosVersion: "v1.12.0" };
    assert.deepEqual(await type?.diff("id", inputs, olds, news, context), { changed: ["talosVersion"], replaces: [] });
    const outputs = await type?.update("id", inputs, olds, news, context);
    assert.deepEqual(unwrap(outputs ?? {}).properties, { ...(olds as object), talosVersion: "v1.12.0" });
  });

  it("generates the same configuration again without talosctl, also in a later run", async () => {
    const first = await configuration(lab, 11, "controlplane");
    const tools = process.env.ORRERY_TOOLS;
    process.env.ORRERY_TOOLS = join(lab.folder, "no-tools");
    try {
      const later = { ...lab, talos: openTalos(lab.world, lab.folder) };
      assert.equal(await configuration(later, 11, "controlplane"), first);
      await assert.rejects(configuration(later, 99, "controlplane"), /talosctl: not found in/);
    } finally {
      if (tools === undefined) delete process.env.ORRERY_TOOLS;
      else process.env.ORRERY_TOOLS = tools;
    }
    assert.doesNotMatch(first, /^\s*#/m);
    assert.match(first, /image: ghcr.io\/siderolabs\/kubelet:v1.31.4/);
    assert.deepEqual(
      readdirSync(join(lab.folder, "talos")).filter((name) => name.startsWith("scratch")),
      [],
    );
  });

  it("takes its defaults from the machinery the provider is built on, as the provider does", async () => {
    const { machineSecrets } = await testSecrets(lab);
    const { machineConfiguration } = await call(lab, "talos:machine/getConfiguration:getConfiguration", {
      clusterName: "luna",
      clusterEndpoint: "https://[fd00:102::10]:6443",
      machineType: "worker",
      machineSecrets,
      talosVersion: "v1.11.5",
      // Talos 1.11 does not support this document. The provider accepts it, and the node rejects it.
      configPatches: ["apiVersion: v1alpha1\nkind: TimeSyncConfig\nntp:\n  servers: [pool.ntp.org]"],
    });
    assert.match(String(machineConfiguration), /image: ghcr.io\/siderolabs\/installer:v1.13.0/);
    assert.match(String(machineConfiguration), /kind: TimeSyncConfig/);
  });

  for (const [args, reason] of [
    [{ clusterEndpoint: "[fd00:102::10]:6443" }, "is not valid (expected a URL with https://)"],
    [{ clusterEndpoint: "http://a:6443" }, "is not valid (expected a URL with https://)"],
    [{ machineType: "init" }, "is not valid (expected controlplane or worker)"],
  ] as const) {
    it(`refuses ${JSON.stringify(args)}`, async () => {
      const { machineSecrets } = await testSecrets(lab);
      const fn = lab.talos.provider.functions["talos:machine/getConfiguration:getConfiguration"];
      const good = { clusterName: "luna", clusterEndpoint: "https://a:6443", machineType: "worker", machineSecrets };
      const outcome = await fn?.({ ...good, ...args } as never);
      assert.ok(outcome && "failures" in outcome);
      assert.deepEqual(
        outcome.failures.map((failure) => failure.reason),
        [reason],
      );
    });
  }

  it("issues a kubeconfig before there is an API", async () => {
    const { clientConfiguration, machineSecrets } = await testSecrets(lab);
    await addNode(lab, 11, "controlplane");
    const { id, outputs } = await create(lab, "talos:cluster/kubeconfig:Kubeconfig", {
      node: address(11),
      clientConfiguration,
    });
    assert.equal(id, "luna");
    const { host, clientCertificate } = outputs.kubernetesClientConfiguration as Record<string, string>;
    assert.equal(host, "https://[fd00:102::10]:6443");
    const certificate = new X509Certificate(decode(clientCertificate ?? ""));
    assert.equal(certificate.subject, "O=system:masters\nCN=admin");
    assert.equal(certificate.verify(new X509Certificate(decode(machineSecrets.certs.k8s.cert)).publicKey), true);
    const type = lab.talos.provider.resources["talos:cluster/kubeconfig:Kubeconfig"];
    const inputs = { node: address(11), clientConfiguration };
    assert.deepEqual((await type?.diff("id", inputs, outputs, inputs, context))?.changed, []);
    const { now } = Date;
    Date.now = () => now() + 340 * 24 * 3_600_000;
    try {
      assert.deepEqual((await type?.diff("id", inputs, outputs, inputs, context))?.changed, [
        "kubeconfigRaw",
        "kubernetesClientConfiguration",
      ]);
    } finally {
      Date.now = now;
    }
  });

  it("knows a schematic by the same ID as the program and the Image Factory", async () => {
    const token = "talos:imageFactory/schematic:Schematic";
    const plain = "376567988ad370138ad8b2698212367b8edcb69b5fd68c80be1f2ec7d603b4ba";
    assert.equal((await create(lab, token, {})).id, plain);
    const schematic = {
      extraKernelArguments: ["talos.unified_cgroup_hierarchy=1"],
      officialExtensions: ["siderolabs/ctr", "siderolabs/qemu-guest-agent"],
      extensionImages: [],
    };
    const { id } = await create(lab, token, { schematic: schematicYaml(schematic) });
    assert.equal(id, schematicId(schematic));
    await assert.rejects(create(lab, token, { schematic: "customisation: {}" }), /customisation.*unknown key/);
    await assert.rejects(
      create(lab, token, { schematic: "customization: {systemExtensions: {officialExtensions: [frr]}}" }),
      /expected an official extension/,
    );
  });

  it("offers the resources and functions whose inputs it validates", () => {
    const { resources, functions } = lab.talos.provider;
    const tokens = [...Object.keys(resources), ...Object.keys(functions)];
    assert.deepEqual(tokens.sort(), Object.keys(loadSchema("talos").inputs).sort());
    assert.ok(existsSync(join(import.meta.dirname, "../../../../sdks/talos/machine/secrets.js")));
  });

  for (const [wanted, chosen] of [
    ["v1.11.5", "v1.11.5"],
    ["1.11", "v1.11.6"],
    ["v1.12.9", "v1.12.0"],
    ["v1.10.0", "v1.11.5"],
    ["v1.13.0", "v1.12.0"],
    [undefined, "v1.12.0"],
  ] as const) {
    it(`chooses talosctl ${chosen} for ${wanted}`, () => {
      assert.equal(chooseVersion(wanted, ["v1.11.5", "v1.11.6", "v1.12.0"]), chosen);
    });
  }
});

import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { openContents } from "../../../src/lab/talos/contents.ts";
import { generateSecrets, type MachineSecrets } from "../../../src/lab/talos/generate.ts";
import type { Deployed } from "../../../src/model/facts.ts";
import { StoredResources } from "../../../src/model/stored-resources.ts";
import { mainDocumentOf } from "../../../src/talos/config/configuration-diff.ts";
import { currentForm } from "../../../src/talos/config/patches/patch-forms.ts";
import { sha256 } from "../../../src/util/checksums.ts";
import { runMocked } from "../../support/mocks.ts";
import { wiredCluster } from "../../support/wired.ts";
import { planned } from "../talos/config/planned.ts";

describe("the configurations of a TalosCluster with Talos 1.14", () => {
  const folder = mkdtempSync(join(tmpdir(), "orrery-test-"));
  const former = "text of the provider";
  let machineSecrets: MachineSecrets;
  before(async () => {
    machineSecrets = await generateSecrets(openContents(folder));
  });
  after(() => rmSync(folder, { recursive: true }));

  async function mocked(state?: { firstTalos: string; applied: string; form?: string }, provider = () => former) {
    const { plan } = planned({ release: "next" });
    assert.ok(plan);
    const facts = { ...plan.facts, configurationVersion: state?.form };
    const nodes = new Map([["solcp01", { vmId: 101011, configurationHash: sha256(state?.applied ?? "") }]]);
    const deployed =
      state &&
      ({ ...state, nodes, hasSecrets: true, clusterNames: [], urns: [], resources: StoredResources.none } as Deployed);
    const image = { schematic: "abc", installer: "installer:v1.14.1", fileIds: { pve01: "files:iso/talos.iso" } };
    const { resources } = await runMocked(
      () => wiredCluster("sol", { ...plan, facts, image, deployed }),
      { "talos:machine/secrets:Secrets": () => ({ state: { machineSecrets, clientConfiguration: {} } }) },
      "sol",
      { "talos:machine/getConfiguration:getConfiguration": () => ({ machineConfiguration: provider() }) },
      state !== undefined,
    );
    const inputs = (type: string) => resources.find((each) => each.type.endsWith(type))?.inputs ?? {};
    const marked = inputs(":ConfigurationApply").machineConfigurationInputWo;
    assert.ok(pulumi.runtime.isRpcSecret(marked));
    return { text: String(pulumi.runtime.unwrapRpcSecret(marked)), stored: inputs(":Secrets").talosVersion };
  }

  it("have the documents of that version and the cluster's secrets, which store the form", async () => {
    const { text, stored } = await mocked();
    assert.match(text, /^kind: KubeletConfig$/m);
    const { cert: crt, key } = machineSecrets.certs.k8s;
    assert.deepEqual((mainDocumentOf(text).cluster as { ca: object }).ca, { crt, key });
    assert.equal(stored, "v1.14");
  });

  it("keep the text that the provider has generated for an installed node", async () => {
    const { text } = await mocked({ firstTalos: "v1.14.1", form: "v1.13", applied: former });
    assert.equal(text, former);
  });

  it("come from talosctl in the older form after a change, even if the provider rejects it", async () => {
    const rejects = () => assert.fail("unknown keys found during decoding");
    for (const provider of [undefined, rejects]) {
      const { text } = await mocked({ firstTalos: "v1.14.1", form: "v1.13", applied: "earlier text" }, provider);
      assert.match(text, /^ {4}kubelet:$/m);
    }
  });

  it("have the form of the state, even if the facts were planned without it", async () => {
    const { text } = await mocked({ firstTalos: "v1.13.9", applied: "earlier text" });
    assert.match(text, /^ {4}kubelet:$/m);
  });
});

describe("a changed node whose record names the form of its patches", () => {
  it("has its configuration generated once", async () => {
    const { plan = assert.fail() } = planned({});
    const node = { vmId: 101011, configurationHash: sha256("before"), patchForm: { name: currentForm } };
    const deployed = {
      nodes: new Map([["solcp01", node]]),
      hasSecrets: true,
      clusterNames: [],
      urns: [],
      resources: StoredResources.none,
    };
    const image = { schematic: "abc", installer: "installer:v1.13.9", fileIds: { pve01: "files:iso/talos.iso" } };
    let runs = 0;
    await runMocked(
      () => wiredCluster("sol", { ...plan, image, deployed }),
      { "talos:machine/secrets:Secrets": () => ({ state: { machineSecrets: {}, clientConfiguration: {} } }) },
      "sol",
      { "talos:machine/getConfiguration:getConfiguration": () => ({ machineConfiguration: `run ${++runs}` }) },
      true,
    );
    assert.equal(runs, 1);
  });
});

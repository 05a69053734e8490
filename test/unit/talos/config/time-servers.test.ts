import assert from "node:assert/strict";
import { nodeRecords } from "../../../../components/talos-cluster/node-records.ts";
import { sharedSchema } from "../../../../src/config/index.ts";
import { timeRecordOf } from "../../../../src/features/import/cli/planned-configuration.ts";
import type { DeployedNode } from "../../../../src/model/facts.ts";
import { StoredResources } from "../../../../src/model/stored-resources.ts";
import { earlierForms } from "../../../../src/talos/config/earlier-forms.compat.ts";
import { clusterPatches } from "../../../../src/talos/config/patches/patches.ts";
import { printedConfiguration } from "../../../../src/talos/config/printed-configuration.ts";
import { planCase } from "../../program/plan/cases.ts";
import { machine } from "../../program/plan/images/site.ts";
import { document, generated, generatedDocuments, planned } from "./planned.ts";

describe("Talos' default time server", () => {
  for (const release of ["old", "next"]) {
    it(`is only in the configuration of a new node if the stack file names it, in the release ${release}`, () => {
      assert.equal(generated({ release }).machine.time.servers, undefined);
      for (const ntpServers of [["time.cloudflare.com"], ["192.168.1.1"]]) {
        assert.deepEqual(generated({ release, machine: { ntpServers } }).machine.time.servers, ntpServers);
      }
    });
  }

  it("is the default of the exported `shared.ntpServers`, which a new node only gets if the user has set it", () => {
    const { plan } = planned({});
    const node = plan?.facts.nodes[0];
    assert.ok(plan && node);
    const parsed = (more = {}): string[] => sharedSchema.parse({ releases: plan.shared.releases, ...more }).ntpServers;
    const isNamed = (ntpServers: string[]) =>
      printedConfiguration(
        { ...plan, shared: { ...plan.shared, ntpServers }, requirements: [] },
        node,
        "i:v1",
      ).includes("time.cloudflare");
    assert.deepEqual(parsed(), ["time.cloudflare.com"]);
    const extended = parsed();
    extended.push("192.168.1.1");
    assert.deepEqual([parsed(), parsed({ ntpServers: ["time.cloudflare.com"] }), extended].map(isNamed), [
      false,
      true,
      true,
    ]);
  });

  it("is added to a patch for NTS, which Talos would ignore without a server", () => {
    const patches = [document("TimeSyncConfig", { ntp: { useNTS: false } })];
    const documents = generatedDocuments({ release: "next", machine: { patches } });
    const { ntp } = documents.find(({ kind }) => kind === "TimeSyncConfig");
    assert.deepEqual(ntp, { servers: ["time.cloudflare.com"], useNTS: false });
  });

  it("can still be deleted by a patch", () => {
    const patches = [{ machine: { time: { $patch: "delete" } } }];
    for (const release of ["old", "next"]) {
      assert.equal(generated({ release, machine: { patches } }).machine.time, undefined);
    }
  });

  it("stays in the configuration of a node that has it, and never gets into another one", () => {
    const { plan } = planned({});
    const node = plan?.facts.nodes[0];
    assert.ok(plan && node);
    /** Returns for two runs whether the configuration names the server. */
    const runs = (first?: DeployedNode) => {
      let before = first;
      return [1, 2].map(() => {
        const nodes = new Map(before ? [[node.name, before]] : []);
        const deployed = { nodes, clusterNames: [], hasSecrets: true, urns: [], resources: StoredResources.none };
        before = { address: "192.168.1.11", ...nodeRecords(plan.facts, deployed)[node.name] };
        return printedConfiguration({ ...plan, deployed, requirements: [] }, node, "i:v1").includes("time.cloudflare");
      });
    };
    const imported = (machine: object) => ({ address: "192.168.1.11", ...timeRecordOf(JSON.stringify({ machine })) });
    assert.deepEqual(runs(), [false, false]);
    assert.deepEqual(runs({ vmId: 101011 }), [false, false]);
    assert.deepEqual(runs({ address: "192.168.1.11" }), [true, true]);
    assert.deepEqual(runs(imported({})), [false, false]);
    assert.deepEqual(runs(imported({ time: { servers: ["time.cloudflare.com"] } })), [true, true]);
  });
});

describe("the wait for a time server", () => {
  const timeoutWith = (release: string, ...patches: object[]) =>
    generated({ release, machine: { patches } }).machine.time?.bootTimeout;

  it("ends after two minutes, also with other time settings in a patch", () => {
    assert.equal(timeoutWith("old"), "2m0s");
    assert.equal(timeoutWith("next"), "2m0s");
    assert.equal(timeoutWith("next", document("TimeSyncConfig", { ntp: { useNTS: false } })), "2m0s");
    assert.equal(timeoutWith("stable", document("TimeSyncConfig", { ntp: { servers: ["192.168.1.1"] } })), "2m0s");
  });

  it("has the limit of a patch, where zero means none", () => {
    assert.equal(timeoutWith("next", document("TimeSyncConfig", { bootTimeout: "10m" })), "10m0s");
    assert.equal(timeoutWith("next", { machine: { time: { bootTimeout: "0s" } } }), undefined);
  });

  it("has no limit on bare metal with arm64, whose clock may have no battery", () => {
    const { plan, problems } = planned({ metal: [machine] });
    assert.ok(plan, problems.join());
    const limited = (architecture: "amd64" | "arm64"): string[] => {
      const facts = { ...plan.facts, release: { ...plan.facts.release, architecture } };
      const patchesOf = clusterPatches({ ...plan, facts, requirements: [] });
      return facts.nodes
        .filter((node) => patchesOf(node, "i:v1").join().includes("bootTimeout"))
        .map(({ metal }) => (metal ? "metal" : "VM"));
    };
    assert.deepEqual(limited("amd64"), ["VM", "metal"]);
    assert.deepEqual(limited("arm64"), ["VM"]);
  });

  it("has no limit in the configurations that installed nodes keep", () => {
    const { plan } = planned({});
    const node = plan?.facts.nodes[0];
    assert.ok(plan && node);
    for (const form of earlierForms)
      assert.doesNotMatch(clusterPatches({ ...plan, requirements: [], ...form })(node, "i:v1").join(), /bootTimeout/);
  });
});

describe("a PTP device", () => {
  it("is the only time source of the nodes", () => {
    const plan = planCase("ptp-clock");
    const [node] = plan.facts.nodes;
    assert.ok(node);
    const text = printedConfiguration({ ...plan, requirements: [] }, node, "installer:v1");
    assert.match(text, /- \/dev\/ptp0\n/);
    assert.doesNotMatch(text, /time\.cloudflare\.com/);
  });
});

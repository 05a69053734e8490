import assert from "node:assert/strict";
import { nodeRecords } from "../../../../components/talos-cluster/node-records.ts";
import { encryptionRecordOf } from "../../../../src/features/import/cli/kept-settings.ts";
import type { DeployedNode } from "../../../../src/model/facts.ts";
import { StoredResources } from "../../../../src/model/stored-resources.ts";
import { deployedIn } from "../../../../src/program/read/deployed.ts";
import { documentsOf } from "../../../../src/talos/config/configuration-diff.ts";
import { partitionsToEncrypt } from "../../../../src/talos/config/partition-encryption.ts";
import { printedConfiguration } from "../../../../src/talos/config/printed-configuration.ts";
import { check } from "../../program/plan/images/site.ts";

describe("a partition for etcd on a node with diskEncryption", () => {
  const provisioning = { minSize: "2GiB", maxSize: "2GiB" };
  const etcd = { apiVersion: "v1alpha1", kind: "VolumeConfig", name: "ETCD", provisioning };
  const byNodeId = { provider: "luks2", keys: [{ slot: 0, nodeID: {} }] };
  const accepted = { acceptRisks: { "unencrypted-partitions": true } };

  /** Plans a run, and returns the node as the next run finds it. */
  function run(before?: DeployedNode, more = {}, patch: object = etcd, diskEncryption = "nodeID") {
    const deployed = { ...deployedIn(StoredResources.none), nodes: new Map(before ? [["xcp01", before]] : []) };
    const { plan } = check({ machine: { diskEncryption, patches: [patch] }, ...more }, { talos: "v1.14.1" }, deployed);
    const [node = assert.fail()] = plan.facts.nodes;
    const context = { ...plan, deployed, requirements: [] };
    const configuration = printedConfiguration(context, node, "i:v1");
    const record = nodeRecords(plan.facts, deployed, undefined, undefined, (each) =>
      partitionsToEncrypt(context, each),
    );
    const volume = documentsOf(configuration).find(({ name }) => name === "ETCD");
    assert.deepEqual(volume?.provisioning, provisioning);
    return {
      configuration,
      result: [volume?.encryption, plan.decisions?.map(({ accept }) => Object.keys(accept.set).join())],
      after: { address: node.addresses[0], ...record[node.name] },
    };
  }
  const installed = run.bind(undefined, undefined, accepted);

  it("is encrypted on a new node without a decision, and stays so", () => {
    const first = run();
    const second = run(first.after, accepted);
    assert.deepEqual([first.result, second.result, run(second.after).result], Array(3).fill([byNodeId, undefined]));
  });

  it("is never encrypted if it exists, so that node needs a decision", () => {
    const { result, after } = installed();
    assert.deepEqual([result, run(after, accepted).result], Array(2).fill([undefined, undefined]));
    assert.deepEqual(run(after).result, [undefined, ["acceptRisks.unencrypted-partitions"]]);
    assert.deepEqual(run(run(after).after).result[0], undefined);
  });

  it("keeps the encryption of its patch, and gets none without diskEncryption", () => {
    const encryption = { provider: "luks2", keys: [{ slot: 1, kms: { endpoint: "https://kms.example.net" } }] };
    assert.deepEqual(run(undefined, {}, { ...etcd, encryption }).result, [encryption, undefined]);
    assert.deepEqual(run(undefined, {}, etcd, "none").result, [undefined, undefined]);
  });

  it("stays as it is after an import", () => {
    const imported = ({ configuration, after }: ReturnType<typeof run>) =>
      run({ address: after.address, ...encryptionRecordOf(configuration) }).result[0];
    assert.deepEqual([imported(run()), imported(installed())], [byNodeId, undefined]);
  });
});

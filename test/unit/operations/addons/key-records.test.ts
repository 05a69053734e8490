import assert from "node:assert/strict";
import { isRecordedKey, keyRecordOf } from "../../../../src/model/addon-records.ts";
import { type KeyChange, keyProblem, keysToRecord } from "../../../../src/operations/addons/key-records.ts";

const metadata = { name: "unseal", namespace: "bao" };
const secret = {
  ...metadata,
  configKey: "key",
  note: "",
  keys: { key: "" },
  encrypts: { data: "users", lengths: [3] },
};
const record = keyRecordOf("openbao", "salt", "old");
const allowDataLoss = ["openbao/secret/unseal"];

describe("a change of an encryption key", () => {
  const copy =
    "cannot change orrery:key, because it encrypts users; to restore the old value, run `kubectl get secret unseal --namespace bao --output jsonpath={.data.key} | base64 --decode | pulumi config set --secret orrery:key`";
  const reset =
    "save a copy of the Secret, run `kubectl delete secret unseal --namespace bao`, then run `npx orrery up <stack> --refresh`";
  const adopt = "set orrery:key to the Secret's key, and run `npx orrery up <stack> --refresh`";
  const consent = " with `allowDataLoss: [openbao/secret/unseal]`";
  const edited = `the Secret bao/unseal was changed outside of Orrery, and orrery:key still has the deployed key; to restore it, ${reset}; only if you have encrypted users again with the other key, ${adopt}${consent}`;
  const lost =
    "cannot change orrery:key, because it encrypts users, and the Secret bao/unseal no longer has the deployed key; restore the old value from the history of the stack file; if the data needs";
  const newKey = `${lost} the new key or is gone, run \`npx orrery up <stack> --refresh\`${consent}`;
  const unproven = `the Secret bao/unseal was changed outside of Orrery, and differs from orrery:key; if the stack file has the key that encrypts users, ${reset}; otherwise, ${adopt}`;

  const rows: [string, Partial<KeyChange>, string | undefined][] = [
    ["nothing has changed", {}, undefined],
    ["the stack file has another key", { planned: "new" }, copy],
    ["the cluster does not answer", { planned: "new", live: undefined }, copy],
    ["a refresh has read another key", { stored: "bad", live: "bad", isEdited: true }, edited],
    ["the Secret has another key, without a refresh", { live: "bad" }, edited],
    ["the Secret has a text that is not a key", { stored: "garbage", live: "garbage", isEdited: true }, undefined],
    ["the Secret was deleted", { stored: undefined, live: null }, undefined],
    ["it was deleted, and the stack file has another key", { planned: "new", stored: undefined, live: null }, newKey],
    ["both have the same other key", { planned: "new", stored: "new", live: "new", isEdited: true }, newKey],
    ["all three differ", { planned: "new", live: "bad" }, `${lost} the Secret's key, ${adopt}${consent}`],
    ["the user accepts the key of both", { planned: "new", stored: "new", live: "new", allowDataLoss }, undefined],
    ["the user accepts a key for a deleted Secret", { planned: "new", live: null, allowDataLoss }, undefined],
    ["the user's consent would overwrite the only copy", { planned: "new", allowDataLoss }, copy],
    ["without a record, the stack file has another key", { record: undefined, planned: "new" }, copy],
    [
      "without a record, the Secret was edited",
      { record: undefined, stored: "bad", live: "bad", isEdited: true },
      unproven,
    ],
    ["without a record, an edited Secret was deleted", { record: undefined, stored: undefined, live: null }, undefined],
    [
      "without a record or a refresh, both were edited",
      { record: undefined, planned: "new", live: "bad" },
      `${lost} the Secret's key, ${adopt}`,
    ],
  ];
  for (const [title, change, expected] of rows) {
    it(`is ${expected ? "refused" : "allowed"} if ${title}`, () => {
      const usual = { secret, record, planned: "old", stored: "old", live: "old", isEdited: false, allowDataLoss: [] };
      assert.equal(keyProblem({ ...usual, ...change }), expected);
    });
  }
});

describe("the record of an encryption key", () => {
  const stored = (key: string, ...managers: string[]) => {
    const managedFields = managers.map((manager) => ({ manager, fieldsV1: { "f:data": { "f:key": {} } } }));
    return { objects: [{ kind: "Secret", metadata: { ...metadata, managedFields }, data: { key: btoa(key) } }] };
  };
  const [own] = stored("old").objects;
  const lookalikes = [
    { ...own, kind: "ConfigMap" },
    { ...own, metadata: { ...metadata, namespace: "other" } },
  ];
  const managedFields = [{ manager: "kubectl-annotate", fieldsV1: { "f:metadata": {} } }];
  const annotated = { ...own, metadata: { ...metadata, managedFields } };
  const records = { "bao/unseal": record };
  const rows: [string, string | undefined, object, string | undefined][] = [
    ["a new add-on", "new", { finished: [] }, "new"],
    ["a key with which the add-on cannot start", "too long", { finished: [] }, undefined],
    ["a deployed Secret with the stack's key", "old", stored("old", "pulumi-kubernetes-1a2b"), "old"],
    ["a deployed Secret with another key", "new", stored("old"), undefined],
    ["a key that another tool has written", "bad", stored("bad", "kubectl-edit"), undefined],
    ["a key that Pulumi has also applied", "old", stored("old", "kubectl-edit", "pulumi-kubernetes-1a2b"), "old"],
    ["a deployed add-on whose Secret the state lacks", "new", {}, undefined],
    ["a recorded key, whatever a refresh has found", "bad", { ...stored("bad"), records }, "old"],
    ["a recorded key whose Secret is gone", "new", { records }, "old"],
    ["an accepted key", "new", { ...stored("new", "kubectl-edit"), records, allowDataLoss }, "new"],
    ["an accepted key that the run refuses", "new", { ...stored("old"), records, allowDataLoss }, "old"],
    ["an add-on whose removal can fail", undefined, { ...stored("old"), records }, "old"],
    ["a removed add-on", undefined, { records }, undefined],
    ["a key that only other objects have", "old", { objects: [...lookalikes, { kind: "Secret" }] }, undefined],
    ["a key beside a field that another tool has written", "old", { objects: [annotated] }, "old"],
  ];
  for (const [title, key, context, expected] of rows) {
    it(`is ${expected ?? "missing"} for ${title}`, () => {
      const usual = { cluster: "sol", records: {}, objects: [], finished: ["openbao"], allowDataLoss: [] };
      const next = keysToRecord(key ? [{ addon: "openbao", secret, key }] : [], { ...usual, ...context });
      assert.equal(Object.keys(next).length, expected ? 1 : 0);
      if (expected) assert.ok(isRecordedKey(next["bao/unseal"], expected));
    });
  }

  it("differs between clusters", () => {
    const [sol, luna] = ["sol", "luna"].map((cluster) => {
      const context = { cluster, records: {}, objects: [], finished: [], allowDataLoss: [] };
      return keysToRecord([{ addon: "openbao", secret, key: "new" }], context)["bao/unseal"].digest;
    });
    assert.notEqual(sol, luna);
  });
});

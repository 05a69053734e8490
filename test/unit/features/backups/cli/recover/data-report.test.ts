import assert from "node:assert/strict";
import { createCipheriv, pbkdf2Sync } from "node:crypto";
import { resourcesOf } from "../../../../../../src/cli/state/format.ts";
import { asSecret } from "../../../../../../src/cli/state/secrets.ts";
import { compare } from "../../../../../../src/features/backups/cli/recover/confirm-restored.ts";
import { dataReportOf } from "../../../../../../src/features/backups/cli/recover/losses.ts";
import type { DataReport, Journal } from "../../../../../../src/features/backups/cli/recovery-file/records.ts";
import { revealedState } from "../../../../../../src/features/backups/cli/recovery-file/saved-secrets.ts";

const [id, time] = ["volume shop/files", "2026-01-02T03:04:05Z"];
const item = { kind: "volume", namespace: "shop", name: "files" } as const;

function planOf(change: Partial<Journal>, { isListed = true, hasBackup = true } = {}): DataReport {
  const journal = { hasEtcd: true, lostNodes: ["wk"], backups: { [id]: time }, scheduled: [id], ...change };
  const data = { time, items: [{ ...item, nodes: ["wk"], hasBackup }] };
  return dataReportOf({ cluster: "x", journal, data, items: isListed ? [item] : [], downstream: [] });
}

function verdictIn({ restored, kept = [], missing }: DataReport): string {
  const lost = missing.find((each) => each.item === id);
  const lists = { restored, kept, [lost?.isFailure ? "failed" : "missing"]: missing };
  return Object.entries(lists)
    .flatMap(([name, list]) => (list.some((each) => each.item === id) ? name : []))
    .join();
}

describe("the data of a recovery", () => {
  const empty = { etcd: "none" };
  const cases: [when: string, planned: DataReport, seen: "restored" | "kept" | "unrestored" | "absent", string][] = [
    ["it has got its backup", planOf(empty), "restored", "restored"],
    ["another tool has created it first", planOf(empty), "unrestored", "failed"],
    ["it does not exist", planOf(empty), "absent", "failed"],
    ["its volume had files", planOf(empty), "kept", "kept"],
    ["its backups have vanished", planOf({ ...empty, backups: {} }), "unrestored", "failed"],
    ["it never had a backup", planOf({ ...empty, backups: {} }, { hasBackup: false }), "unrestored", "missing"],
    ["it has no backup before --at", planOf({ ...empty, backups: {}, until: time }), "unrestored", "failed"],
    ["Git has it without backups", planOf(empty, { isListed: false }), "unrestored", "failed"],
    ["Git no longer has it", planOf(empty, { isListed: false }), "absent", "missing"],
    ["its node has survived", planOf({ lostNodes: ["other"] }), "unrestored", "kept"],
    ["the snapshot has it, but it is gone", planOf({ lostNodes: ["other"] }), "absent", "failed"],
    ["its VM is gone", planOf({ wipedNodes: ["wk"] }), "restored", "restored"],
    ["its lost node can still have the disk", planOf({}), "restored", "failed"],
  ];
  for (const [when, planned, state, expected] of cases) {
    it(`counts an item as ${expected} if ${when}`, () => {
      assert.equal(verdictIn(compare("x", planned, new Map([[id, { state }]]))), expected);
    });
  }

  for (const fate of ["erased", "doubtful"] as const) {
    it(`only counts another object than the ${fate} one as restored`, () => {
      const planned = planOf({ fates: { [id]: fate }, identities: { [id]: "old" } });
      const verdicts = ["old", "old 2Gi", "new"].map((identity) =>
        verdictIn(compare("x", planned, new Map([[id, { state: "restored", identity }]]))),
      );
      assert.deepEqual(verdicts, ["failed", "failed", fate === "erased" ? "restored" : "kept"]);
    });
  }

  it("does not count an item that cannot be checked", () => {
    const observations = new Map([[id, { state: "unknown", reason: "no answer" } as const]]);
    assert.equal(verdictIn(compare("x", planOf(empty), observations)), "failed");
  });

  it("is read with the secrets that the passphrase of the recovery file opens", async () => {
    const [salt, nonce] = [Buffer.alloc(8, 1), Buffer.alloc(12, 2)];
    const cipher = createCipheriv("aes-256-gcm", pbkdf2Sync("open", salt, 1_000_000, 32, "sha256"), nonce);
    const sealed = Buffer.concat([cipher.update('{"a":1}'), cipher.final(), cipher.getAuthTag()]);
    const { plaintext: _, ...mark } = asSecret("");
    const outputs = { key: { ...mark, ciphertext: `v1:${nonce.toString("base64")}:${sealed.toString("base64")}` } };
    const secrets_providers = { type: "passphrase", state: { salt: `v1:${salt.toString("base64")}:v1:a:b` } };
    const state = { deployment: { secrets_providers, resources: [{ urn: "", type: "", outputs }] } };
    const opened = await revealedState(state, { isLab: false, passphrase: "open" });
    assert.deepEqual(resourcesOf(opened)[0]?.outputs, { key: { a: 1 } });
  });
});

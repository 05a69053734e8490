import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { decryptLikeOpenssl, encryptLikeOpenssl } from "../../support/openssl-format.ts";

describe("the format in which the short tests read and write snapshots", () => {
  const plain = Buffer.from("a snapshot of etcd, longer than one block");
  const openssl = (direction: string, input: Buffer) =>
    execFileSync("openssl", ["enc", direction, "-aes-256-cbc", "-pbkdf2", "-pass", "pass:password"], { input });

  it("is that of openssl in both directions", () => {
    assert.deepEqual(openssl("-d", encryptLikeOpenssl("password", plain)), plain);
    assert.deepEqual(decryptLikeOpenssl("password", openssl("-e", plain)), plain);
  });
});

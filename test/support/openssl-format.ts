/**
 * The format of `openssl enc -aes-256-cbc -pbkdf2`, for tests that must run without `openssl`.
 * `test/lab/long/openssl.test.ts` compares it with the real program.
 */
import { createCipheriv, createDecipheriv, pbkdf2Sync, randomBytes } from "node:crypto";

function keyOf(password: string, salt: Buffer): [key: Buffer, vector: Buffer] {
  const derived = pbkdf2Sync(password, salt, 10_000, 48, "sha256");
  return [derived.subarray(0, 32), derived.subarray(32)];
}

export function encryptLikeOpenssl(password: string, plain: Buffer): Buffer {
  const salt = randomBytes(8);
  const cipher = createCipheriv("aes-256-cbc", ...keyOf(password, salt));
  return Buffer.concat([Buffer.from("Salted__"), salt, cipher.update(plain), cipher.final()]);
}

export function decryptLikeOpenssl(password: string, encrypted: Buffer): Buffer {
  if (encrypted.toString("latin1", 0, 8) !== "Salted__") throw new Error("bad magic number");
  const decipher = createDecipheriv("aes-256-cbc", ...keyOf(password, encrypted.subarray(8, 16)));
  return Buffer.concat([decipher.update(encrypted.subarray(16)), decipher.final()]);
}

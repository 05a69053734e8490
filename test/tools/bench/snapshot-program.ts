/** Takes a snapshot through the steps of `backup` and `restore`, and prints the peak memory in MiB. */
import { appendFileSync, statSync, truncateSync, writeFileSync } from "node:fs";
import { generateX25519Identity, identityToRecipient } from "age-encryption";
import { keepSnapshot, uploadSnapshot } from "../../../src/operations/snapshots/snapshot.ts";
import { decrypt, hashOf, requireFrom, requireIntact } from "../../../src/operations/snapshots/snapshot-file.ts";
import { Store } from "../../../src/operations/snapshots/store.ts";

const [endpoint = "", sizeMiB, steps] = process.argv.slice(2);
const key = await generateX25519Identity();
const place = { endpoint, region: "us-east-1", bucket: "backups", prefix: "etcd/luna", maxAgeHours: 3 };
const store = new Store({
  ...place,
  accessKeyId: "a",
  secretAccessKey: "b",
  publicKey: await identityToRecipient(key),
});
const identity = { tokenKey: "token", password: "password" };
const keys = { password: async () => identity.password, identities: () => [key] };

writeFileSync("db", "");
truncateSync("db", Number(sizeMiB) * 2 ** 20);
if (steps === "transfer") {
  await store.upload("db", "db");
  await store.download("db", "download");
} else {
  appendFileSync("db", identity.tokenKey);
  appendFileSync("db", await hashOf("db", statSync("db").size));
  await uploadSnapshot("db", "luna", store);
  await store.download("db", "db.age");
  for (const file of ["db.age", await keepSnapshot("db", "luna", { folder: ".", ...keys })]) {
    await decrypt(file, file, "db", keys);
    await requireIntact(file, "db");
    await requireFrom(file, "db", "luna", identity);
  }
}
process.stdout.write(String(process.resourceUsage().maxRSS / 1024));

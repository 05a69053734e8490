import assert from "node:assert/strict";
import { createHash, randomBytes } from "node:crypto";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { zstdCompressSync } from "node:zlib";
import { Decrypter, generateHybridIdentity, generateX25519Identity, identityToRecipient } from "age-encryption";
import { ageKey } from "../../../../../../src/config/backup.ts";
import { readIdentities } from "../../../../../../src/features/backups/cli/snapshot-source.ts";
import { exposedWarnings } from "../../../../../../src/operations/snapshots/exposed-snapshots.compat.ts";
import { identityOf, passwordOf } from "../../../../../../src/operations/snapshots/identity.ts";
import { keepSnapshot } from "../../../../../../src/operations/snapshots/snapshot.ts";
import { decrypt, encrypt } from "../../../../../../src/operations/snapshots/snapshot-file.ts";
import { deployedIn } from "../../../../../../src/program/read/deployed.ts";
import { sha256 } from "../../../../../../src/util/checksums.ts";
import { encryptLikeOpenssl } from "../../../../../support/openssl-format.ts";
import { stateOf } from "../../../../../support/stored-state.ts";

describe("files with an etcd snapshot", () => {
  const database = randomBytes(512 * 300);
  const snapshot = Buffer.concat([database, createHash("sha256").update(database).digest()]);
  const oldPassword = sha256("snapshot undefined");
  let folder: string;

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "orrery-snapshots-"));
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  function encrypted(name: string, password: string, input: Buffer = snapshot): string {
    writeFileSync(join(folder, name), encryptLikeOpenssl(password, input));
    return join(folder, name);
  }

  async function opened(file: string, identities: string[] = []): Promise<Buffer> {
    await decrypt("it", file, join(folder, "plain"), { password: async () => "own", identities: () => identities });
    return readFileSync(join(folder, "plain"));
  }

  it("opens those with the cluster's password, and those with the password of earlier versions", async () => {
    for (const password of ["own", oldPassword]) assert.ok(snapshot.equals(await opened(encrypted("file", password))));
  });

  it("opens what Orrery 2.0 has encrypted with age-encryption 0.3.1, for a key and for a password", async () => {
    const key = "AGE-SECRET-KEY-1RVUZYYSE4CRGJ4MEAVKCCK7C6FK6HU43LH6WZYMMRXESKVDRT5ZSCCZQU4";
    const forKey =
      "YWdlLWVuY3J5cHRpb24ub3JnL3YxCi0+IFgyNTUxOSBocEZCRmtCV1d6VHh2d1ZBVHdWMm44UUhKdWY0MTZVN2Y0bnhsN09xY2tRClZ2M2JNaHNpOVdyMWs4cEhzTTZOQ1lQR0NsWnJ4dWNITjJNMk5Hb2xIZVEKLS0tIG11Rk11ckdpL0FKWE9TZmRrSDRvRk92SmlNMDJGRDVJd3oxWXhhM3VJNWcKuugzWSmtybFVtSx8/SpZO1MZXPLqxGlKfgJIW/alFcW4UMv0VvyeWBzUCbIsv12FmmTz9EJNsaAOm+7iblMN3fFhcFzMne73/Br2cHb5pYVMyTGM";
    writeFileSync(join(folder, "old.age"), forKey, "base64");
    assert.deepEqual((await opened(join(folder, "old.age"), [key])).subarray(0, 512), Buffer.alloc(512));
    const forPassword =
      "YWdlLWVuY3J5cHRpb24ub3JnL3YxCi0+IHNjcnlwdCBmQnFxT0dMaHYwSmVIWCsrNVZwaEtRIDEwCjZYOW1RZlAxSmNxWWdMZjN5WlhaWDkvMmZBTGdnYWVZbWEyTFg3TU9VQzQKLS0tIDBUWVdFN080UytlWGdzaVU0L1hHYUV6T1dUQ3N2ejd6aXJHTTl5N3ZQbDQKeZk3uACgwkeF1WcNBzawlReOQ3slEyxnn2tPqH+YDZQNqiWc0xQT";
    const decrypter = new Decrypter();
    decrypter.addPassphrase("own");
    assert.equal(await decrypter.decrypt(Buffer.from(forPassword, "base64"), "text"), "objects");
  });

  it("opens one for a post-quantum key, which age-keygen 1.4 creates by default", async () => {
    const [plain, file] = [join(folder, "a.snap"), join(folder, "a.snap.age")];
    const key = await generateHybridIdentity();
    writeFileSync(plain, snapshot);
    await encrypt(plain, file, ageKey.parse(await identityToRecipient(key)));
    const identities = readIdentities(undefined, { ORRERY_BACKUP_KEY: `# created: today\n${key}\n` });
    assert.ok(snapshot.equals(await opened(file, identities)));
  });

  it("opens one for several keys with each of them", async () => {
    const [plain, file] = [join(folder, "a.snap"), join(folder, "a.snap.age")];
    const keys = [await generateX25519Identity(), await generateX25519Identity()];
    writeFileSync(plain, snapshot);
    await encrypt(plain, file, await Promise.all(keys.map(identityToRecipient)));
    for (const key of keys) assert.ok(snapshot.equals(await opened(file, [key])));
  });

  it("opens those that talos-backup has compressed, and never prints a private key", async () => {
    const [compressed, file] = [join(folder, "a.snap.zst"), join(folder, "a.snap.zst.age")];
    const key = await generateX25519Identity();
    writeFileSync(compressed, zstdCompressSync(snapshot));
    await encrypt(compressed, file, await identityToRecipient(key));
    assert.ok(snapshot.equals(await opened(file, [key])));
    assert.ok(snapshot.equals(await opened(compressed)));
    await assert.rejects(opened(file, [`${key.slice(0, -1)}${key.endsWith("Q") ? "P" : "Q"}`]), {
      message: "cannot decrypt snapshot it: a private key has a wrong checksum; copy it again",
    });
    writeFileSync(compressed, readFileSync(compressed).fill(0xff, 4, 20));
    await assert.rejects(opened(compressed), { message: "cannot decompress snapshot it: it is damaged" });
  });

  it("warns about a cluster's files with the password of earlier versions, or once without them", async () => {
    const luna = { stack: "staging", cluster: "luna" };
    const warning = (subject: string) =>
      `anyone can decrypt ${subject}, because an earlier version of Orrery used the same password for all clusters; ` +
      "run npx orrery backup staging, then delete these snapshots and their copies, such as artifacts of CI";
    encrypted("luna-talos-v1.13.9-kubernetes-1.35.1.db.enc", "own");
    encrypted("luna-2-talos-v1.13.9-kubernetes-1.34.1.db.enc", oldPassword);
    writeFileSync(join(folder, "luna-talos-v1.db.enc"), "");
    assert.deepEqual(await exposedWarnings(luna, folder), []);

    const isInState = (snapshotPassword: string) =>
      deployedIn(
        stateOf({
          stack: { type: "pulumi:pulumi:Stack", outputs: { snapshotPassword } },
          cluster: { type: "orrery:index:TalosCluster", outputs: {} },
        }),
      ).hasPublicSnapshots;
    assert.deepEqual(await exposedWarnings(luna, folder, isInState("own")), []);
    assert.deepEqual(await exposedWarnings(luna, join(folder, "none"), isInState(oldPassword)), [
      warning("the etcd snapshots from earlier upgrades of luna, if any"),
    ]);

    encrypted("luna-talos-v1.13.9-kubernetes-1.34.1.db.enc", oldPassword);
    assert.deepEqual(await exposedWarnings(luna, folder), [
      warning("luna-talos-v1.13.9-kubernetes-1.34.1.db.enc in .orrery/snapshots"),
    ]);
  });

  it("derives no key from a missing secret", async () => {
    const main = "cluster:\n  token: abcdef.0123\n";
    assert.throws(() => identityOf(main), { message: "the machine configuration has no cluster secret" });
    assert.throws(() => identityOf("cluster:\n  secret: a\n"), /has no bootstrap token$/);
    const since114 = `${main}---\napiVersion: v1alpha1\nkind: DiscoveryIdentityConfig\nclusterSecret: a\n`;
    assert.equal(identityOf(since114).password, sha256("snapshot a"));

    writeFileSync(join(folder, "plain"), snapshot);
    const password = async () => passwordOf({ cluster: {} });
    await assert.rejects(keepSnapshot(join(folder, "plain"), "luna", { folder, password }), /password .* is missing/);
    assert.deepEqual(readdirSync(folder), ["plain"]);
  });
});

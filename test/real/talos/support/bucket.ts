/**
 * SeaweedFS outside the cluster, at an address of this machine that also exists while there are no nodes. Its certificate is
 * from a private CA, for which it needs `openssl`.
 */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { pipeline } from "node:stream";
import { createServer } from "node:tls";
import { generateX25519Identity, identityToRecipient } from "age-encryption";
import type { TestSite } from "../../../lab/support/site.ts";
import { startWeed } from "../../../support/s3.ts";
import { privateAuthority } from "./private-authority.ts";

const port = 18333;
const bucket = "backups";
const accessKeyId = "orrery";

export interface OutsideBucket {
  settings: { endpoint: string; authority: string; bucket: string; accessKeyId: string };
  keys(): Promise<string[]>;
  stop(): Promise<void>;
}

export async function startBucket(folder: string, secretKey: string): Promise<OutsideBucket> {
  const identities = [
    { name: "anonymous", actions: ["List"] },
    { name: accessKeyId, actions: ["Read", "Write", "List"], credentials: [{ accessKey: accessKeyId, secretKey }] },
  ];
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, "s3.json"), JSON.stringify({ identities }));
  const weed = await startWeed(folder, [
    "-s3",
    "-s3.config=s3.json",
    "-master.volumeSizeLimitMB=256",
    "-volume.max=30",
  ]);
  const input = `s3.bucket.create -name ${bucket}`;
  execFileSync("weed", ["shell", `-master=${weed.env.BUCKETS_MASTER}`], { env: weed.env, input, stdio: "pipe" });

  // SeaweedFS stays on loopback, because only its S3 API asks for credentials.
  const inner = new URL(weed.endpoint);
  const address = ownAddress();
  const { authority, cert, key } = privateAuthority(folder, address);
  const server = createServer({ cert, key }, (client) =>
    pipeline(client, connect(Number(inner.port), inner.hostname), client, () => {}),
  );
  await once(server.listen(port, address), "listening");
  return {
    settings: { endpoint: `https://${address}:${port}`, authority, bucket, accessKeyId },
    async keys() {
      const listing = await (await fetch(`${weed.endpoint}/${bucket}?list-type=2`)).text();
      assert.match(listing, /<IsTruncated>false/);
      return [...listing.matchAll(/<Key>(.*?)</g)].map(([, key = ""]) => key);
    },
    async stop() {
      server.close();
      await weed.stop("SIGTERM");
    },
  };
}

/**
 * Starts a bucket, and sets the site's `backup`. A later run with the same folder finds the same objects and keys: the age
 * key is in `key.txt`, and the secret of the access key in `secret.txt`.
 */
export async function startBucketOf(site: TestSite): Promise<OutsideBucket> {
  const [key, secret] = [join(site.folder, "key.txt"), join(site.folder, "secret.txt")];
  if (!existsSync(key)) {
    writeFileSync(key, await generateX25519Identity());
    writeFileSync(secret, randomUUID());
  }
  const started = await startBucket(join(site.folder, "bucket"), readFileSync(secret, "utf8"));
  const backup = { ...started.settings, publicKey: await identityToRecipient(readFileSync(key, "utf8")) };
  site.edit("shared", (config) => Object.assign(config, { backup }));
  return started;
}

/** Node.js does not list a bridge without ports. */
export function ownAddress(): string {
  const text = execFileSync("ip", ["-4", "-oneline", "address", "show", "scope", "global"], { encoding: "utf8" });
  return /inet ([\d.]+)/.exec(text)?.[1] ?? assert.fail("this machine has no IPv4 address");
}

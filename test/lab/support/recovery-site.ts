import { appendFileSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { generateX25519Identity, identityToRecipient } from "age-encryption";
import { runFolder } from "../../support/run-folder.ts";

interface Site {
  folder: string;
  edit(stack: string, change: (config: object) => void): void;
}

/** Returns the first key that any worker has generated, so that sites with a bucket can have the same files. */
async function keyOfRun(): Promise<string> {
  const file = join(runFolder(), "backup-keys");
  appendFileSync(file, `${await generateX25519Identity()}\n`);
  return readFileSync(file, "utf8").replace(/\n.*/s, "");
}

/** Gives a site a bucket in the lab, and returns the file with its private key. */
export async function addBucket(site: Site): Promise<string> {
  const [key, file] = [await keyOfRun(), join(site.folder, "key.txt")];
  writeFileSync(file, key);
  const backup = {
    endpoint: "https://s3.example.net",
    bucket: "backups",
    accessKeyId: "orrery",
    publicKey: await identityToRecipient(key),
  };
  site.edit("shared", (config) => Object.assign(config, { backup }));
  return file;
}

/** Deletes the lab's machines, hosts and states. Only the bucket, Git and the Image Factory remain, and time continues. */
export async function loseEverything({ folder }: { folder: string }): Promise<void> {
  const lab = join(folder, ".orrery/lab");
  for (const name of await readdir(lab)) {
    if (!["buckets", "clock", "repositories", "image-factory.json"].includes(name))
      rmSync(join(lab, name), { recursive: true });
  }
}

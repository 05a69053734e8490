/**
 * The format of a recovery file: a tar archive that age has encrypted. Everyone who knows the public key can create one,
 * so it is only read into memory, and its names are validated.
 */
import { createSync, entriesSync, WriteEntry } from "tar";
import { z } from "zod";
import type { ExportedState } from "../../../../cli/state/format.ts";
import { stackFileName } from "../../../../config/load.ts";
import { keysIn, type PublicKeys } from "../../../../config/public-keys.ts";
import { dataListSchema, journalSchema } from "./records.ts";

const format = 1;
const stackName = z.string().regex(/^[A-Za-z0-9][\w.-]{0,99}$/);

const stackSchema = z.object({ data: dataListSchema.optional(), journal: journalSchema.optional() });
const indexSchema = z.object({
  format: z.literal(format),
  project: z.string(),
  /** Name of the site's folder in the bucket. */
  site: z.string(),
  isLab: z.boolean(),
  /** URL of the backend, without credentials and parameters. */
  backend: z.string(),
  time: z.iso.datetime(),
  stacks: z.record(stackName, stackSchema),
});
const stateSchema = z.looseObject({
  deployment: z.looseObject({ resources: z.array(z.looseObject({ urn: z.string(), type: z.string() })) }),
});

export interface SavedStack extends z.infer<typeof stackSchema> {
  state: ExportedState;
  stackFile?: string;
  talosconfig?: string;
}

export interface RecoveryFile extends Omit<z.infer<typeof indexSchema>, "format" | "stacks"> {
  stacks: Record<string, SavedStack>;
  passphrase?: string;
  /** Texts of the files that `init` has saved. */
  tokens?: string;
  authorities?: string;
}

/** A file that cannot be used with any key. */
export class DamagedFile extends Error {}

function pathsOf(stack: string) {
  return {
    state: `${stack}/state.json`,
    stackFile: `${stack}/${stackFileName(stack)}`,
    talosconfig: `${stack}/talosconfig`,
  };
}

export async function seal(content: RecoveryFile, publicKey: PublicKeys): Promise<Uint8Array> {
  const { stacks, passphrase, tokens, authorities, ...about } = content;
  const index: z.infer<typeof indexSchema> = { format, ...about, stacks: {} };
  const files: Record<string, string | undefined> = { passphrase, "tokens.env": tokens, "proxmox-ca.pem": authorities };
  for (const [name, { state, stackFile, talosconfig, ...records }] of Object.entries(stacks)) {
    const paths = pathsOf(name);
    index.stacks[name] = records;
    files[paths.state] = JSON.stringify(state);
    files[paths.stackFile] = stackFile;
    files[paths.talosconfig] = talosconfig;
  }
  const encrypter = new (await import("age-encryption")).Encrypter();
  for (const key of keysIn(publicKey)) encrypter.addRecipient(key);
  return encrypter.encrypt(pack({ "index.json": JSON.stringify(index, undefined, 2), ...files }, new Date(about.time)));
}

/** @throws Error if the key is wrong, or the file is damaged */
export async function unseal(name: string, sealed: Uint8Array, identities: string[]): Promise<RecoveryFile> {
  const failed = `cannot open the recovery file ${name}`;
  const decrypter = new (await import("age-encryption")).Decrypter();
  try {
    for (const identity of identities) decrypter.addIdentity(identity);
  } catch {
    // The error of the library contains the key.
    throw new Error(`${failed}: a private key has a wrong checksum; copy it again`);
  }
  const archive = await decrypter.decrypt(sealed).catch((error: unknown) => {
    if (/no identity matched/.test(String(error))) throw new Error(`${failed}: it was encrypted for another key`);
    throw new DamagedFile(`${failed}: it is damaged`);
  });
  try {
    const files = unpack(archive);
    const index = JSON.parse(files.get("index.json") ?? "");
    if (!(index.format > format)) return contentOf(indexSchema.parse(index), files);
  } catch {
    throw new DamagedFile(`${failed}: its content is not that of a recovery file`);
  }
  throw new Error(`${failed}: a later version of Orrery has written it; install that version`);
}

function contentOf({ format: _, ...index }: z.infer<typeof indexSchema>, files: Map<string, string>): RecoveryFile {
  const stacks = Object.entries(index.stacks).map(([name, records]): [string, SavedStack] => {
    const paths = pathsOf(name);
    const state = stateSchema.parse(JSON.parse(files.get(paths.state) ?? ""));
    return [
      name,
      { ...records, state, stackFile: files.get(paths.stackFile), talosconfig: files.get(paths.talosconfig) },
    ];
  });
  const [passphrase, tokens, authorities] = ["passphrase", "tokens.env", "proxmox-ca.pem"].map((path) =>
    files.get(path),
  );
  return { ...index, stacks: Object.fromEntries(stacks), passphrase, tokens, authorities };
}

function pack(files: Record<string, string | undefined>, mtime: Date): Buffer {
  const entries = Object.entries(files).flatMap(([path, text]) =>
    text === undefined ? [] : [new WriteEntry({ path, mode: 0o600, mtime }, text)],
  );
  return Buffer.concat([...createSync({ strict: true, preservePaths: true }, entries)]);
}

function unpack(archive: Uint8Array): Map<string, string> {
  const entries = entriesSync(archive, { strict: true });
  // `text()` would drop a byte order mark.
  return new Map(Array.from(entries, (entry) => [entry.path, Buffer.from(entry.arrayBuffer()).toString()]));
}

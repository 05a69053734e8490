import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { sha256 } from "../../util/checksums.ts";
import { writeAtomically } from "../../util/write-atomically.ts";

/** Results of this process by name, for all folders. Concurrent callers wait for the same one. */
const results = new Map<string, Promise<string>>();

/**
 * Stores texts that are too large or too secret for the state file, each in a file with mode 0600 that is named by its
 * content.
 * @param lab the lab's folder
 */
export function openContents(lab: string) {
  const root = join(lab, "talos");

  /** Stores a text and returns its SHA-256. */
  function put(text: string): string {
    const hash = sha256(text);
    write("configurations", hash, text);
    return hash;
  }

  function get(hash: string): string {
    return readFileSync(join(root, "configurations", hash), "utf8");
  }

  /** Returns a result that only depends on `key`: computed once, then read from the disk, even by later runs. */
  async function remember(kind: string, key: string, compute: () => Promise<string>): Promise<string> {
    const name = `${kind}-${sha256(key)}`;
    const file = join(root, "results", name);
    if (existsSync(file)) return readFileSync(file, "utf8");
    const result = results.get(name) ?? compute();
    results.set(name, result);
    try {
      const text = await result;
      write("results", name, text);
      return text;
    } catch (error) {
      results.delete(name);
      throw error;
    }
  }

  /** Gives `work` a separate folder for files with secrets and deletes it afterwards. */
  async function inScratch<T>(work: (folder: string) => Promise<T>): Promise<T> {
    mkdirSync(root, { recursive: true, mode: 0o700 });
    const folder = mkdtempSync(join(root, "scratch-"));
    try {
      return await work(folder);
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  }

  function write(section: string, name: string, text: string): void {
    const file = join(root, section, name);
    if (!existsSync(file)) writeAtomically(file, text, 0o600, { fsync: false });
  }

  return { lab, put, get, remember, inScratch };
}

export type Contents = ReturnType<typeof openContents>;

/** Writes a file that only its owner can read. */
export function writeSecret(folder: string, name: string, text: string): string {
  const file = join(folder, name);
  writeFileSync(file, text, { mode: 0o600 });
  return file;
}

/**
 * The record of a test, which is written before anything is created and deleted after everything else. All names
 * contain the test's random ID, so that no other object can have them.
 */
import { existsSync, globSync, mkdirSync, readFileSync, rmdirSync, rmSync } from "node:fs";
import { homedir, uptime } from "node:os";
import { dirname, join } from "node:path";
import { z } from "zod";
import { isRunning } from "../../../src/util/is-running.ts";
import { writeAtomically } from "../../../src/util/write-atomically.ts";

const schema = z.object({
  id: z.string().regex(/^[0-9a-f]{8}$/),
  pid: z.number(),
  startedMs: z.number(),
  endpoint: z.string(),
  vms: z.array(z.object({ name: z.string(), vmId: z.number(), host: z.string(), storage: z.string() })),
  /** Storage to which the test moves the disks. */
  moveTo: z.string().optional(),
  /** ID of the schematic, which the names of the boot images contain. */
  schematic: z.string().regex(/^[0-9a-f]{64}$/),
  imageStorages: z.array(z.object({ host: z.string(), storage: z.string() })),
});

export type TestRecord = z.infer<typeof schema>;

export function namesOf(id: string) {
  const name = `orrery-test-${id}`;
  return {
    project: name,
    pool: name,
    user: `${name}@pve`,
    roleSuffix: `-test-${id}`,
    cluster: `test${id}`,
    // Linux takes a name with a dot as the parameter of a module, and ignores it if there is no such module.
    kernelArgument: `orrery.test=${id}`,
  };
}

function orreryFolder(env: NodeJS.ProcessEnv): string {
  return join(env.HOME || homedir(), ".orrery");
}

/** Returns the folder with the record and the site. Unlike a temporary folder, it survives a reboot. */
export function folderOf(id: string, env: NodeJS.ProcessEnv): string {
  return join(orreryFolder(env), "host-tests", id);
}

/** Returns the folders in which `init` has put the site's state and passphrase. */
export function backendsOf(id: string, env: NodeJS.ProcessEnv): string[] {
  const sites = join(orreryFolder(env), "sites");
  return globSync(`${namesOf(id).project}-*`, { cwd: sites }).map((name) => join(sites, name));
}

export function writeRecord(record: TestRecord, env: NodeJS.ProcessEnv): void {
  const folder = folderOf(record.id, env);
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  writeAtomically(join(folder, "record.json"), JSON.stringify(record), 0o600);
}

/** Returns the records of tests that have not cleaned up. @throws Error if one is damaged, or its test still runs */
export function leftRecords(env: NodeJS.ProcessEnv): TestRecord[] {
  const cwd = folderOf("", env);
  return globSync("*/record.json", { cwd }).map((name) => {
    const file = join(cwd, name);
    let record: TestRecord;
    try {
      record = schema.parse(JSON.parse(readFileSync(file, "utf8")));
    } catch {
      throw new Error(
        `cannot read ${file}; remove what has ${dirname(name)} in its name from the host, then that folder`,
      );
    }
    const { pid, startedMs } = record;
    // After a reboot, another program can have the process ID.
    if (pid !== process.pid && startedMs > Date.now() - uptime() * 1000 && isRunning(pid)) {
      throw new Error(`another test is running as process ${pid}; wait for it, or interrupt it`);
    }
    return record;
  });
}

/** Removes the site with its secrets. @param keepsRecord whether the host can still have objects of the test */
export function removeFiles(id: string, env: NodeJS.ProcessEnv, keepsRecord: boolean): void {
  const folder = folderOf(id, env);
  const others = globSync("*", { cwd: folder }).filter((name) => name !== "record.json");
  const paths = [...backendsOf(id, env), ...others.map((name) => join(folder, name)), ...(keepsRecord ? [] : [folder])];
  for (const path of paths) rmSync(path, { recursive: true, force: true, maxRetries: 5 });
  if (existsSync(dirname(folder)) && globSync("*", { cwd: dirname(folder) }).length === 0) rmdirSync(dirname(folder));
}

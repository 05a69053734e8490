import { mkdirSync, readFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import type { StackFiles } from "../../config/load.ts";
import type { Lab, LabOptions } from "../../lab/lab.ts";
import { projectFolder } from "../../setup/places.js";
import type { Folders } from "../project/folders.ts";

const packagesFolder = fileURLToPath(new URL("../..", import.meta.resolve("@pulumi/pulumi/package.json")));

/** Settings of the lab that only tests use. */
export type LabSettings = Pick<LabOptions, "faults" | "seed" | "kubeconfig">;

/**
 * Opens the lab. Also sets its environment variables and working directory in this process until it is closed, because
 * resource hooks and the lab's providers run here.
 */
export async function enterLab(
  folders: Folders,
  files: StackFiles,
  { faults, seed, kubeconfig = realKubeconfig() }: LabSettings,
): Promise<Pick<Lab, "env" | "secretsProvider" | "close">> {
  // Imported on demand, because runs on real hosts do not need it.
  const { openLab } = await import("../../lab/lab.ts");
  const { siteOf } = await import("../../lab/initial-site.ts");
  const lab = await openLab({
    folder: folders.root,
    site: { ...siteOf(files), repositoryContent: join(folders.project, "repository") },
    faults,
    seed,
    kubeconfig,
  });
  mkdirSync(folders.state, { recursive: true, mode: 0o700 });
  const env = {
    ...lab.env,
    // Disables the metadata files next to the state files: they are not needed, and a killed engine can leave them
    // incomplete. A test can give the lab a real backend instead.
    PULUMI_BACKEND_URL: process.env.ORRERY_LAB_BACKEND_URL ?? `${pathToFileURL(folders.state).href}?metadata=skip`,
    // A language host needs Pulumi's SDK, and a folder with only stack files has no packages.
    NODE_PATH: [process.env.NODE_PATH, packagesFolder].filter(Boolean).join(delimiter),
  };
  const { timestamp } = await import("../../lab/world/clock.ts");
  const restore = applyEnvironment({ ...env, ORRERY_LAB_TIME: timestamp(lab.world.clock.nowMs) });
  const folder = process.cwd();
  process.chdir(folders.work);
  return {
    env,
    secretsProvider: lab.secretsProvider,
    async close() {
      process.chdir(folder);
      restore();
      await lab.close();
    },
  };
}

/** Opens the lab of a site that has no stack files yet, with a machine in maintenance mode at each address. */
export async function enterLabWithMachines(
  folders: Folders,
  addresses: string[],
  talos: string,
  secureBoot: boolean,
): Promise<Pick<Lab, "close">> {
  const { openLab } = await import("../../lab/lab.ts");
  const { emptyMachine, siteWith } = await import("../../lab/empty-machines.ts");
  const metal = addresses.map((address) => emptyMachine(address, talos, secureBoot));
  const lab = await openLab({ folder: folders.root, site: siteWith(metal) });
  // Time for the machines to boot.
  await lab.world.clock.sleep(120_000);
  const restore = applyEnvironment(lab.env);
  return {
    async close() {
      restore();
      await lab.close();
    },
  };
}

/** Returns the lab of a site if `exec --lab` has opened it for this process, which then has its variables. */
export function joinLab({ work }: Folders): Awaited<ReturnType<typeof enterLab>> | undefined {
  if (process.env.ORRERY_LAB_WORK !== work || !process.env.ORRERY_LAB_PATH) return undefined;
  // Set-up has put the real tools in front of the lab's.
  const restore = applyEnvironment({ PATH: process.env.ORRERY_LAB_PATH });
  return { env: {}, secretsProvider: process.env.ORRERY_LAB_SECRETS_PROVIDER ?? "", close: async () => restore() };
}

/** Returns the variables for a script that runs in the open lab. Its `pulumi` finds the lab's copy of the site. */
export function scriptVariables({ secretsProvider }: Pick<Lab, "secretsProvider">): NodeJS.ProcessEnv {
  const { PATH } = process.env;
  return {
    ORRERY_LAB_PATH: PATH,
    ORRERY_LAB_SECRETS_PROVIDER: secretsProvider,
    PATH: [join(projectFolder, "src", "lab", "script-bin"), PATH].join(delimiter),
  };
}

/** Returns the kubeconfig with which a test gives the lab of a command a real Kubernetes API. */
function realKubeconfig(): string | undefined {
  const file = process.env.ORRERY_LAB_KUBECONFIG;
  return file ? readFileSync(file, "utf8") : undefined;
}

/** Sets environment variables of this process, and returns a function that restores them. */
function applyEnvironment(env: Record<string, string>): () => void {
  const before = Object.keys(env).map((name) => [name, process.env[name]] as const);
  Object.assign(process.env, env);
  return () => {
    for (const [name, value] of before) {
      if (value === undefined) delete process.env[name];
      else process.env[name] = value;
    }
  };
}

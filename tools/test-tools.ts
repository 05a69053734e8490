#!/usr/bin/env node
/**
 * Programs that only tests need. `run.js` installs those of the selected files before the tests start, and
 * `node tools/test-tools.ts` installs those of the long tests. With names of environments, it installs these instead, and
 * prints their folders for the PATH.
 */
import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import path from "node:path";
import { refuseInTests } from "../src/setup/in-tests.ts";
import { frrFolder, projectFolder, toolsFolder } from "../src/setup/places.js";
import { requiredVersions } from "../src/setup/talosctl.ts";
import { installChromium } from "./chromium.ts";
import { unpackDebianPackages } from "./debian-packages.ts";

/** The newest Kubernetes of conda-forge. */
export const kubernetesForTests = "1.34.3";

const condaPackages = {
  age: ["age=1.3.1"],
  conda: ["actionlint=1.7.12", "seaweedfs=4.18", "shellcheck=0.11.0"],
  etcd: ["etcd=3.4.16"],
  helm: ["kubernetes-helm=3.19.0"],
  kubernetes: [`kubernetes-server=${kubernetesForTests}`, `kubernetes-client=${kubernetesForTests}`],
  postgresql: ["postgresql=18.6"],
  rclone: ["rclone=1.73.3"],
  restic: ["restic=0.18.1"],
  sops: ["go-sops=3.13.1"],
  ssh: ["asyncssh=2.24.0", "openssh=10.5p1"],
  vault: ["vault=1.21.4"],
};

/** Each entry downloads the package lists again, so there are few. */
const debianPackages = {
  "debian-bootstrap": ["debian-archive-keyring", "mmdebstrap"],
  "debian-servers": ["busybox", "pdns-backend-pgsql", "pdns-recursor", "pdns-server", "prometheus"],
  "debian-networks": [
    "bird2",
    "frr",
    "ipxe-qemu",
    "qemu-system-common",
    "qemu-system-data",
    "qemu-system-x86",
    "seabios",
  ],
};

/** Each has its own folder. */
const environments = { ...condaPackages, ...debianPackages };

type Environment = keyof typeof environments;

/** Folders with the tests that `npm test` does not run. */
const otherTests = [
  "test/lab/long",
  ...["kubernetes", "previews", "pulumi", "talos"].map((name) => `test/real/${name}`),
];

/** Stack files with the older Talos versions whose `talosctl` those tests get. Without it, the lab uses another version. */
export const olderTalosFolders = [frrFolder, path.join(projectFolder, "test", "lab", "cases", "ha")];

/** Files and folders with the tests that need a tool which `npm start` does not install. */
const users = {
  age: ["test/lab/long/offboarding.test.ts", "test/lab/long/key-service.test.ts"],
  conda: ["test/lab/long", "test/real/talos"],
  etcd: ["test/lab/long", "test/real/talos"],
  helm: ["test/lab/long", "test/real/talos"],
  rclone: [
    "test/lab/long/snapshot-retention.test.ts",
    "test/lab/long/parts/s3/access-policy.test.ts",
    "test/lab/long/parts/s3/attacked-bucket.test.ts",
    "test/lab/long/parts/s3/backup-ping.test.ts",
  ],
  restic: ["test/lab/long/single-file.test.ts", "test/lab/long/parts/s3/emptied-volumes.test.ts"],
  ssh: ["test/lab/long/parts/cli/git-servers.test.ts", "test/lab/long/push-servers.test.ts"],
  chromium: ["test/lab/long/report.test.ts", "test/real/website"],
  "Crossplane's functions": ["test/lab/long"],
  "older talosctl": otherTests,
  "talosctl for real nodes": ["test/lab/long/built-talosctl.test.ts", "test/lab/long/talosctl-errors.test.ts"],
};

type Need = keyof typeof users;

/**
 * Returns the tools that tests need.
 * @param args of Mocha, with files, folders and patterns
 */
export function needsOf(args: string[]): Need[] {
  const patterns = args.map((arg) => path.relative(projectFolder, path.resolve(arg)).split(path.sep));
  return (Object.keys(users) as Need[]).filter((need) =>
    users[need].some((user) => patterns.some((pattern) => overlaps(pattern, user.split("/")))),
  );
}

/** Returns whether a pattern can match a file, or a file in a folder. */
function overlaps([part, ...pattern]: string[], [name, ...place]: string[]): boolean {
  if (part === undefined || name === undefined || part === "**") return true;
  const [start = "", end = ""] = [part.split("*")[0], part.split("*").at(-1)];
  const matches = part.includes("*") ? name.startsWith(start) && name.endsWith(end) : part === name;
  return matches && overlaps(pattern, place);
}

/**
 * Installs the missing tools, except `talosctl` and Crossplane's functions.
 * @returns the reasons why tools could not be installed
 */
export function installTestTools(needs: (Need | Environment)[]): string[] {
  return needs.flatMap((need) => {
    try {
      if (isEnvironment(need)) install(need);
      if (need === "chromium") installChromium();
      return [];
    } catch (error) {
      return [(error as Error).message];
    }
  });
}

/**
 * Returns a folder for `ORRERY_TOOLS` with links to the tools that `npm start` installs, and no others. With it, the
 * short tests have the same results on every machine.
 */
export function basicTools(stackFolders: string[], env: NodeJS.ProcessEnv): string {
  const versions = requiredVersions(stackFolders);
  const folder = path.join(toolsFolder(env), "test", ["basic", ...versions].join("-"));
  mkdirSync(path.join(folder, "talosctl"), { recursive: true });
  for (const name of versions.flatMap((version) => [`talosctl/${version}`, `talosctl/${version}-lab`])) {
    const link = path.join(folder, name);
    try {
      symlinkSync(path.relative(path.dirname(link), path.join(toolsFolder(env), name)), link);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "EEXIST") throw error;
    }
  }
  return folder;
}

/**
 * Returns the path of a program from conda-forge.
 * @throws Error if it is not installed, so that a test fails and is not skipped
 */
export function testTool(
  name: "actionlint" | "shellcheck" | "weed" | "age" | "etcd" | "helm" | "rclone" | "restic" | "ssh",
): string {
  const environment = isEnvironment(name) ? name : "conda";
  if (!isInstalled(environment)) {
    throw new Error(
      `${name} is not installed, and a test must not install it; put micromamba on the PATH, and run: node tools/test-tools.ts`,
    );
  }
  return path.join(prefixOf(environment), "bin", name);
}

/**
 * Installs the programs that most tests with real servers need.
 * @returns the folders are for the PATH
 */
export function installServers(): { folders: string[]; problems: string[] } {
  return installEnvironments(["etcd", "helm", "kubernetes"]);
}

/** @returns the folders are for the PATH */
export function installEnvironments(names: Environment[]): { folders: string[]; problems: string[] } {
  return { problems: installTestTools(names), folders: names.map((name) => path.join(prefixOf(name), "bin")) };
}

/** Returns the folder that stands for `/` in the paths of Debian's packages. */
export function debianRoot(environment: keyof typeof debianPackages): string {
  return path.join(prefixOf(environment), "root");
}

/** Returns the value of `ORRERY_HELM` for tests. Only those that need Helm get it. */
export function helmForTests(needs: Need[]): string {
  return needs.includes("helm") ? process.env.ORRERY_HELM || path.join(prefixOf("helm"), "bin", "helm") : "";
}

function isEnvironment(name: string): name is Environment {
  return name in environments;
}

function prefixOf(environment: Environment): string {
  return path.join(toolsFolder(process.env), "test", environment);
}

function isInstalled(environment: Environment): boolean {
  const record = path.join(prefixOf(environment), "packages.txt");
  return existsSync(record) && readFileSync(record, "utf8") === environments[environment].join(" ");
}

function install(environment: Environment): void {
  if (isInstalled(environment)) return;
  const [prefix, packages] = [prefixOf(environment), environments[environment]];
  refuseInTests(packages.join(", "), process.env);
  console.error(`one-time set-up for tests: ${packages.join(", ")}`);
  rmSync(prefix, { recursive: true, force: true });
  try {
    (environment in debianPackages ? unpackDebianPackages : installCondaPackages)(prefix, packages);
  } catch (error) {
    throw new Error(`cannot install ${packages.join(", ")}: ${(error as Error).message}`);
  }
  writeFileSync(path.join(prefix, "packages.txt"), packages.join(" "));
}

function installCondaPackages(prefix: string, packages: string[]): void {
  const args = ["create", "--yes", "--quiet", "--prefix", prefix, "--channel", "conda-forge", ...packages];
  const { status, error, stderr } = spawnSync("micromamba", args, { encoding: "utf8" });
  if (status !== 0) throw new Error(error ? "micromamba is not on the PATH" : stderr.trim());
}

if (import.meta.main) {
  const named = process.argv.slice(2);
  const { folders, problems } = installEnvironments(named.filter(isEnvironment));
  for (const folder of folders) console.log(folder);
  for (const name of named)
    if (!isEnvironment(name)) problems.push(`"${name}" must be one of ${Object.keys(environments).join(", ")}`);
  if (named.length === 0) {
    problems.push(...installTestTools(["age", "conda", "etcd", "helm", "rclone", "restic", "ssh", "chromium"]));
  }
  for (const problem of problems) console.error(`set-up: ${problem}`);
  process.exitCode = problems.length > 0 ? 1 : 0;
}

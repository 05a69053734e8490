/** examples/home without the setting `backup`, and with the user's own objects for VolSync. */
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { cpSync } from "node:fs";
import { join, resolve } from "node:path";
import { promisify } from "node:util";
import { runCommand } from "../support/command-line.ts";
import { withLab } from "../support/outside-pulumi.ts";
import { TestSite } from "../support/site.ts";

const keys = ["REPOSITORY", "PASSWORD", "ACCESS_KEY_ID", "SECRET_ACCESS_KEY"];

describe("examples/home after the loss of all its machines", () => {
  const site = new TestSite(["shared", "home"], "home").withoutBackups();
  after(() => site.remove());

  function kubectl(line: string): Promise<string> {
    return withLab(site, async ({ env }) => {
      const args = ["--kubeconfig", join(site.folder, ".orrery/lab/home/kubeconfig"), ...line.split(" ")];
      return (await promisify(execFile)("kubectl", args, { env: { ...process.env, ...env } })).stdout;
    });
  }
  const get = async (what: string) => JSON.parse(await kubectl(`get ${what} -o json`));
  const volume = async (): Promise<string> => (await get("persistentvolumeclaims photos -n photos")).spec.volumeName;
  const files = () => volume().then((name) => site.world().parts.volumeFiles?.[name]);
  const secrets = async () => [
    (await get("secrets photos-backup -n photos")).data,
    (await get("secrets infisical -n external-secrets")).data,
  ];

  /** Advances the time. The lab's controllers run when a client sends a request. */
  async function pass(seconds: number, times = 1): Promise<void> {
    for (let done = 0; done < times; done += 1) {
      await site.pass(seconds);
      await kubectl("get namespaces");
    }
  }

  /** Adds a file to the volume, and waits for the nightly backup. */
  async function write(path: string): Promise<void> {
    const name = await volume();
    site.changeWorld(({ parts }) => {
      parts.volumeFiles = {
        ...parts.volumeFiles,
        [name]: { ...parts.volumeFiles?.[name], [path]: `bytes of ${path}` },
      };
    });
    await pass(86_400);
  }

  /** Replaces all machines with empty ones that have booted the Talos ISO, and runs the first command. */
  async function loseEverything(): Promise<void> {
    site.changeWorld(({ parts }) => {
      Object.assign(parts.talos ?? assert.fail(), { machines: {} });
      Object.assign(parts, { metal: [], volumeFiles: {}, kubernetes: { clusters: {} } });
    });
    const { stacks } = await site.run("up home --only --refresh");
    assert.match(JSON.stringify(stacks[0]?.failure ?? stacks), /has lost its data/);
  }

  async function assertDeployed(): Promise<void> {
    const { home } = await site.succeed("up home --only --refresh");
    assert.ok(home?.summary?.kind === "cluster");
    assert.deepEqual(
      home.summary.nodes.map(({ state }) => state),
      Array(8).fill("ready"),
    );
    await pass(120, 4);
    const { sync, health } = (await get("applications.argoproj.io apps -n argocd")).status;
    assert.deepEqual([sync.status, health.status], ["Synced", "Healthy"]);
  }

  let secretsBefore: unknown;

  before(async () => {
    const example = resolve(import.meta.dirname, "home-recovery");
    site.edit("home", (config) => {
      Object.assign(config.addons as object, { volsync: true });
    });
    cpSync(example, join(site.folder, "repository/clusters/home/apps/photos"), { recursive: true });
    await site.succeed("up home");
    site.changeWorld(({ parts }) => {
      parts.infisical = Object.fromEntries(
        keys.map((key) => [`home-ops-iu-g0/prod/PHOTOS_BACKUP_${key}`, `value of ${key}`]),
      );
    });
    await pass(120, 4);
    secretsBefore = await secrets();
    await write("first.jpg");
  });

  it("returns from Git, the secret store and the backups of its volumes, without a snapshot of etcd", async () => {
    await loseEverything();
    assert.equal((await runCommand(site, 0, "restore", "home", "--from", "none")).snapshot, "none");
    assert.doesNotMatch(await kubectl("get namespaces"), /argocd|photos/);
    await assertDeployed();
    assert.deepEqual(await secrets(), secretsBefore);
    assert.deepEqual(await files(), { "first.jpg": "bytes of first.jpg" });
    assert.equal((await site.succeed("up home --only --refresh")).home?.result, "unchanged");
  });

  it("returns from a snapshot of etcd, and restores a volume whose claim is deleted", async () => {
    await write("second.jpg");
    await kubectl("label namespaces photos outside=git");
    const { snapshot } = await runCommand(site, 0, "backup", "home");
    await loseEverything();
    await runCommand(site, 0, "restore", "home", "--from", snapshot);
    await assertDeployed();
    assert.equal((await get("namespaces photos")).metadata.labels.outside, "git");
    assert.deepEqual(await secrets(), secretsBefore);
    assert.equal(await files(), undefined, "the claim is bound to a volume that no longer exists");

    await kubectl("delete replicationdestinations.volsync.backube photos -n photos");
    await kubectl("delete persistentvolumeclaims photos -n photos");
    await pass(120, 2);
    assert.deepEqual(await files(), { "first.jpg": "bytes of first.jpg", "second.jpg": "bytes of second.jpg" });
  });
});

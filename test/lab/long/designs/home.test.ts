import assert from "node:assert/strict";
import { cpSync, renameSync } from "node:fs";
import { join } from "node:path";
import { runCommand } from "../../support/command-line.ts";
import { fewestMembers } from "../../support/judge.ts";
import { addBucket } from "../../support/recovery-site.ts";
import { TeamSite } from "../../support/team-site.ts";

const addons = `argocd cert-manager cilium cloudflared coredns envoy-gateway external-dns-cloudflare external-dns-pihole
  external-secrets gateway-api kubelet-csr-approver metrics-server openebs reloader rook-ceph rook-ceph-cluster
  seaweedfs snapshot-controller spegel talos-backup volsync`.split(/\s+/);

describe("examples/home, deployed by commits", function () {
  this.timeout(1_800_000);
  const site = new TeamSite("home");
  after(() => site.remove());

  const kubectl = (line: string) => site.kubectl("home", line);
  const object = (key: string) => site.cluster().objects[key] ?? assert.fail(`there is no ${key}`);
  const volumeOf = (app: string): string => object(`PersistentVolumeClaim./${app}/${app}`).spec.volumeName;
  const filesOf = (app: string) => site.world().parts.volumeFiles?.[volumeOf(app)];
  const secrets = () =>
    ["photos/photos", "notes/notes-backup", "network/cloudflared", "external-secrets/infisical"].map(
      (name) => object(`Secret./${name}`).data,
    );

  /** Adds a file to both volumes, and waits for the nightly backups. */
  async function write(path: string): Promise<void> {
    site.changeWorld(({ parts }) => {
      for (const app of ["photos", "notes"])
        parts.volumeFiles = { ...parts.volumeFiles, [volumeOf(app)]: { ...filesOf(app), [path]: app } };
    });
    await site.wait("home", 86_400);
  }

  /** Replaces all machines with empty ones that have booted the Talos ISO. */
  function loseEverything(): void {
    site.changeWorld(({ parts }) => {
      Object.assign(parts.talos ?? assert.fail(), { machines: {} });
      Object.assign(parts, { metal: [], volumeFiles: {}, kubernetes: { clusters: {} } });
    });
  }

  async function assertEverythingRuns(): Promise<void> {
    await site.wait("home", 120, 120, 120, 120);
    assert.equal((await kubectl("get nodes")).match(/ Ready /g)?.length, 8);
    assert.deepEqual(site.failedApplications(), []);
    site.assertRuns(
      "argocd cert-manager external-secrets network openebs-system photos rook-ceph seaweedfs volsync-system",
    );
  }

  /** A push only starts the jobs of this stage. */
  const merge = () => site.merge(["staging"]);
  let key: string;

  it("is deployed on eight machines with its whole platform, and applications that need its CRDs", async () => {
    await site.followPage();
    const { home } = await site.succeed("status home");
    assert.ok(home?.summary?.kind === "cluster");
    assert.deepEqual(
      home.summary.nodes.map(({ name, role, addresses, state }) => [name, role, addresses.join(), state]).sort(),
      [
        ["k8s-1", "controlplane", "10.0.60.21", "ready"],
        ["k8s-10", "worker", "10.0.60.30", "offline"],
        ["k8s-2", "worker", "10.0.60.22", "ready"],
        ["k8s-3", "controlplane", "10.0.60.23", "ready"],
        ["k8s-4", "worker", "10.0.60.24", "offline"],
        ["k8s-5", "controlplane", "10.0.60.25", "ready"],
        ["k8s-6", "worker", "10.0.60.26", "ready"],
        ["k8s-7", "worker", "10.0.60.27", "ready"],
        ["k8s-8", "worker", "10.0.60.28", "ready"],
        ["k8s-9", "worker", "10.0.60.29", "ready"],
      ],
    );
    assert.deepEqual(home.summary.addons.map(({ name }) => name).sort(), addons);
    assert.ok(object("ReplicationSource.volsync.backube/photos/orrery-backup-photos"));
    await assertEverythingRuns();
    assert.deepEqual(site.world().parts.proxmox?.vms ?? {}, {}, "no virtual machine");
  });

  it("gets the user's own backup key, and an application whose secrets are stored later", async () => {
    key = await addBucket(site);
    await merge();
    const store = (names: string[]): void =>
      site.changeWorld(({ parts }) => {
        parts.infisical ??= {};
        for (const name of names) parts.infisical[`home-ops-iu-g0/prod/${name}`] = `value of ${name}`;
      });
    store(site.read("node_modules/orrery/examples/home/README.md").match(/\b[A-Z]+(_[A-Z]+)+\b/g) ?? []);
    // Orrery backs up the volume of photos. This second application has its own objects for VolSync.
    await site.push((to) =>
      cpSync(join(import.meta.dirname, "notes"), join(to, "clusters/home/apps/notes"), { recursive: true }),
    );
    await site.wait("home", 200, 200);
    const unsynced = Object.values(site.cluster().objects).filter(
      ({ kind, status }) => kind === "ExternalSecret" && status?.conditions[0].status !== "True",
    );
    assert.deepEqual(
      unsynced.map(({ metadata }) => metadata.namespace),
      ["notes"],
      "the page lists all other keys",
    );
    store(["REPOSITORY", "PASSWORD", "ACCESS_KEY_ID", "SECRET_ACCESS_KEY"].map((name) => `NOTES_BACKUP_${name}`));
    await assertEverythingRuns();
  });

  it("installs all machines from images with digests", () => {
    const installers = JSON.stringify(site.world()).match(/"installImage":"[^"]+"/g) ?? [];
    assert.ok(installers.length >= 8);
    for (const installer of installers) assert.match(installer, /:v[\d.]+@sha256:[0-9a-f]{64}"$/);
  });

  it("needs no Proxmox VE", () => {
    const { counters } = site.world();
    assert.deepEqual(
      Object.keys(counters).filter((call) => call.startsWith("proxmox")),
      [],
    );
  });

  it("runs the chart of a merged pull request from Renovate", async () => {
    const version = () => object("Application.argoproj.io/argocd/reloader").spec.source.targetRevision;
    const next = version().replace(/\d+$/, (patch: string) => Number(patch) + 1);
    site.edit("shared", (config) => Object.assign(config.releases.stable.charts, { reloader: next }));
    await merge();
    assert.deepEqual([version(), site.failedApplications()], [next, []]);
  });

  it("is not changed by a second run", async () => {
    const { home } = await site.succeed("up home --only");
    assert.equal(home?.result, "unchanged");
    assert.deepEqual(home.changes, []);
  });

  it("upgrades Talos on the eight machines that work", async () => {
    const talos = "v1.14.2";
    const mark = site.mark();
    site.edit("shared", (config) => Object.assign(config.releases.stable, { talos }));
    await merge();
    assert.deepEqual(
      site.recordsSince(mark, "node.upgrade").map(({ details }) => details?.to),
      Array(8).fill(talos),
    );
    assert.equal(fewestMembers(site.recordsSince(mark)), 2);
    await assertEverythingRuns();
  });

  it("drains and reboots a node", async () => {
    const mark = site.mark();
    await runCommand(site, 0, "reboot", "home", "k8s-6", "--yes");
    const steps = site.recordsSince(mark).filter(({ kind }) => /^node\.(drain|reboot)$/.test(kind));
    assert.deepEqual(
      steps.map(({ kind, subject }) => `${kind} ${subject}`),
      ["node.drain k8s-6", "node.reboot k8s-6"],
    );
    await assertEverythingRuns();
  });

  it("returns from Git, the secret store and the backups of its volumes, without a snapshot of etcd", async () => {
    const before = secrets();
    await write("first");
    await kubectl("label namespaces notes outside=git");
    loseEverything();
    await runCommand(site, 0, "recover", "--key", key, "--yes");
    await assertEverythingRuns();
    assert.equal(object("Namespace.//notes").metadata.labels?.outside, undefined);
    assert.deepEqual(secrets(), before);
    assert.deepEqual(["photos", "notes"].map(filesOf), [{ first: "photos" }, { first: "notes" }]);
    assert.equal((await site.succeed("up home --only --refresh")).home?.result, "unchanged");
  });

  it("returns from a snapshot of etcd, and restores a volume whose claim is deleted", async () => {
    const before = secrets();
    await write("second");
    await kubectl("label namespaces notes outside=git");
    await runCommand(site, 0, "backup", "home");
    loseEverything();
    const { stacks } = await site.run("up home --only --refresh");
    assert.match(JSON.stringify(stacks[0]?.failure ?? stacks), /has lost its data/);
    await runCommand(site, 0, "restore", "home", "--from", "latest", "--key", key);
    await site.succeed("up home --only --refresh");
    await assertEverythingRuns();
    assert.equal(object("Namespace.//notes").metadata.labels?.outside, "git");
    assert.deepEqual(secrets(), before);
    assert.equal(filesOf("notes"), undefined, "the claim is bound to a volume that no longer exists");

    await kubectl("delete replicationdestinations.volsync.backube notes -n notes");
    await kubectl("delete persistentvolumeclaims notes -n notes");
    await site.wait("home", 120, 120);
    assert.deepEqual(filesOf("notes"), { first: "notes", second: "notes" });
  });

  it("is destroyed, even after its file was missing and contains an add-on that was never deployed", async () => {
    const file = join(site.folder, "Pulumi.home.yaml");
    renameSync(file, `${file}.away`);
    await site.succeed("status shared");
    renameSync(`${file}.away`, file);
    site.edit("home", (config) => {
      const repository = { url: "https://git.example.net/home.git", username: "flux" };
      Object.assign(config.addons as object, { flux: { settings: { repository } } });
    });
    const { home, shared } = await site.succeed("destroy home shared --yes");
    assert.deepEqual([home?.result, shared?.result], ["destroyed", "destroyed"]);
  });
});

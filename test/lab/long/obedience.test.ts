/** Each command that deploys, against each kind of verdict. `testGuard` only shows that a guard decides. */
import assert from "node:assert/strict";
import { cpSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { git } from "../../support/dated-git.ts";
import { runPulumi } from "../support/plain-pulumi.ts";
import { silent, TestSite } from "../support/site.ts";
import { expecting } from "../support/unexpected-output.ts";

const noVolumes = [{ provider: "kubectl", kind: "error", argument: "persistentvolume", message: "no answer" }];

describe("commands obey the verdicts of guards", () => {
  const site = new TestSite(["shared", "x"], "../test/lab/cases/local-volume");
  const saved = mkdtempSync(join(tmpdir(), "orrery-obedience-"));
  const repository = join(site.folder, ".orrery/lab/repositories/git.example.net/clusters.git");
  const set = (settings) => site.edit("x", (config) => Object.assign(config, settings));
  const setAddons = (addons) => site.edit("x", (config) => Object.assign(config.addons, addons));
  const setReloader = (version) => setAddons({ reloader: { delivery: "argocd", chart: { version } } });
  const setMinio = (values) => setAddons({ minio: { delivery: "argocd", settings: { servers: 1 }, values } });
  const copy = (from, to) => cpSync(from, to, { recursive: true, preserveTimestamps: true, verbatimSymlinks: true });

  /** Work that `up` does early, and a file that `--push` pushes before `up`. */
  function addHarmlessWork() {
    set({ workers: { wk: { count: 2 } } });
    setReloader("2.2.17");
  }

  async function orrery(line, faults) {
    const [{ failure }] = (await site.run(line, silent, { faults, previewFirst: true })).stacks;
    return failure?.causes.map(({ message }) => message).join("\n");
  }

  /** Each returns the reasons for its failure. */
  const commands = {
    "orrery up": (faults) => orrery("up x --only", faults),
    "plain Pulumi": async (faults) => (await runPulumi(site.folder, "x", "up", { faults })).failure,
    "orrery up --push": (faults) => orrery("up x --only --push", faults),
  };

  function observe() {
    const { parts, records } = site.world();
    const [{ objects }] = Object.values(parts.kubernetes.clusters);
    // Statuses and leases change with time.
    const lasting = Object.entries(objects).filter(([, { kind }]) => kind !== "Lease");
    return {
      git: git(repository, "for-each-ref"),
      vms: Object.values(parts.proxmox.vms).map(({ config }) => config),
      objects: Object.fromEntries(lasting.map(([key, { metadata, spec, data }]) => [key, [metadata.uid, spec, data]])),
      events: records.filter(({ kind }) => /^(vm|node|helm|etcd|volume|firewall)\./.test(kind)),
    };
  }

  before(async () => {
    writeFileSync(join(site.folder, ".gitignore"), ".orrery/\n");
    for (const line of ["init -b main", "add --all", "commit -m first"]) git(site.folder, line);
    setAddons({ argocd: { settings: { repository: { url: "https://git.example.net/clusters.git" } } } });
    setReloader("2.2.16");
    setMinio({});
    site.edit("shared", ({ releases }) => {
      releases.next = { ...releases.stable, kubernetes: "1.35.13" };
    });
    git(site.folder, "commit -am add-ons");
    await site.succeed("up x --push");
    await site.pass(600);
    await site.succeed("status x");
    copy(site.folder, saved);
  });
  afterEach(() => {
    site.remove();
    copy(saved, site.folder);
  });
  after(() => {
    site.remove();
    rmSync(saved, { recursive: true });
  });

  const rows = [
    {
      verdict: "a refusal that ends a preview",
      edit: () => set({ id: 51 }),
      error: /id.*50/,
    },
    {
      verdict: "a refusal that fails a preview",
      edit: () => set({ controlPlanes: { count: 1, diskGiB: 20 } }),
      error: /cannot shrink the disk/,
    },
    {
      verdict: "a refusal of a step, of which a preview only warns",
      edit: () => setAddons({ seaweedfs: false }),
      error: /cannot delete add-on seaweedfs: 1 claim/,
    },
    {
      verdict: "a refusal of the checkout",
      edit: () => git(site.folder, "update-ref --no-deref HEAD HEAD~1"),
      error: /behind it; run `git pull`/,
    },
    {
      verdict: "a refusal of a node's change, which has no guard's name",
      edit: () => set({ machine: { diskEncryption: "nodeID" } }),
      error: /Talos encrypts only empty partitions/,
    },
    {
      verdict: "a refusal of what the commit itself deletes",
      edit: () => setAddons({ minio: false }),
      error: /minio.*allowDataLoss/,
    },
    {
      verdict: "a refusal that the push resolves",
      edit: () => setAddons({ reloader: false }),
      error: /reloader.*Git/,
      passes: ["orrery up --push"],
    },
    {
      // Without other work, because `up` would do that: it can be the repair.
      verdict: "an unchecked chart whose claims cannot be protected",
      edit: () => setMinio({ mode: "distributed" }),
      faults: noVolumes,
      isAlone: true,
      error: /cannot protect the claims: no answer/,
    },
    {
      verdict: "a guard of data without an answer",
      edit: (isPush) => {
        setAddons({ seaweedfs: false });
        if (isPush) setReloader("2.2.17");
      },
      faults: [{ ...noVolumes[0], argument: "persistentvolumes" }],
      isAlone: true,
      error: /seaweedfs is not deleted while its volumes are unknown/,
    },
    {
      verdict: "no answer about what the commit itself deletes",
      edit: () => setAddons({ minio: false }),
      faults: noVolumes,
      isAlone: true,
      // Without a push, the add-on is also still in Git.
      error: /minio.*(volumes are unknown|Git)/,
    },
    {
      verdict: "a provisional refusal that still holds at its step",
      edit: () => {
        site.changeWorld(({ parts }) => Object.assign(parts.talos.machines["vm/50021"], { apiFault: "unreachable" }));
        set({ release: "next", rollout: { healthTimeoutSeconds: 60 } });
      },
      isAlone: true,
      error: /xwk01/,
    },
    {
      verdict: "a refusal that a setting overrides",
      edit: () => {
        setAddons({ seaweedfs: false });
        set({ allowDataLoss: ["seaweedfs"] });
      },
      passes: Object.keys(commands),
    },
  ];

  for (const { verdict, edit, faults, error, isAlone = false, passes = [] } of rows) {
    for (const [command, run] of Object.entries(commands)) {
      const isPassed = passes.includes(command);
      it(`${command} ${isPassed ? "deploys despite" : "changes nothing after"} ${verdict}`, async () => {
        if (!isAlone) addHarmlessWork();
        edit(command.endsWith("--push"));
        const before = observe();
        const failure = await expecting(/volumes are unknown: .*: no answer/, () => run(faults));
        const after = observe();
        if (isPassed) {
          assert.equal(failure, undefined);
          assert.equal(after.vms.length, before.vms.length + 1);
          assert.notDeepEqual(after.objects, before.objects);
          assert.equal(after.git !== before.git, command.endsWith("--push"));
        } else {
          assert.deepEqual(after, before);
          assert.match(failure ?? "it has succeeded", error);
        }
      });
    }
  }

  // The lab only has a stand-in for this chart, which Helm cannot render.
  it("orrery up --push protects the claims of an unchecked chart before Argo CD gets the commit", async () => {
    const key = "PersistentVolumeClaim./minio/minio";
    const before = observe();
    assert.ok(before.objects[key]);
    setMinio({ mode: "distributed" });
    assert.equal(await commands["orrery up --push"](), undefined);
    assert.notEqual(observe().git, before.git);
    assert.deepEqual(observe().objects[key], before.objects[key]);
  });
});

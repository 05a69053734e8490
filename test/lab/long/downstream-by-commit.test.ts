import assert from "node:assert/strict";
import { cpSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { renderStack } from "../../../fleet/render/render-stack.ts";
import { parseClusterKey } from "../../../lab/kubernetes/cluster-keys.ts";
import { TestRepository } from "../support/repository.ts";
import { TestSite } from "../support/site.ts";

describe("downstream clusters that Git takes over", () => {
  const site = new TestSite(["shared", "sol"]);
  const to = join(site.folder, "checkout");
  let git: TestRepository;
  after(() => site.remove());

  /** Returns the numbers of VMs on Proxmox VE and on Harvester. */
  function machines(): number[] {
    const { proxmox, harvester = {} } = site.world().parts;
    const clones = Object.values(proxmox?.vms ?? {}).filter(({ config }) => /^media-/.test(String(config.name)));
    return [clones.length, Object.keys(harvester).length];
  }

  function objects(downstream?: string): string[] {
    const clusters = Object.entries(site.world().parts.kubernetes?.clusters ?? {});
    return Object.keys(clusters.find(([key]) => parseClusterKey(key).downstream === downstream)?.[1].objects ?? {});
  }

  /** Changes the clusters in the stack file, renders and pushes them. Pulumi does not run. */
  async function commit(clusters: object, allowDataLoss: string[] = []): Promise<void> {
    site.edit("sol", (config) => {
      Object.assign(config.downstream as object, { clusters });
      config.allowDataLoss = allowDataLoss;
    });
    renderStack({ verb: "render", stack: "sol", to, json: false }, site.folder);
    git.pushFolder(to);
    // Argo CD polls every two minutes, and any request runs it up to the current time.
    for (const seconds of [130, 1200]) {
      await site.pass(seconds);
      await site.succeed("status sol");
    }
  }

  async function assertUpChangesNothing(): Promise<void> {
    const { sol } = await site.succeed("up sol --only");
    assert.deepEqual(
      sol?.changes.map(({ operation, urn }) => `${operation} ${urn.split("::").at(-1)}`),
      [],
    );
  }

  let release = "stable";
  const both = (workers: unknown) => ({
    media: { id: 1, workers, release },
    games: { id: 3, infrastructure: "harvester", workers },
  });

  before(async () => {
    site.edit("shared", (config) => {
      config.releases.next = { ...config.releases.stable, kubernetes: "1.36.8" };
      const hostKey = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIHk";
      config.routers = {
        vyos01: { host: "10.0.0.1", hostKey, interface: "eth1", dhcp: { nameServers: ["10.0.0.1"] } },
      };
    });
    site.edit("sol", (config) => {
      Object.assign(config, { controlPlanes: { count: 1 }, workers: { wk: { count: 1 } }, overrides: {} });
      config.addons = {
        argocd: { settings: { repository: { url: TestRepository.url } } },
        "cert-manager": true,
        "cluster-api-operator": { settings: { infrastructure: ["proxmox", "harvester"] } },
        "external-secrets": true,
        sveltos: true,
      };
      config.downstream = {
        delivery: "git",
        takesOver: true,
        proxmox: { url: "https://pve01.example.net:8006" },
        harvester: {
          server: "https://harvester.example.net:6443",
          network: "default/vlan40",
          images: { stable: "default/talos" },
          sshKeyPair: "default/unused",
        },
        network: { router: "vyos01" },
        clusters: {},
      };
    });
    git = new TestRepository(join(site.folder, ".orrery/lab/repositories"));
    await site.succeed("up sol");
    // The lab has its own records of images, which users commit.
    cpSync(join(site.folder, ".orrery/lab/work/vendor/images"), join(site.folder, "vendor/images"), {
      recursive: true,
    });
    mkdirSync(to);
  });

  it("are created by a commit, on Proxmox VE and on Harvester", async () => {
    await commit(both(1));
    assert.deepEqual(machines(), [2, 2]);
    for (const name of ["media", "games"]) assert.ok(objects(name).includes("DaemonSet.apps/kube-system/cilium"), name);
    await assertUpChangesNothing();
  });

  const names = (): string[] =>
    objects()
      .flatMap((key) => /^Machine\.cluster\.x-k8s\.io\/media\/(.*)/.exec(key)?.[1] ?? [])
      .sort();
  const status = async (): Promise<string> => String((await site.succeed("status sol")).sol?.warnings);
  const up = async () =>
    (await site.run("up sol --only", undefined, { skipUpToDate: true, previewFirst: false })).stacks[0];

  it("keep their control plane if a commit has a wrong flag of the API server", async () => {
    const planes = () => names().filter((name) => name.includes("control-plane"));
    const old = planes();
    const patches = [{ cluster: { apiServer: { extraArgs: { "event-tll": "2h" } } } }];
    await commit({ ...both(1), media: { ...both(1).media, patches } });
    assert.match(JSON.stringify((await up())?.failure), /does not work: the API server on .*it was removed/);
    assert.match(await status(), /cluster media waits for `up` \(change of their settings\)/);
    await commit(both(1));
    assert.deepEqual(planes(), old);
    assert.doesNotMatch(await status(), /control planes/);
  });

  it("are upgraded by the first `up` after the commit, although no stack file has changed since the last one", async () => {
    const old = names();
    release = "next";
    site.edit("sol", (config) => Object.assign(config.downstream as object, { clusters: both(1) }));
    assert.equal((await up())?.failure, undefined);
    await commit(both(1));
    assert.deepEqual(names(), old, "the workers wait too");
    const inMedia = (change: (objects: Record<string, object>) => void): void =>
      site.changeWorld(({ parts }) => {
        for (const [key, { objects }] of Object.entries(parts.kubernetes?.clusters ?? {}))
          if (key.endsWith("media")) change(objects);
      });
    inMedia((objects) => {
      const spec = { hostPath: { path: "/var/library" }, persistentVolumeReclaimPolicy: "Retain" };
      objects["PersistentVolume.//library"] = {
        apiVersion: "v1",
        kind: "PersistentVolume",
        metadata: { name: "library" },
        spec,
      };
    });
    const { stacks } = await site.run("preview sol --only", undefined, { skipUpToDate: true });
    assert.match(String(stacks[0]?.warnings), /the last step of `up` will fail: .*library/);
    assert.match(JSON.stringify((await up())?.failure), /will not delete machines of the cluster media.*library/);
    inMedia((objects) => delete objects["PersistentVolume.//library"]);
    assert.match(
      String(stacks[0]?.warnings),
      /media replaces machines, one at a time: media-control-plane-\w+ \(Kubernetes v1.35.12 -> v1.36.8\)/,
    );
    const mark = site.mark();
    assert.equal((await up())?.failure, undefined);
    await site.pass(1200);
    assert.deepEqual(
      names().filter((name) => old.includes(name)),
      [],
    );
    assert.deepEqual([machines(), site.recordsSince(mark, "machine.scale-down")], [[2, 2], []]);
    assert.equal((await up())?.upToDate, true);
  });

  it("are scaled by a commit", async () => {
    await commit(both({ min: 2, max: 3 }));
    assert.deepEqual(machines(), [3, 3]);
  });

  it("are deleted by a commit that allows it, with their namespaces", async () => {
    await assert.rejects(commit({}), /Argo CD would delete all machines and their data/);
    await commit({}, ["downstream/media", "downstream/games"]);
    assert.deepEqual(machines(), [0, 0]);
    assert.deepEqual(
      objects().filter((key) => /media|games/.test(key)),
      [],
    );
    await assertUpChangesNothing();
  });
});

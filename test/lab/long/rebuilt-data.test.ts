/** `up` in a cluster that was rebuilt without a snapshot of etcd. */
import assert from "node:assert/strict";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { mock } from "node:test";
import { parse, stringify } from "yaml";
import { Tracker } from "../../../src/cli/progress/tracker.ts";
import { renderStack } from "../../../src/features/gitops/cli/render/render-stack.ts";
import type { ClusterApi } from "../../../src/lab/kubernetes/api.ts";
import { dataOf } from "../../../src/lab/kubernetes/databases.ts";
import { openbaoData } from "../../../src/lab/vault/snapshots.ts";
import { stackEncrypter } from "../../../src/lab/vault/transit.ts";
import { Cluster } from "../../../src/program/public.ts";
import { ownBackupSettings } from "../../support/backup-settings.ts";
import { byHand } from "../support/by-hand.ts";
import { runCommand } from "../support/command-line.ts";
import { ProgramSite } from "../support/program-site.ts";
import { TestRepository } from "../support/repository.ts";
import { silent, TestSite } from "../support/site.ts";

const { url } = TestRepository;
const databases = "clusters.postgresql.cnpg.io";
const backup = { volumes: ["notes/files", "shop/files"], databases: ["shop/orders"] };

const claimIn = (namespace: string) => ({
  apiVersion: "v1",
  kind: "PersistentVolumeClaim",
  metadata: { name: "files", namespace },
  spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } },
});

/** An application that only Git has. */
const shop = [
  { apiVersion: "v1", kind: "Namespace", metadata: { name: "shop" } },
  claimIn("shop"),
  {
    apiVersion: "postgresql.cnpg.io/v1",
    kind: "Cluster",
    metadata: {
      name: "orders",
      namespace: "shop",
      annotations: { "argocd.argoproj.io/sync-options": "SkipDryRunOnMissingResource=true" },
    },
    spec: { instances: 1, storage: { size: "1Gi" } },
  },
];

class DataSite extends TestSite {
  /** @param deliveries by add-on */
  configure(delivery: string, engines: object, deliveries: Record<string, string> = {}): void {
    const addons = Object.entries({
      openebs: { settings: { defaultClass: true } },
      "cert-manager": {},
      "cloudnative-pg": {},
      openbao: { settings: { replicas: 1, selfSetUp: {} } },
      powerdns: {},
      notes: { manifests: [claimIn("notes")] },
    }).map(([name, entry]) => [name, { ...entry, delivery: deliveries[name] }]);
    this.edit("shared", (config) => Object.assign(config, { backup: ownBackupSettings }));
    this.edit("luna", (config) => {
      Object.assign(config, { domain: "luna.example.net", controlPlanes: { count: 1 }, workers: {}, delivery, backup });
      config.addons = { ...Object.fromEntries(addons), ...engines };
    });
    const to = join(this.folder, "rendered");
    if (delivery !== "direct") renderStack({ verb: "render", stack: "luna", to, json: false }, this.folder);
    const folder = join(to, "clusters/luna/apps");
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, "shop.yaml"), shop.map((object) => stringify(object)).join("---\n"));
    new TestRepository(join(this.folder, ".orrery/lab/repositories")).pushFolder(to);
  }

  /** Gives Argo CD and Flux time to apply Git, and then uses the cluster. */
  async look<T>(work: (api: ClusterApi) => T): Promise<T> {
    let result: T | undefined;
    await byHand(this, "luna", async ({ api, settle }) => {
      for (let round = 0; round < 6; round += 1) await settle();
      result = work(api);
      api.world.touch();
    });
    return result as T;
  }

  /** Deploys the cluster, writes data, and waits for the scheduled backups. Returns the data. */
  async fill(): Promise<Contents> {
    await this.succeed("up shared");
    setSecret(this, "first secret");
    await this.succeed("up luna");
    await this.look(() => {});
    await this.succeed("up luna --only", silent, true);
    const data = await this.look((api) => {
      for (const each of api.all(databases)) dataOf(api, each).rows.push(`row of ${each.metadata.name}`);
      for (const name of ["notes", "shop"])
        api.world.part("volumeFiles", () => ({}))[volumeIn(api, name)] = { file: name };
      return contentsOf(api);
    });
    assert.deepEqual([data.rows.length, typeof data.openbao, typeof data.authority], [2, "string", "string"]);
    await this.pass(86_400);
    await this.look(() => {});
    return data;
  }

  async rebuild(): Promise<void> {
    this.changeWorld(({ parts }) => {
      Object.assign(parts.talos ?? {}, { machines: {} });
      Object.assign(parts.kubernetes ?? {}, { clusters: {} });
      Object.assign(parts.proxmox ?? {}, { vms: {} });
      Object.assign(parts, { databases: {}, volumeFiles: {} });
    });
    await this.run("up luna --only --refresh", silent, { previewFirst: false });
    await runCommand(this, 0, "restore", "luna", "--from", "none");
  }

  /** Runs `up` while the bucket refuses an operation on the data, and returns its failure. */
  async failWithout(operation: string, subject?: string): Promise<string> {
    const faults = [{ provider: "s3", operation, subject, kind: "error" as const }];
    const { stacks } = await this.run("up luna --only --refresh", silent, { faults });
    return JSON.stringify(stacks[0]?.failure);
  }
}

/** The lab keeps its secrets in a copy of the stack file. */
function setSecret({ folder }: TestSite, value: string): void {
  const root = join(folder, ".orrery/lab");
  const path = join(root, "work/Pulumi.shared.yaml");
  const file = parse(readFileSync(path, "utf8"));
  file.config["orrery:backupSecretKey"] = { secure: stackEncrypter(root, file.encryptedkey)(value) };
  writeFileSync(path, stringify(file));
}

interface Contents {
  files: unknown[];
  rows: string[];
  openbao?: string;
  authority?: string;
}

function volumeIn(api: ClusterApi, namespace: string): string {
  return api.get("v1", "PersistentVolumeClaim", "files", namespace)?.spec.volumeName;
}

function contentsOf(api: ClusterApi): Contents {
  return {
    files: ["notes", "shop"].map((name) => api.world.state.parts.volumeFiles?.[volumeIn(api, name)]),
    rows: api
      .all(databases)
      .flatMap((each) => dataOf(api, each).rows)
      .sort(),
    openbao: openbaoData(api),
    authority: api.get("v1", "Secret", "cluster-ca", "cert-manager")?.data["tls.key"],
  };
}

function namesOf(api: ClusterApi, ...types: string[]): string[] {
  return types.flatMap((type) => api.all(type).map(({ metadata }) => metadata.name));
}

/** Pulumi must wait for the restores, and the holds must stop what Git applies. */
function assertNothingStarted(api: ClusterApi): void {
  assert.deepEqual(namesOf(api, databases), []);
  const spec = { volumes: [{ name: "files", persistentVolumeClaim: { claimName: "files" } }] };
  const pod = { apiVersion: "v1", kind: "Pod", metadata: { name: "web", namespace: "notes" }, spec };
  assert.throws(() => api.create(pod), /has not finished restoring volume notes\/files/);
}

describe("the data of a rebuilt cluster whose add-ons have all deliveries", () => {
  const site = new DataSite();
  const schedules = ["replicationsources.volsync.backube", "scheduledbackups.postgresql.cnpg.io", "cronjobs"];
  let data: Contents;
  after(() => site.remove());

  before(async () => {
    const engines = { argocd: { settings: { repository: { url } } }, flux: true, sveltos: true };
    site.configure("direct", engines, { "cloudnative-pg": "argocd", powerdns: "flux", openbao: "sveltos" });
    data = await site.fill();
    await site.rebuild();
  });

  it("does not start empty while the bucket does not answer", async () => {
    assert.match(await site.failWithout("list"), /cannot check for lost data: database powerdns.*backup.startEmpty/);
    assert.doesNotMatch(await site.look((api) => namesOf(api, "deployments", "statefulsets").join()), /argocd|openbao/);
  });

  it("keeps its applications waiting until it is restored", async () => {
    assert.match(await site.failWithout("get", ".json.age"), /cannot restore lost data/);
    await site.look((api) => {
      assertNothingStarted(api);
      assert.doesNotMatch(namesOf(api, "deployments", "statefulsets").join(), /powerdns|openbao/);
    });
  });

  it("returns with the next up, except what startEmpty names", async () => {
    site.edit("luna", (config) => Object.assign(config, { backup: { ...backup, startEmpty: ["notes/files"] } }));
    const taken = mock.method(Tracker.prototype, "take");
    await site.succeed("up luna --only").finally(() => taken.mock.restore());
    const events = taken.mock.calls.map(({ arguments: [event] }) => event);
    const shown = events.findIndex((each) => each.diagnosticEvent?.message.includes("restoring database shop/orders"));
    const ended = events.findLastIndex((each) => each.resOutputsEvent?.metadata.urn.endsWith("database-shop.orders"));
    assert.ok(shown >= 0 && shown < ended, "the progress of a restore must appear before its end");
    await site.look((api) => {
      assert.deepEqual(contentsOf(api), { ...data, files: [{}, data.files[1]] });
      assert.deepEqual(
        namesOf(api, "validatingadmissionpolicybindings").filter((name) => name.startsWith("orrery")),
        [],
      );
      assert.equal(namesOf(api, ...schedules).length, 6);
    });
    const { luna } = await site.succeed("preview luna --only");
    assert.deepEqual([luna?.result, luna?.changes], ["unchanged", []]);
  });

  it("gets a new secret of the bucket from the stack shared", async () => {
    const keysIn = (api: ClusterApi): Set<string> =>
      new Set(api.all("secrets").flatMap((secret) => secret.data?.AWS_SECRET_ACCESS_KEY ?? []));
    const first = await site.look(keysIn);
    setSecret(site, "second secret");
    assert.doesNotMatch(JSON.stringify(await site.succeed("up luna", silent, true)), /second secret/);
    const second = await site.look(keysIn);
    assert.equal(second.size, 1);
    assert.notDeepEqual(second, first);
  });

  it("stays when the cluster opts out, which ends its backups", async () => {
    site.edit("luna", (config) => Object.assign(config, { backup: false }));
    await site.succeed("up luna --only");
    await site.look((api) => assert.deepEqual([namesOf(api, ...schedules), contentsOf(api).rows], [[], data.rows]));
  });
});

for (const engine of ["argocd", "flux"]) {
  describe(`the data of a rebuilt cluster whose add-ons ${engine} takes from Git`, () => {
    const site = new DataSite();
    after(() => site.remove());

    it("returns, and does not keep the cluster from being destroyed", async () => {
      site.configure(engine, {
        argocd: { settings: { repository: { url } } },
        [engine]: { settings: { repository: { url, takesOver: true } } },
      });
      const data = await site.fill();
      await site.rebuild();
      await site.succeed("up luna --only --refresh");
      assert.deepEqual(await site.look(contentsOf), data);
      await site.succeed("destroy luna --yes");
    });
  });
}

describe("the data of a Cluster in a user's own program", () => {
  const site = new ProgramSite();
  after(() => site.remove());

  it("gets backups with the site's secret, and a destroy runs no step", async () => {
    const addons = { openebs: { settings: { defaultClass: true } }, notes: { manifests: [claimIn("notes")] } };
    const nodes = { network: { mode: "vlan" as const }, controlPlanes: { count: 1 }, workers: {} };
    const args = { id: 102, release: "stable", ...nodes, addons, backup: { volumes: ["notes/files"] } };
    const program = () => new Cluster("luna", args, { folder: site.work });
    site.edit("shared", (config) => Object.assign(config, { backup: ownBackupSettings }));
    await site.succeed("up shared");
    assert.match(await site.pulumi("up", program), /Pulumi.shared.yaml:\d+:1: orrery:backupSecretKey: is missing/);
    setSecret(site, "secret");
    await site.succeed("up shared");
    assert.equal(await site.pulumi("up", program), "");
    await byHand(site, "luna", ({ api }) => assert.equal(api.all("replicationsources.volsync.backube").length, 1));
    assert.equal(await site.pulumi("destroy", program, { faults: [{ provider: "s3", kind: "error" }] }), "");
  });
});

/**
 * Loses the laptop, and then everything except the Git repository, the bucket and the key. The add-ons run as pods from their
 * charts, on one node, with kube-proxy instead of Cilium. Orrery is a package of the site: `ORRERY_TEST_TARBALL`, or a copy of
 * this repository. The application is a HelmRelease of Flux that retries, the bucket has a private CA, Git has a change that
 * was never deployed, and the cluster comes back with new keys.
 *
 * Charts in `ORRERY_TEST_SOURCES` need `helm`.
 * With `ORRERY_TALOS_SITE`, `--grep` repeats single tests.
 * @needs kubernetes-provider ip openssl
 * @driver docker
 * @nightly
 */
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { readFileSync, renameSync, writeFileSync } from "node:fs";
import { delimiter, dirname, join } from "node:path";
import { testTool } from "../../../tools/test-tools.ts";
import { type OutsideBucket, startBucketOf } from "./support/bucket.ts";
import { serveChart } from "./support/flux-release.ts";
import { Laptop } from "./support/laptop.ts";
import { vendorLocalCharts } from "./support/local-charts.ts";
import { nightlyCluster } from "./support/nightly-sites.ts";
import { runScheduledJobs } from "./support/scheduled-jobs.ts";
import { Shop, type ShopData, shopChart } from "./support/shop.ts";
import { removeAfterSuite } from "./support/suite.ts";
import { within } from "./support/wait.ts";

const cluster = await nightlyCluster("worst-day");
const [laptop, shop, node] = [new Laptop(cluster), new Shop(cluster), "lunacp01"];
const credentials = ["talosconfig", "kubeconfig"];
const jobs = ["openbao CronJob", "shop ReplicationSource", "shop ScheduledBackup", "talos-backup CronJob"];

/** Files outside the laptop, which a later run with the same nodes also finds. */
const pathOf = (name: string) => join(cluster.site.folder, name);
const read = (name: string) => readFileSync(pathOf(name), "utf8");

function recover(...words: string[]): Promise<string> {
  return laptop.orrery(["recover", ...words, `--key ${pathOf("key.txt")} --yes`].join(" "), {
    ORRERY_BACKUP_SECRET_KEY: read("secret.txt"),
  });
}

async function saveCredentials(): Promise<void> {
  for (const name of credentials) {
    const text = await laptop.orrery(`exec pulumi stack output ${name} --show-secrets --stack luna`);
    writeFileSync(pathOf(name), text, { mode: 0o600 });
  }
}

async function plannedChanges(): Promise<string[]> {
  const { stacks } = JSON.parse(await laptop.orrery("preview luna --only --refresh --json"));
  for (const warning of stacks.at(-1).warnings) console.error(`warning: ${warning}`);
  return stacks
    .at(-1)
    .changes.map(({ operation, urn }: Record<"operation" | "urn", string>) => `${operation} ${urn.split("::").at(-1)}`);
}

/** Writes new data, and returns all data after the scheduled jobs have run. */
async function workForADay(): Promise<ShopData> {
  const name = randomUUID();
  await shop.write(name);
  const data = await shop.read();
  for (const text of Object.values(data)) assert.ok(text.includes(name), text);
  assert.deepEqual(await runScheduledJobs(cluster), jobs);
  return data;
}

describe("the worst day on real Talos", () => {
  let bucket: OutsideBucket;
  let stopCharts: () => void;

  before(async () => {
    bucket = await startBucketOf(cluster.site);
    stopCharts = await serveChart("shop", shopChart);
    await cluster.open();
  });
  after(async () => {
    stopCharts();
    await bucket.stop();
  });
  removeAfterSuite(cluster);

  it("creates a site with one setting for backups", async () => {
    await vendorLocalCharts(cluster);
    await laptop.createSite();
    await laptop.orrery(`exec pulumi config set --secret orrery:backupSecretKey ${read("secret.txt")} --stack shared`);
    await laptop.orrery("secrets");
  });

  it("deploys the cluster and the application", async () => {
    await laptop.orrery("up --yes");
    await saveCredentials();
    // `up` does not wait for Flux, and only backs up a volume that exists.
    await shop.awaitRelease();
    await laptop.orrery("up --yes");
    await laptop.push();
    assert.deepEqual(await plannedChanges(), []);
  });

  it("backs up files, rows and a secret with the scheduled jobs", async () => {
    writeFileSync(pathOf("data.json"), JSON.stringify(await workForADay()));
  });

  it("shows the backups in the status", async () => {
    const { stacks, recoveryFile } = JSON.parse(await laptop.orrery("status luna --json"));
    assert.equal(recoveryFile.state, "current");
    assert.deepEqual(
      stacks[0].summary.data.items.map(({ name, backup }: Record<string, string>) => `${name} ${backup}`),
      ["data-openbao-0 found", "openbao found", "files found", "orders found", "orders-1 found"],
    );
  });

  it("passes the drill, which leaves nothing behind", async () => {
    const objects = () => cluster.kubectl("get", "pvc,clusters,replicationdestinations", "-A", "--output=name");
    const before = await objects();
    const PATH = [dirname(testTool("etcd")), process.env.PATH].join(delimiter);
    const output = await laptop.orrery(`drill luna --key ${pathOf("key.txt")}`, { PATH });
    for (const item of ["shop/files", "shop/orders", "openbao/openbao"]) assert.ok(output.includes(item), item);
    await within(120, async () => assert.equal(await objects(), before));
    assert.deepEqual(await shop.read(), JSON.parse(read("data.json")));
  });

  it("brings back the state after a lost laptop, and changes no node", async () => {
    const pods = ["get", "pods", "--namespace=shop", "--selector=!job-name", "--output=jsonpath={..metadata.uid}"];
    const observe = () => Promise.all([cluster.bootOf(node), cluster.configurationOf(node), cluster.kubectl(...pods)]);
    const before = await observe();
    laptop.lose();
    await laptop.cloneSite();
    await recover();
    await saveCredentials();
    assert.deepEqual(await observe(), before);
    assert.deepEqual(await plannedChanges(), []);
  });

  it("pushes a change of an add-on without deploying it", async () => {
    laptop.edit("luna", (text) => text.replace("greeting: deployed", "greeting: undeployed"));
    // Like a release from Git, it no longer waits for the add-on with the data, so Flux installs it during the restores.
    laptop.edit("luna", (text) => text.replace(/^ +- shop\n/m, ""));
    await laptop.push();
    assert.equal(await shop.greeting(), "deployed");
  });

  it("clones the site after the loss of the hosts, the node, its disks, the site and the home folder", async () => {
    writeFileSync(pathOf("password.txt"), await shop.password());
    await cluster.loseHosts();
    for (const name of credentials) renameSync(pathOf(name), pathOf(`old-${name}`));
    laptop.lose();
    writeFileSync(pathOf("keys.json"), JSON.stringify(await bucket.keys()));
    await laptop.cloneSite();
  });

  it("recovers the files, the rows and the secret before the application starts", async () => {
    await recover("luna", "--new-keys");
    await saveCredentials();
    await shop.awaitRelease();
    const data: ShopData = JSON.parse(read("data.json"));
    assert.deepEqual(await shop.read(), data);
    assert.deepEqual(await shop.foundAtStart(), { files: data.files, rows: data.rows });
    assert.deepEqual(await plannedChanges(), []);
  });

  it("has restored them although Flux has uninstalled the application in between", async () => {
    const { items } = await cluster.get("events --namespace=releases --field-selector=reason=UninstallSucceeded");
    assert.ok(items.length > 0);
  });

  it("has the password that the chart had generated", async () => {
    assert.equal(await shop.password(), read("password.txt"));
  });

  it("has deployed the change in Git", async () => {
    assert.equal(await shop.greeting(), "undeployed");
  });

  it("has new certificate authorities for Talos and Kubernetes", () => {
    const authorityIn = (name: string) => /(?:ca|certificate-authority-data): (\S+)/.exec(read(name))?.[1];
    for (const name of credentials) assert.notEqual(authorityIn(name), authorityIn(`old-${name}`), name);
  });

  it("keeps the old backups after the next scheduled jobs", async () => {
    await workForADay();
    const [old, current] = [new Set(JSON.parse(read("keys.json"))), new Set(await bucket.keys())];
    assert.deepEqual(
      [...old].filter((key) => !current.has(String(key))),
      [],
    );
  });

  it("takes the volume, the database and OpenBAO back to an earlier time", async () => {
    const data = await workForADay();
    const time = new Date().toISOString();
    await shop.write(randomUUID());
    await laptop.orrery("backup luna");
    const damaged = await shop.read();
    const restore = (item: string) => laptop.orrery(`restore luna ${item} --at ${time} --yes`);
    await restore("--volume shop/files");
    assert.deepEqual(await shop.read(), { ...damaged, files: data.files });
    await restore("--database shop/orders");
    assert.deepEqual(await shop.read(), { ...data, secret: damaged.secret });
    await restore("--openbao");
    assert.deepEqual(await shop.read(), data);
  });

  it("continues to back up what has been restored", async () => {
    writeFileSync(pathOf("data.json"), JSON.stringify(await workForADay()));
    // The database is a new object, whose UID this step records.
    assert.deepEqual(await plannedChanges(), ["update luna-backups-schedule"]);
  });
});

/** The update from version 1.2. */
import assert from "node:assert/strict";
import { join } from "node:path";
import type { StackOutcome } from "../../../src/cli/summary/outcome.ts";
import { backUp, restore } from "../../../src/features/backups/cli/commands.ts";
import { restoreData } from "../../../src/features/backups/cli/restore-data.ts";
import { dataOf } from "../../../src/lab/kubernetes/databases.ts";
import { volumeFiles } from "../../../src/lab/kubernetes/volsync.ts";
import { parseCertificate } from "../../../src/operations/certificates/certificates.ts";
import { issueCertificate, validFor } from "../../../src/operations/certificates/client-certificate.ts";
import { authorityNamed } from "../../support/authority.ts";
import { driftOf } from "../days/conditions.ts";
import { byHand } from "../support/by-hand.ts";
import { stopVms, withLab } from "../support/outside-pulumi.ts";
import { withPlainStack } from "../support/plain-stack.ts";
import { neverStopped, silent } from "../support/site.ts";
import { databaseOf, readData, storedData, volumeOf } from "../support/stored-data.ts";
import { storedSite } from "../support/stored-site.ts";
import { unreviewed } from "../support/stored-suites/unchanged.ts";

const ofDownstream = (changes: (cluster: string) => string[]) => ["dev", "media"].flatMap(changes);
const account = ["serviceaccount", "role", "rolebinding"];

/** Changes of the first `up` other than those in `reviewedChanges`, by their reason. The changelog must have any step that they need. */
const expected = Object.values({
  "pods wait for OpenBAO's injector": ["update sol-openbao: values"],
  "Sveltos gets a token that does not expire": ["update sol-sveltos: values"],
  "databases use the Barman Cloud plugin": [
    "create sol-cloudnative-pg-barman",
    "update sol-backups-schedule: environment",
  ],
  "cluster-ca has backups": [
    "create sol-backups-restore-secret-cert-manager.cluster-ca",
    "update sol-backups-hold: environment",
  ],
  "the platform has its own Application": [
    "create sol-argocd-application-orrery-platform",
    "update sol-argocd-application-apps: spec",
  ],
  "new certificates of Hubble last ten years": [
    "update sol-cilium: values",
    "update sol-clusterprofile-downstream-cilium: spec",
    "update sol-configmap-downstream-cilium-values: data",
  ],
  "stale locks of Restic are deleted": ["update sol-talos-backup-cronjob-talos-backup: spec"],
  "alerts for the plugin, Ceph and downstream backups": ["update sol-kube-prometheus-stack: values"],
  "etcd and the keys of downstream clusters have backups": ofDownstream((name) => [
    ...[...account, "cronjob"].map((kind) => `create sol-${kind}-etcd-${name}`),
    `create sol-${name}-keys`,
  ]),
  "a downstream machine with the only copy of a volume stays": ofDownstream((name) =>
    [...account, "deployment"].map((kind) => `create sol-${kind}-${name}-machines`),
  ),
  "downstream drains obey disruption budgets": ofDownstream((name) => [
    `update sol-machinedeployment-${name}-workers: spec`,
  ]),
  "downstream control planes pass the health gate": ["create sol-machines-start", "create sol-machines-finish"],
})
  .flat()
  .sort();

const hubbleRenewal = /`up` renews the certificates in cilium-ca, hubble-server-certs, which/;
const keptForm = /Talos v1.14.1 only start with cluster-api-bootstrap-talos up to 0.6.12/;

/** The stored site has no receiver for its alerts, no boot timeout, older add-ons, and asks for the wrong form of Talos. */
function unexpected(warnings: string[] = []): string[] {
  const known = [
    /alerts have no receiver/,
    /^(add-on|image) .*: version .*; to fix it, set /,
    keptForm,
    hubbleRenewal,
    /bootTimeoutSeconds/,
  ];
  return warnings.filter((text) => !known.some((pattern) => pattern.test(text)));
}

/** Omits the reviewed changes, unless they are also expected. */
function changesOf(stacks: Record<string, StackOutcome>): string[] {
  const others = Object.values(stacks).flatMap(unreviewed);
  return Object.values(stacks)
    .flatMap(({ changes }) => changes)
    .map(({ operation, urn, properties }) => {
      const change = `${operation} ${urn.split("::").at(-1)}`;
      return properties.length > 0 ? `${change}: ${properties.join(", ")}` : change;
    })
    .filter((change) => expected.includes(change) || others.includes(change))
    .sort();
}

/** Returns the paths of the values that have changed or are missing. Entries of lists are matched by their names. */
function changedPaths(before: unknown, after: unknown, path: string[] = []): string[] {
  if (!(before instanceof Object && after instanceof Object)) return before === after ? [] : [path.join(".")];
  const entriesOf = (value: object) =>
    Object.entries(value).map(([key, each]): [string, unknown] => [(Array.isArray(value) && each?.name) || key, each]);
  const now = new Map(entriesOf(after));
  return entriesOf(before).flatMap(([key, each]) => changedPaths(each, now.get(key), [...path, key]));
}

describe("the site of 7c8a3405, with Prometheus, backups and downstream clusters", function () {
  this.timeout(600_000);
  const { site, records, interrupted, duringOutage } = storedSite("7c8a3405");
  const terminal = { options: { display: () => silent, stop: neverStopped }, log() {} };
  const request = { lab: true, json: false, yes: true, folder: site.folder };
  const items = [{ volume: "shop/files" }, { database: "powerdns/powerdns-database" }];

  const outputsOf = (name: string) =>
    withPlainStack(site.folder, name, { mustExist: true }, (stack) => stack.outputs());
  const objectsOf = (wanted: string) =>
    Object.values(site.world().parts.kubernetes?.clusters ?? {})
      .flatMap(({ objects }) => Object.values(objects))
      .filter(({ kind }) => kind === wanted);
  const machines = () => new Set(objectsOf("Machine").map(({ metadata }) => `${metadata.name} ${metadata.uid}`));
  const observe = async () => ({
    shared: await outputsOf("shared"),
    sol: await outputsOf("sol"),
    data: await readData(site),
    secrets: Object.fromEntries(
      objectsOf("Secret")
        // An upgrade marks the previous record of a Helm release as superseded.
        .filter(({ metadata }) => metadata.labels?.owner !== "helm")
        .map(({ metadata, data }) => [`${metadata.namespace}/${metadata.name} ${metadata.uid}`, data]),
    ),
  });
  const hubbleYears = () =>
    objectsOf("Secret")
      .filter(({ metadata }) => ["cilium-ca", "hubble-server-certs"].includes(metadata.name))
      .map(({ data }) => Number(parseCertificate(data["tls.crt"] ?? data["ca.crt"])?.validToDate))
      .map((endMs) => Math.round((endMs - Date.now()) / (365 * 86_400_000)));
  let first: Awaited<ReturnType<typeof observe>>;
  let firstMachines: Set<string>;

  before(async () => {
    firstMachines = machines();
    first = await observe();
    assert.equal(firstMachines.size, 5);
    assert.ok(objectsOf("SveltosCluster")[0]?.spec.tokenRequestRenewalOption);
    assert.match(String(first.sol.kubeconfig), /client-key-data/);
    assert.ok(Object.entries(first.secrets).some(([id, data]) => id.startsWith("media/media-ca ") && data));
    // The lab's chart of Cilium generates no certificates, and the lab only keeps the data of Secrets with this type.
    const type = "cluster.x-k8s.io/secret";
    const ca = authorityNamed("Cilium CA", 30);
    const { crt } = issueCertificate(ca, { user: "server", group: "hubble", ...validFor(30) });
    const secrets = { "cilium-ca": { "ca.crt": ca.crt, "ca.key": ca.key }, "hubble-server-certs": { "tls.crt": crt } };
    await byHand(site, "sol", async ({ api }) => {
      for (const [name, data] of Object.entries(secrets))
        api.create({ apiVersion: "v1", kind: "Secret", metadata: { name, namespace: "kube-system" }, type, data });
    });
  });

  it("has a preview with only the listed changes, which announces the restart of the database", async () => {
    const stacks = await site.succeed("preview sol");
    assert.deepEqual(changesOf(stacks), expected);
    for (const { warnings, effects = [], verdicts = [] } of Object.values(stacks))
      assert.deepEqual([...unexpected(warnings), ...effects, ...verdicts], []);
    assert.match(String(stacks.sol?.changes.map(({ effect }) => effect)), /powerdns-database; its pods restart once/);
    assert.match(String(stacks.sol?.warnings), /image openbao: version 2.6.2 lacks security fixes/);
    assert.match(String(stacks.sol?.warnings), keptForm);
    assert.match(String(stacks.sol?.warnings), hubbleRenewal);
    assert.deepEqual(hubbleYears(), [0, 0]);
  });

  // `drift` reads no certificates while a decision is open, and the preview has accepted those of this site.
  it("warns that Hubble's certificate expires", async () => {
    assert.match(String((await site.succeed("status sol")).sol?.warnings), /Hubble's certificate expires on/);
    const { certificates, drift } = await driftOf(site, "sol");
    assert.match(String(certificates), /Hubble's certificate expires on/);
    assert.doesNotMatch(String(drift), /Hubble's certificate/);
  });

  it("gets these changes despite an outage, and keeps all nodes and machines", async () => {
    const early = await duringOutage(() => site.succeed("up sol"));
    const postponed = "update sol-machinedeployment-dev-workers: spec";
    assert.deepEqual(
      changesOf(early),
      expected.filter((change) => change !== postponed),
    );
    assert.match(String(early.sol?.warnings), /cluster dev are off.*solwk03/s);
    const stacks = await site.succeed("up sol");
    await site.pass(1800);
    assert.deepEqual(
      changesOf(stacks).filter((change) => !change.startsWith("update sol-machines-")),
      [postponed],
    );
    assert.deepEqual([interrupted(), records("kubernetes.delete"), unexpected(stacks.sol?.warnings)], [[], [], []]);
    assert.deepEqual(machines(), firstMachines);
    const summary = stacks.sol?.summary;
    assert.ok(summary?.kind === "cluster");
    assert.deepEqual(
      summary.nodes.map(({ state }) => state),
      Array(6).fill("ready"),
    );
  });

  it("keeps its outputs, keys and data", async () => {
    assert.deepEqual(changedPaths(first, await observe()), []);
  });

  it("has renewed Hubble's certificates, and no longer gives Sveltos tokens that expire", () => {
    assert.deepEqual(hubbleYears(), [10, 10]);
    assert.deepEqual(objectsOf("SveltosCluster")[0]?.spec, { kubeconfigKeyName: "kubeconfig" });
  });

  it("has no changes afterwards", async () => {
    assert.deepEqual(changesOf(await site.succeed("preview sol")), []);
  });

  it("backs up a downstream cluster", async () => {
    assert.match((await backUp("media", request, terminal)).snapshot, /\/etcd\/sol\/downstream\/media\//);
  });

  it("restores the volume and the database from the old backups, with the plugin", async () => {
    await byHand(site, "sol", async ({ api, settle }) => {
      assert.equal(databaseOf(api).spec.plugins.length, 1);
      volumeFiles(api.world)[volumeOf(api)] = { "a.jpg": "damage" };
      dataOf(api, databaseOf(api)).rows.push("damage");
      api.world.touch();
      await settle();
    });
    // In the lab's time, the last backup in the archive is of 00:27:02.
    for (const item of items) await restoreData("sol", { ...request, ...item, at: "2025-01-01T00:27:30Z" }, terminal);
    assert.deepEqual(await readData(site), { ...storedData, openbao: first.data.openbao });
  });

  it("restores etcd from the old snapshot, and keeps the downstream machines", async () => {
    await withLab(site, ({ env }) => stopVms(env, ["solcp01", "solcp02", "solcp03"], "delete"));
    await assert.rejects(site.succeed("up sol --only --refresh"), /has lost its data.*restore sol --from/);
    const from = "s3://backups/etcd/sol/sol-2026-12-31T03:46:34.090Z.snap.age";
    const { paused } = await restore(
      "sol",
      { ...request, from, key: join(site.folder, "key.txt"), wipe: [] },
      terminal,
    );
    assert.equal(paused, undefined);
    await site.succeed("up sol --only --refresh");
    await site.pass(1800);
    assert.deepEqual(machines(), firstMachines);
  });
});

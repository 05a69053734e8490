/**
 * Runs the operator of the add-on volsync-kopia with its chart, and its jobs with the real script and Kopia. Folders
 * replace the volumes, and the test writes the status of each job.
 * @needs etcd kube-apiserver kubectl helm micromamba volsync kopia jq socat namespaces charts
 */
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { KubernetesObject } from "../../../model/facts.ts";
import { startS3 } from "../../support/s3.ts";
import { addonsWith, applyAll, named, objectOf } from "./example.ts";
import { eventually, Servers } from "./servers.ts";
import { Pod } from "./support/pod.ts";
import { PodNetwork } from "./support/private-network.ts";
import { sourceOf } from "./support/sources.ts";
import { get, prepareAddon, setStatus } from "./support/tenants.ts";

const apiVersion = "volsync.backube/v1alpha1";
const address = "127.0.0.1";
const repository = "kopia";
const metadata = { name: "photos", namespace: "photos" };

describe("VolSync with Kopia", () => {
  const servers = new Servers();
  const settings = { maintenance: [{ repository }] };
  const addon = named(addonsWith({ "snapshot-controller": true, "volsync-kopia": { settings } }), "volsync-kopia");
  const { name: namespace } = addon.namespace;
  const content = randomUUID();
  let s3: Awaited<ReturnType<typeof startS3>>;
  let network: PodNetwork;
  let source = "";

  /** Waits until the operator has created a job, and returns its pod. */
  async function moverOf(list: string): Promise<Pod> {
    const job: KubernetesObject = await eventually(() => get(servers, list).items[0] ?? assert.fail(`no ${list}`));
    const pod = new Pod(network, job, { name: job.metadata.name, address, program: "kopia" });
    const script = "/mover-kopia/entry.sh";
    pod.write(script, readFileSync(join(source, script), "utf8"), 0o755);
    return pod;
  }

  /** Runs one backup or restore of a new volume with these files. Returns its pod. */
  async function replicate(kind: string, spec: object, files: Record<string, string> = {}): Promise<Pod> {
    servers.apply({ apiVersion, kind, metadata, spec: { ...spec, trigger: { manual: "once" } } });
    const pod = await moverOf("jobs -n photos");
    for (const [path, text] of Object.entries(files)) pod.write(path, text);
    await pod.complete();
    const now = new Date().toISOString();
    const conditions = ["SuccessCriteriaMet", "Complete"].map((type) => ({ type, status: "True" }));
    const status = { succeeded: 1, startTime: now, completionTime: now, conditions };
    setStatus(servers, `job ${pod.options.name} -n photos`, status);
    await eventually(() => {
      assert.equal(get(servers, `${kind} photos -n photos`).status.lastManualSync, "once");
      assert.deepEqual(get(servers, "jobs -n photos").items, []);
    });
    return pod;
  }

  before(async () => {
    await servers.startKubernetes();
    s3 = await startS3(join(servers.folder, "s3"), "backups");
    const { host, port } = new URL(s3.endpoint);
    network = await PodNetwork.of(servers, Number(port));
    source = await sourceOf(servers, "perfectra1n/volsync", "v0.17.11");
    // These include the definitions of snapshots.
    servers.run(["kubectl", "create", "--validate=false", "-f", join(source, "hack/crds")]);
    const deployment = objectOf(await prepareAddon(servers, addon), "Deployment", addon.name);
    deployment.metadata.namespace = namespace;
    const operator = new Pod(network, deployment, { name: "operator", address, program: "volsync" });
    operator.write("/manager", '#!/bin/sh\nexec volsync "$@"\n', 0o755);
    operator.start();

    const stringData = {
      KOPIA_REPOSITORY: "s3://backups/volumes",
      KOPIA_PASSWORD: randomUUID(),
      KOPIA_S3_ENDPOINT: host,
      KOPIA_S3_DISABLE_TLS: "true",
      AWS_ACCESS_KEY_ID: "test",
      AWS_SECRET_ACCESS_KEY: "test",
    };
    const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
    applyAll(servers, [
      ...[namespace, "photos"].map((each) => ({
        apiVersion: "v1",
        kind: "Secret",
        metadata: { name: repository, namespace: each },
        stringData,
      })),
      ...["photos", "restored"].map((name) => ({
        apiVersion: "v1",
        kind: "PersistentVolumeClaim",
        metadata: { ...metadata, name },
        spec,
      })),
      { apiVersion: "v1", kind: "ServiceAccount", metadata: { name: "default", namespace } },
      ...addon.objects,
    ]);
  });
  after(async () => {
    for (const each of [network, s3, servers]) await each?.stop();
  });

  it("backs up a volume to a bucket", async () => {
    const spec = { sourcePVC: "photos", kopia: { repository, copyMethod: "Direct" } };
    await replicate("ReplicationSource", spec, { "/data/album/cat.txt": content });
    assert.ok((await s3.keys("volumes/")).includes("volumes/kopia.repository"));
  });

  it("maintains the repository with a pod that the restricted namespace admits", async () => {
    const pod = await moverOf(`cronjobs -n ${namespace}`);
    await pod.complete();
    assert.match(pod.log, /Finished full maintenance/);
  });

  it("restores the file into another volume after the source is gone", async () => {
    servers.kubectl("delete replicationsource photos -n photos");
    const kopia = { repository, copyMethod: "Direct", destinationPVC: "restored" };
    const pod = await replicate("ReplicationDestination", { kopia });
    assert.equal(readFileSync(join(pod.root, "restore/data/album/cat.txt"), "utf8"), content);
  });
});

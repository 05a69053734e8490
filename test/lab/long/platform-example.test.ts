import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { cpSync } from "node:fs";
import { join } from "node:path";
import type { Recovery } from "../../../src/features/backups/cli/recover/outcome.ts";
import type { WorldState } from "../../../src/lab/world/state.ts";
import { runCommand } from "../support/command-line.ts";
import { addBucket, loseEverything } from "../support/recovery-site.ts";
import { TestSite } from "../support/site.ts";
import { checkOutput } from "../support/unexpected-output.ts";

describe("examples/platform in the lab", () => {
  const site = new TestSite(["shared", "sol"], "platform");
  let key: string;
  before(async () => {
    key = await addBucket(site);
  });
  after(() => site.remove());

  it("runs an application from Git in media, with a volume, a certificate and a DNS name", async () => {
    const repository = join(import.meta.dirname, "../../../examples/platform/repository");
    cpSync(repository, join(site.folder, "repository"), { recursive: true });
    const { sol } = await site.succeed("up sol");
    assert.deepEqual(sol?.warnings, []);
    await site.pass(600);
    const { kubernetes, dns, vault } = site.world().parts;
    const [, media] = Object.entries(kubernetes?.clusters ?? {}).find(([key]) => key.endsWith("/media")) ?? [];
    const plex = (type: string) => media?.objects[`${type}/plex/plex`];
    assert.ok(plex("Deployment.apps"));
    const claim = plex("PersistentVolumeClaim.");
    assert.deepEqual([claim?.status?.phase, claim?.spec.storageClassName], ["Bound", "proxmox"]);
    assert.equal(plex("Certificate.cert-manager.io")?.status?.conditions[0].status, "True");
    assert.deepEqual(dns?.media, { "plex.media.k8s.example.net": "10.10.50.17" });
    assert.deepEqual(Object.keys(vault ?? {}).sort(), ["downstream-dev", "downstream-media"]);
  });

  const root = join(import.meta.dirname, "../../..");
  const kubectl = (context: string, line: string) => {
    const lab = join(site.folder, ".orrery/lab");
    const env = { ...process.env, ORRERY_LAB_FOLDER: lab };
    const args = ["--kubeconfig", join(lab, "kubeconfig"), "--context", context, ...line.split(" ")];
    const { stdout, stderr } = spawnSync(join(root, "src/lab/bin/kubectl"), args, { env, encoding: "utf8" });
    return (stdout + stderr).trim();
  };

  it("has a context for each cluster and for its login", () => {
    const command = ["tools/run.js", "src/cli/main.ts", "kubeconfig", "--lab", "--json", "--folder", site.folder];
    const { stdout, stderr } = spawnSync(process.execPath, command, { cwd: root, encoding: "utf8" });
    checkOutput(stderr);
    const { files, problems } = JSON.parse(stdout);
    assert.deepEqual(problems, []);
    assert.deepEqual(
      files.map(({ contexts }: { contexts: { context: string }[] }) => contexts.map(({ context }) => context).sort()),
      [
        ["dev", "dev-oidc", "media", "media-oidc", "sol", "sol-oidc"],
        ["dev", "media", "sol"],
      ],
    );
    assert.match(kubectl("sol", "get nodes"), /^solcp01 +Ready/m);
    assert.match(kubectl("media", "get nodes"), /^media-\S+ +Ready/m);
    assert.equal(kubectl("media", "get deployments -n plex -o name"), "deployment.apps/plex");
    assert.equal(kubectl("other", "get nodes"), 'error: context "other" does not exist');
  });

  it("binds the roles of Zitadel in all clusters, and forwards the API of dev", () => {
    const clusters = Object.values(site.world().parts.kubernetes?.clusters ?? {});
    const find = (kind: string, name: string) =>
      clusters.flatMap(({ objects }) =>
        Object.values(objects).filter((each) => each.kind === kind && each.metadata.name === name),
      );
    assert.equal(find("ClusterRoleBinding", "login-cluster-admin").length, 3);
    assert.deepEqual(find("TLSRoute", "kube-dev")[0]?.spec, {
      parentRefs: [{ name: "public", namespace: "envoy-gateway-system" }],
      hostnames: ["kube.dev.k8s.example.net"],
      rules: [{ backendRefs: [{ name: "kube-dev", port: 443 }] }],
    });
  });

  it("loses everything, and media returns with its keys and its files", async function () {
    this.timeout(900_000);
    const find = ({ parts }: WorldState, id: string) =>
      Object.values(parts.kubernetes?.clusters ?? {}).flatMap(({ objects }) => objects[id] ?? [])[0] ?? assert.fail(id);
    const volumeIn = (world: WorldState): string => find(world, "PersistentVolumeClaim./plex/plex").spec.volumeName;
    const authorities = () => ["media", "dev"].map((name) => find(site.world(), `Secret./${name}/${name}-ca`).data);
    const files = { "library.db": "films" };
    site.changeWorld((world) => {
      world.parts.volumeFiles = { ...world.parts.volumeFiles, [volumeIn(world)]: files };
    });
    assert.deepEqual((await runCommand(site, 0, "backup", "media")).data, ["volume plex/plex"]);
    const { summary } = (await site.succeed("status media")).sol ?? {};
    const media = summary?.kind === "cluster" ? summary.downstream.find(({ name }) => name === "media") : undefined;
    assert.equal(media?.data?.items.find(({ name }) => name === "plex")?.backup, "found");
    const before = authorities();

    await loseEverything(site);
    const { clusters }: Recovery = await runCommand(site, 0, "recover", "sol", "--etcd", "none", "--key", key);
    assert.ok(clusters[0]?.restored?.some(({ item }) => item === "volume plex/plex of media"));
    const world = site.world();
    assert.deepEqual(world.parts.volumeFiles?.[volumeIn(world)], files);
    assert.deepEqual(authorities(), before);
    assert.ok(find(world, "ReplicationSource.volsync.backube/plex/orrery-backup-plex"));
    assert.doesNotMatch(kubectl("media", "get validatingadmissionpolicybindings -o name"), /orrery-restore/);
  });
});

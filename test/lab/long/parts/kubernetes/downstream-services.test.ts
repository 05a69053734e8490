import assert from "node:assert/strict";
import { stringify } from "yaml";
import type { ClusterApi } from "../../../../../src/lab/kubernetes/api.ts";
import { logIn } from "../../../../../src/lab/vault/openbao.ts";
import { platformConfig } from "../../../../support/platform.ts";
import { SiteRig } from "../../../parts/kubernetes/site-rig.ts";

const object = (apiVersion: string, kind: string, name: string, spec: object, annotations = {}) => ({
  apiVersion,
  kind,
  metadata: { name, namespace: "default", annotations },
  spec,
});
const claim = object("v1", "PersistentVolumeClaim", "data", {});
const certificate = (name: string) =>
  object("cert-manager.io/v1", "Certificate", name, { dnsNames: [name], issuerRef: { name: "vault" } });
const secret = (name: string, key: string) =>
  object("external-secrets.io/v1", "ExternalSecret", name, {
    secretStoreRef: { kind: "ClusterSecretStore", name: "vault" },
    data: [{ secretKey: "token", remoteRef: { key } }],
  });
const service = (name: string, host: string) =>
  object("v1", "Service", name, { type: "LoadBalancer" }, { "external-dns.alpha.kubernetes.io/hostname": host });

/** Returns true if an object is ready, or its problem. */
function readiness(api: ClusterApi, of: ReturnType<typeof object>): unknown {
  const [{ status, message }] = api.live(of)?.status?.conditions ?? [{}];
  return status === "True" || message;
}
const keysOf = (api: ClusterApi, namespace: string, name: string) =>
  Object.keys(api.get("v1", "Secret", name, namespace)?.data ?? {});

describe("services for downstream clusters", () => {
  let rig: SiteRig;
  beforeEach(() => {
    rig = new SiteRig();
  });
  afterEach(() => rig.git.remove());

  for (const platform of ["sveltos", "argocd"]) {
    it(`give each cluster its own secrets and certificates, also one that is added later: ${platform}`, async () => {
      const media = { id: 1, workers: 1, labels: { "openbao-injector": "true" } };
      for (const clusters of [{ media }, { media, games: { id: 2, workers: 1 } }]) {
        const config = platformConfig({ vault: true, platform, clusters });
        rig.render(config);
        await rig.up(config);
        await rig.pass(700);
      }
      for (const [name, other] of [
        ["media", "games"],
        ["games", "media"],
      ] as const) {
        const api = rig.inside(name);
        const wanted = [secret("own", `${name}/db`), certificate(`app.${name}.example.net`)];
        const refused = [secret("other", `${other}/db`), certificate(`app.${other}.example.net`)];
        for (const each of [...wanted, ...refused]) api.apply(each);
        await rig.pass(10);
        assert.deepEqual(
          [...wanted, ...refused].map((each) => readiness(api, each)),
          [
            true,
            true,
            `GET /v1/secret/data/${other}/db: Code: 403. permission denied`,
            `subject alternate name app.${other}.example.net not allowed by this role`,
          ],
        );
        assert.deepEqual(keysOf(api, "default", "own"), ["token"]);
      }
      const agent = (name: string) => () =>
        logIn(rig.inside(name), {
          mount: `downstream-${name}`,
          role: "apps",
          account: { name: "default", namespace: "default" },
        });
      assert.equal(agent("media")().cluster, "media");
      assert.deepEqual(keysOf(rig.inside("media"), "openbao-injector", "vault-authority"), ["ca.crt"]);
      assert.throws(agent("games"), /permission denied/, "pods cannot log in without the injector");
    });
  }

  for (const apps of ["push", "agent"]) {
    it(`deploy the folder of each cluster to it and to no other: ${apps}`, async () => {
      const map = (name: string) => stringify({ apiVersion: "v1", kind: "ConfigMap", metadata: { name } });
      rig.git.push({
        "clusters/media/kustomization.yaml": "namespace: kube-public\nresources: [apps/plex.yaml]\n",
        "clusters/media/apps/plex.yaml": map("plex"),
        "clusters/media/apps/unlisted.yaml": map("unlisted"),
        "clusters/games/apps/chess.yaml": map("chess"),
        "clusters/luna/apps/other.yaml": map("other"),
      });
      const clusters = { media: { id: 1, workers: 1 }, games: { id: 2, workers: 1 } };
      await rig.up(platformConfig({ vault: apps === "agent", apps, clusters }));
      await rig.pass(1000);
      const maps = (api: ClusterApi) =>
        api
          .all("configmaps")
          .filter(({ metadata }) => ["default", "kube-public"].includes(String(metadata.namespace)))
          .map(({ metadata }) => `${metadata.namespace}/${metadata.name}`);
      const all = () => [rig.inside("media"), rig.inside("games"), rig.api].map(maps);
      assert.deepEqual(all(), [["kube-public/plex"], ["default/chess"], []]);
      rig.git.push({ "clusters/games/apps/chess.yaml": map("go") });
      await rig.pass(200);
      assert.deepEqual(all(), [["kube-public/plex"], ["default/go"], []]);
      if (apps === "push") return;
      const games = rig.inside("games");
      assert.ok(games.runs("Deployment.apps/argocd/argocd-agent"));
      assert.deepEqual(keysOf(games, "argocd", "argocd-agent-ca"), ["ca.crt"]);
      const [client] = games.all("certificates").filter(({ metadata }) => metadata.namespace === "argocd");
      assert.deepEqual([client?.spec.commonName, client?.status.conditions[0].status], ["games", "True"]);
    });
  }

  it("provide volumes from Proxmox VE and from Harvester", async () => {
    const clusters = {
      media: { id: 1, workers: 1, labels: { "proxmox-csi": "true" } },
      games: { id: 2, workers: 1, infrastructure: "harvester", labels: { "harvester-csi": "true" } },
    };
    await rig.up(platformConfig({ clusters }));
    await rig.pass(800);
    const volumeIn = async (name: string, wanted = claim) => {
      rig.inside(name).apply(wanted);
      await rig.pass(10);
      return rig.inside(name).live(wanted)?.spec.storageClassName;
    };
    assert.deepEqual([await volumeIn("media"), await volumeIn("games")], ["proxmox", "harvester"]);
    rig.api.delete("apps/v1", "Deployment", "media-machines", "media");
    assert.equal(await volumeIn("media", object("v1", "PersistentVolumeClaim", "second", {})), undefined);
  });

  it("work with all labels together, central metrics, DNS records and layer-2 announcements", async () => {
    const labels = ["fluxcd", "cert-manager", "capsule", "monitoring", "ingress-controller"].map((key) => [
      key,
      "true",
    ]);
    const network = { announcements: "l2", nodeSubnet: "10.10.40.0/23", loadBalancerRange: "10.10.41.0/24" };
    const clusters = { media: { id: 1, workers: 1, labels: { cni: "cilium", ...Object.fromEntries(labels) } } };
    await rig.up(platformConfig({ dns: true, network, clusters }));
    await rig.pass(900);
    const media = rig.inside("media");
    assert.deepEqual(
      Object.keys(media.state.workloads).filter((key) => !media.runs(key)),
      [],
    );
    for (const name of ["flux-system/helm-controller", "monitoring/kube-prometheus-stack-operator"]) {
      assert.ok(media.runs(`Deployment.apps/${name}`), name);
    }
    assert.deepEqual(keysOf(media, "monitoring", "metrics-receiver"), ["username", "password"]);
    assert.deepEqual(keysOf(media, "monitoring", "metrics-authority"), ["ca.crt"]);
    assert.deepEqual(keysOf(rig.api, "downstream-services", "downstream-metrics"), [".htpasswd"]);
    const kinds = ["ciliuml2announcementpolicies", "ciliumbgpclusterconfigs"];
    assert.deepEqual(
      kinds.map((kind) => media.all(kind).length),
      [1, 0],
    );
    for (const each of [service("a", "plex.media.example.net"), service("b", "bao.example.net")]) media.apply(each);
    await rig.pass(20);
    assert.deepEqual(rig.world.state.parts.dns, { media: { "plex.media.example.net": "10.10.41.18" } });
    media.deleteObject(service("a", ""));
    await rig.pass(10);
    assert.deepEqual(rig.world.state.parts.dns, { media: {} });
  });

  it("put the credentials of a bucket into a namespace once it exists", async () => {
    await rig.up(platformConfig({ clusters: { media: { id: 1, workers: 1, bucket: { namespaces: ["plex"] } } } }));
    await rig.pass(300);
    const media = rig.inside("media");
    assert.deepEqual([keysOf(rig.api, "seaweedfs", "media-bucket"), keysOf(media, "plex", "s3")], [["key"], []]);
    media.apply({ apiVersion: "v1", kind: "Namespace", metadata: { name: "plex" } });
    await rig.pass(10);
    assert.deepEqual(
      [...keysOf(media, "plex", "s3"), ...keysOf(media, "plex", "s3-authority")],
      ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_ENDPOINT_URL", "AWS_REGION", "BUCKET_NAME", "ca.crt"],
    );
  });

  for (const infrastructure of ["proxmox", "harvester"]) {
    it(`let a commit alone create, scale and delete a cluster: ${infrastructure}`, async () => {
      const withClusters = (clusters: object) =>
        platformConfig({ delivery: "git", takesOver: true, vault: true, clusters });
      const commit = async (clusters: object) => {
        rig.render(withClusters(clusters));
        await rig.pass(900);
        return [rig.readyMachines("games"), rig.vms.size + Object.keys(rig.world.state.parts.harvester ?? {}).length];
      };
      await rig.up(withClusters({}));
      assert.deepEqual(await commit({ games: { id: 3, infrastructure, workers: 1 } }), [2, 2]);
      assert.deepEqual(Object.keys(rig.world.state.parts.vault ?? {}), ["downstream-games"]);
      assert.deepEqual(await commit({ games: { id: 3, infrastructure, workers: { min: 2, max: 3 } } }), [3, 3]);
      assert.ok(rig.api.runs("Deployment.apps/games/games-autoscaler"));
      assert.deepEqual(await commit({}), [0, 0]);
      assert.deepEqual(
        Object.keys(rig.api.state.objects).filter((key) => key.includes("games")),
        [],
      );
    });
  }

  it("leave the machines on Harvester in maintenance mode if nothing applies their configuration", async () => {
    await rig.up(platformConfig({ clusters: { games: { id: 3, infrastructure: "harvester" } } }));
    rig.api.delete("apps/v1", "Deployment", "games-machines", "games");
    await rig.pass(600);
    assert.deepEqual([rig.readyMachines("games"), Object.keys(rig.world.state.parts.harvester ?? {}).length], [0, 1]);
  });
});

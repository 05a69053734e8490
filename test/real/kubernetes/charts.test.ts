/**
 * Changes real charts through the command line; main.ts describes how to run it. Each test continues with the cluster of
 * the previous one.
 */
import assert from "node:assert/strict";
import { chmodSync, readFileSync } from "node:fs";
import type { Drift } from "../../../cli/drift/find-drift.ts";
import type { ReleaseChanges } from "../../../model/chart-changes.ts";
import { CommandSite } from "./support/command-site.ts";
import { changesBetween, imagesOf, keyOf, liveObjects, type Objects, revisions } from "./support/releases.ts";
import { setLogin, setShop } from "./support/shop.ts";
import { setDisks, setWiki } from "./support/wiki.ts";

const { ORRERY_TEST_KUBECONFIG = "", ORRERY_TEST_SITE, ORRERY_TEST_PREVIOUS } = process.env;

const at = (version: string, values?: object): object => ({ chart: { version }, values });
const claim = "/api/v1/namespaces/shop/persistentvolumeclaims/data";
const deployment = (name: string, namespace = name): string =>
  `/apis/apps/v1/namespaces/${namespace}/deployments/${name}`;
const secret = "AGE-SECRET-KEY-1EXAMPLE";
const passwords = ["first-Zq81xw", "second-Kd52vn", "manual-Tm37rb"];
const newSpec = { size: "small", note: "new" };

describe("charts with the real Kubernetes provider", () => {
  const site = new CommandSite(ORRERY_TEST_KUBECONFIG, ORRERY_TEST_SITE);
  const { api } = site;

  async function drift(code: number): Promise<string[]> {
    const found: Drift = JSON.parse((await site.orrery("drift luna --json", code)).stdout);
    assert.deepEqual(found.failures, []);
    return found.drift;
  }

  /** Returns the revision of the release `login`, and the password in its Secret. */
  async function login(): Promise<[number, string]> {
    const found = await api.get("/api/v1/namespaces/login/secrets/login");
    return [(await revisions(site)).login, atob(found?.data.password)];
  }

  before(() => {
    console.log(`    site: ${site.folder}`);
    return site.start();
  });
  after(() => site.stop());

  it("start: deploys a cluster", async () => {
    site.setAddons({ coredns: at("1.45.0"), "cert-manager": at("v1.20.3"), "ingress-nginx": at("4.14.5") });
    setShop(site);
    await (ORRERY_TEST_PREVIOUS ? site.upWith(ORRERY_TEST_PREVIOUS) : site.orrery("up luna"));
    assert.equal((await api.get(claim))?.status.phase, "Bound");
  });

  it("update: upgrades no release that an earlier Orrery has deployed", async function () {
    if (!ORRERY_TEST_PREVIOUS) this.skip();
    const before = await revisions(site);
    const { changes } = await site.outcome("up luna");
    assert.deepEqual(await revisions(site), before);
    assert.deepEqual(
      changes.filter(({ urn }) => /[:$]kubernetes:/.test(urn)),
      [],
    );
  });

  it("additions: deploys more charts, and a Secret from a secret key", async () => {
    await site.orrery(`exec --stack luna pulumi config set --secret ageKey ${secret}`);
    const stringData = { key: `\${secret:ageKey}` };
    site.setAddons({
      keys: { manifests: [{ apiVersion: "v1", kind: "Secret", metadata: { name: "sops-age" }, stringData }] },
      flux: at("2.18.3"),
      "kubelet-csr-approver": at("1.2.14"),
      // No pod would serve its API.
      "metrics-server": at("3.13.1", { apiService: { create: false } }),
      openebs: at("4.0.0"),
      reloader: at("2.2.16"),
      "snapshot-controller": at("5.2.0"),
      spegel: at("0.7.4"),
      "trust-manager": at("v0.24.0"),
    });
    setShop(site, { serviceType: "NodePort" });
    await site.orrery("up luna");
    assert.deepEqual((await api.get("/api/v1/namespaces/keys/secrets/sops-age"))?.data, { key: btoa(secret) });
    assert.equal((await api.get("/api/v1/namespaces/shop/services/web"))?.spec.type, "NodePort");
    assert.equal(Object.keys(await revisions(site)).length, 14);
  });

  it("upgrades: previews exactly the objects, restarts and images that change", async () => {
    const namespaces = {
      "cert-manager": "cert-manager",
      cilium: "kube-system",
      coredns: "kube-system",
      "ingress-nginx": "ingress-nginx",
    };
    const read = (): Promise<Objects[]> =>
      Promise.all(Object.entries(namespaces).map(([name, namespace]) => liveObjects(site, name, namespace)));
    site.setRelease({ cilium: "1.19.6" });
    site.setAddons({
      "cert-manager": at("v1.21.1"),
      coredns: at("1.46.2"),
      "ingress-nginx": at("4.15.1", { defaultBackend: { enabled: true } }),
    });
    const before = await read();
    const charts: ReleaseChanges[] = (await site.outcome("preview luna")).charts ?? [];
    assert.deepEqual(charts.map(({ addon }) => addon).sort(), Object.keys(namespaces));
    await site.orrery("up luna");
    const after = await read();
    const names = Object.keys(namespaces);
    const previewed = names.map((name) => {
      const { objects, regenerated = [], restarts, images, unchecked } = charts.find(({ addon }) => addon === name);
      const changes = [
        ...objects.map((object) => `${object.action} ${keyOf(object)}`),
        ...regenerated.map((object) => `update ${keyOf(object)}`),
        ...restarts.map((object) => `restart ${keyOf(object)}`),
      ];
      return { name, changes: changes.sort(), images: [...new Set(images.map(({ to }) => to))].sort(), unchecked };
    });
    const happened = names.map((name, index) => {
      const images = imagesOf(after[index]).filter((image) => !imagesOf(before[index]).includes(image));
      return { name, changes: changesBetween(before[index], after[index]), images, unchecked: [] };
    });
    assert.ok(happened.every(({ changes }) => changes.length > 0));
    assert.deepEqual(previewed, happened);
  });

  it("no drift: finds no difference after up", async () => {
    assert.deepEqual(await drift(0), []);
  });

  it("mistakes: fails the preview for a mistyped value, a broken template and an immutable field", async () => {
    const file = site.read("Pulumi.luna.yaml");
    site.setAddons({
      "cert-manager": at("v1.21.1", { webhook: { replicas: 2 } }),
      "ingress-nginx": at("4.15.1", { controller: { ingressClassResource: { controllerValue: "example.net/other" } } }),
    });
    setShop(site, { broken: true });
    try {
      for (const line of ["preview luna", "exec --stack luna pulumi preview --non-interactive"]) {
        const text = (await site.orrery(line, 1)).text.replace(/\s+/g, " ");
        assert.match(text, /addons\.cert-manager\.values.{0,300}replicas'? (is )?not allowed/);
        assert.match(text, /addons\.shop.{0,400}nil pointer evaluating/);
        assert.match(text, /addons\.ingress-nginx.{0,300}spec\.controller.{0,100}immutable/);
      }
    } finally {
      site.write("Pulumi.luna.yaml", file);
    }
  });

  it("claim: refuses a value that deletes a bound claim, before any change", async () => {
    const before = await revisions(site);
    setShop(site, { persistence: false });
    for (const line of ["up luna", "exec --stack luna pulumi up --yes --skip-preview --non-interactive"]) {
      assert.match((await site.orrery(line, 1)).text, /shop\/persistentvolumeclaim\/data/);
    }
    assert.equal((await api.get(claim)).metadata.deletionTimestamp, undefined);
    assert.deepEqual(await revisions(site), before);
  });

  it("plain: lists the objects in a preview of plain Pulumi", async () => {
    setShop(site, { settings: "open" });
    // Behind `env`, Pulumi gets no temporary folder of its own, so the program must delete the provider's kubeconfig.
    const { text } = await site.orrery("exec env pulumi preview -C .orrery/lab/work -s luna --non-interactive");
    assert.match(text, /ConfigMap.*settings/);
  });

  it("values: removes the last values, and deploys a new field of a CRD with its object", async () => {
    setShop(site, undefined, newSpec);
    await site.orrery("up luna");
    assert.equal((await api.get("/api/v1/namespaces/shop/services/web"))?.spec.type, "ClusterIP");
    assert.deepEqual((await api.get("/apis/example.net/v1/namespaces/shop/widgets/first"))?.spec, newSpec);
  });

  it("repair: names and undoes changes by kubectl and helm", async () => {
    const [dns, metrics] = [deployment("coredns", "kube-system"), deployment("metrics-server", "kube-system")];
    const image = async (): Promise<string> => (await api.get(metrics))?.spec.template.spec.containers[0].image;
    const before = await revisions(site);
    await api.delete(dns);
    await site.tool("kubectl set image deployment/metrics-server *=by-hand:1 --namespace kube-system");
    await site.tool("helm uninstall reloader --namespace reloader --ignore-not-found");
    await site.tool("helm rollback ingress-nginx 1 --namespace ingress-nginx");
    const found = (await drift(3)).join("\n");
    for (const each of [/Deployment.*coredns/, /Deployment.*metrics-server/, /reloader/, /ingress-nginx/]) {
      assert.match(found, each);
    }
    await site.orrery("up luna --refresh");
    assert.ok(await api.get(dns));
    assert.match(await image(), /metrics-server/);
    assert.ok(await api.get(deployment("ingress-nginx-defaultbackend", "ingress-nginx")));
    const after = await revisions(site);
    assert.ok(after.reloader);
    assert.deepEqual([after.cilium, after.shop], [before.cilium, before.shop]);
    assert.deepEqual(await drift(0), []);
  });

  it("secret value: is no drift, and causes no upgrade", async () => {
    await site.orrery(`exec --stack luna pulumi config set --secret loginPassword ${passwords[0]}`);
    setLogin(site);
    await site.orrery("up luna");
    assert.deepEqual(await drift(0), []);
    await site.orrery("up luna --refresh");
    await site.orrery("up luna");
    assert.deepEqual(await login(), [1, passwords[0]]);
  });

  it("secret value: upgrades its release when it changes", async () => {
    await site.orrery(`exec --stack luna pulumi config set --secret loginPassword ${passwords[1]}`);
    await site.orrery("up luna --verbose");
    assert.deepEqual(await login(), [2, passwords[1]]);
  });

  it("secret value: is drift after a change with helm, until one repair", async () => {
    await site.tool(`helm upgrade login charts/login -n login --reuse-values --set auth.phrase=${passwords[2]}`);
    assert.match((await drift(3)).join("\n"), /login/);
    await site.orrery("up luna --refresh --verbose");
    // Unlike `orrery up`, this never skips the stack.
    await site.orrery("exec --stack luna pulumi up --yes --skip-preview --non-interactive");
    assert.deepEqual(await login(), [4, passwords[1]]);
    assert.deepEqual(await drift(0), []);
  });

  const said = async (line: string, code = 0): Promise<string> =>
    (await site.orrery(line, code)).text.replace(/\s+/g, " ");
  const plainPreview = "exec --stack luna pulumi preview --non-interactive";
  const forbidden = /Deployment wiki\/web will get no new pods.{0,40}"baseline:latest": host namespaces/;
  const files = "/api/v1/namespaces/wiki/persistentvolumeclaims/files";
  const grown = { size: "5Gi", replication: true };

  async function deployGrown(): Promise<void> {
    await site.orrery(`exec --stack luna pulumi config set --secret wikiPhrase ${passwords[0]}`);
    setDisks(site, true, ["mail", "replication"]);
    setWiki(site, 2, grown);
    await site.orrery("up luna");
  }

  it("review: names forbidden pods before their namespace exists, and no others", async () => {
    setShop(site, undefined, newSpec);
    await site.orrery("up luna");
    await site.orrery(`exec --stack luna pulumi config set --secret wikiPhrase ${passwords[0]}`);
    setDisks(site, false);
    setWiki(site, 1, { hostNetwork: true });
    assert.match(await said("preview luna"), forbidden);
    setWiki(site, 1);
    assert.doesNotMatch(await said("up luna"), /PodSecurity|Kubernetes warns|could not be checked/);
  });

  it("review: shows the server's warnings, and a claim that is left behind", async () => {
    setWiki(site, 1, { hostNetwork: true, resources: { limit: { cpu: 1 } }, database: "primary" });
    for (const line of ["preview luna", plainPreview]) {
      const text = await said(line, 1);
      assert.match(text, forbidden);
      assert.match(text, /about Deployment wiki\/web: unknown field "\S+resources.limit"/);
      assert.match(text, /no pod uses the PVC wiki\/data-db-0, .{0,60}keep the earlier names/);
      assert.doesNotMatch(text, /restricted|could not be checked/);
    }
  });

  it("review: uses the level of Pod Security that the same run sets", async () => {
    setWiki(site, 1, { hostNetwork: true }, { podSecurity: "privileged" });
    assert.doesNotMatch(await said("preview luna"), /no new pods/);
    setWiki(site, 1, { setup: false }, { podSecurity: "restricted" });
    assert.match(await said("preview luna"), /StatefulSet wiki\/db will get no new pods.{0,40}"restricted:latest"/);
  });

  it("review: names new keys, shows blocks once, and checks the chart once", async () => {
    const key = async (): Promise<string> => (await api.get("/api/v1/namespaces/wiki/secrets/keys")).data["ca.key"];
    const before = await key();
    setWiki(site, 2);
    const { text } = await site.orrery("preview luna --verbose");
    assert.match(text, /Secret keys: ca.key gets a new value/);
    assert.match(text, /update +Deployment web\n.*initContainers:\n.*- env:\n.*name: A\n.*value: "\[secret\]"\n/);
    assert.match(text, /update +Deployment web.*ConfigMap dashboard.*\.\.\.[a ]{1,80}2\.0\.0[ b]{1,160}\.\.\./s);
    assert.match(text, /title.type: \(none\) -> string/);
    assert.doesNotMatch(text, /only version labels/);
    site.write("helm.sh", `#!/bin/sh\necho "$1" >> "$0.log"\nexec "${process.env.ORRERY_HELM}" "$@"\n`);
    site.env.ORRERY_HELM = `${site.folder}/helm.sh`;
    chmodSync(site.env.ORRERY_HELM, 0o755);
    assert.match(await said("up luna"), /ca.key gets a new value/);
    site.env.ORRERY_HELM = process.env.ORRERY_HELM;
    // Each full check of this chart has one rendering without the cluster.
    assert.deepEqual(site.read("helm.sh.log").match(/template/g), ["template"]);
    assert.notEqual(await key(), before);
  });

  it("review: refuses what the cluster has denied, before it changes another chart", async () => {
    const before = await revisions(site);
    setShop(site, { settings: "closed" }, newSpec);
    setWiki(site, 2, { size: "5Gi" });
    assert.match(
      await said("up luna", 1),
      /Kubernetes rejects PersistentVolumeClaim wiki\/files.{0,200}support resize/,
    );
    setWiki(site, 2, { replication: true });
    assert.match(await said("up luna", 1), /Helm cannot render chart wiki.{0,200}replication is missing/);
    assert.deepEqual(await revisions(site), before);
  });

  it("review: deploys both if the same run removes their causes", async () => {
    setDisks(site, true);
    setWiki(site, 2, { size: "5Gi" });
    await site.orrery("up luna");
    assert.equal((await api.get(files)).spec.resources.requests.storage, "5Gi");
    setDisks(site, true, ["mail", "replication"]);
    setWiki(site, 2, grown);
    await site.orrery("up luna");
  });

  it("review: keeps a dropped claim with the command of the hint", async () => {
    await deployGrown();
    // An upgrade that could not be checked has protected the claim.
    await site.tool("kubectl annotate pvc files --namespace wiki helm.sh/resource-policy-");
    setWiki(site, 2, { ...grown, size: "" });
    const [, command] = /to keep the data, first run `[^`]*?(kubectl annotate .*?)`/.exec(await said("up luna", 1));
    await site.tool(command);
    await site.orrery("up luna");
    assert.equal((await api.get(files)).metadata.deletionTimestamp, undefined);
  });

  it("review: fails an up that leaves a workload without pods, until the hint is followed", async () => {
    await deployGrown();
    setWiki(site, 2, { ...grown, hostNetwork: true });
    const { failure } = await site.outcome("up luna", 1);
    assert.match(JSON.stringify(failure), /wiki.*PodSecurity/);
    setWiki(site, 2, { ...grown, hostNetwork: true }, { podSecurity: "privileged" });
    await site.orrery("up luna");
  });

  it("without Helm: says what was not checked, and keeps the claim", async () => {
    setShop(site, { persistence: false }, newSpec);
    site.env.ORRERY_HELM = "none";
    const { text } = await site.orrery("up luna");
    site.env.ORRERY_HELM = process.env.ORRERY_HELM;
    assert.match(text, /not\s+rendered/);
    assert.equal((await api.get(claim)).metadata.deletionTimestamp, undefined);
  });

  it("leftovers: has left no kubeconfig, and has shown and stored no secret", () => {
    const having = (folder: string, text: string): string[] =>
      site.files(folder).filter((file) => readFileSync(file).includes(text));
    assert.deepEqual(having(site.temporary, /client-key-data: ([\w+/=]+)/.exec(api.kubeconfig)[1]), []);
    assert.deepEqual(
      [secret, ...passwords].flatMap((text) => [text, btoa(text)]).flatMap((text) => having(site.folder, text)),
      [],
    );
  });
});

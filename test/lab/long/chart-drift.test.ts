import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { isMarkedSecret } from "../../../src/cli/state/secrets.ts";
import { ClusterApi } from "../../../src/lab/kubernetes/api.ts";
import { newestRevision } from "../../../src/lab/kubernetes/helm.ts";
import { recordOf } from "../../../src/lab/kubernetes/helm-record.ts";
import { World } from "../../../src/lab/world/world.ts";
import { runCommand as runAsText } from "../support/certificates.ts";
import { runCommand } from "../support/command-line.ts";
import { oneNodeSite } from "../support/common-sites.ts";
import { silent } from "../support/site.ts";

describe("a chart with real files in the lab", () => {
  const site = oneNodeSite();
  const shop = { name: "shop", namespace: "shop" };

  function byHand<T>(work: (api: ClusterApi) => T): T {
    let result: T | undefined;
    site.changeWorld((state) => {
      const [cluster = assert.fail()] = Object.values(state.parts.kubernetes?.clusters ?? {});
      result = work(new ClusterApi(new World(state, () => undefined), cluster));
    });
    return result as T;
  }
  const service = (api: ClusterApi) => api.get("v1", "Service", "shop", "shop") ?? assert.fail();

  /** The chart's definition has exactly the fields of the widget. */
  function setChart(version: string, widget: object, values?: object): void {
    const properties = Object.fromEntries(Object.keys(widget).map((key) => [key, { type: "string" }]));
    const schema = { openAPIV3Schema: { type: "object", properties: { spec: { type: "object", properties } } } };
    const files = {
      "Chart.yaml": { apiVersion: "v2", name: "shop", version },
      "values.yaml": { type: "ClusterIP" },
      "templates/service.yaml": {
        apiVersion: "v1",
        kind: "Service",
        metadata: shop,
        spec: { type: "{{ .Values.type }}" },
      },
      "templates/secret.yaml": {
        apiVersion: "v1",
        kind: "Secret",
        metadata: shop,
        stringData: { key: "{{ randAlpha 20 }}" },
      },
      "templates/job.yaml": { apiVersion: "batch/v1", kind: "Job", metadata: shop, spec: {} },
      "crds/widget.yaml": {
        apiVersion: "apiextensions.k8s.io/v1",
        kind: "CustomResourceDefinition",
        metadata: { name: "widgets.example.net" },
        spec: {
          group: "example.net",
          scope: "Namespaced",
          names: { kind: "Widget", plural: "widgets" },
          versions: [{ name: "v1", served: true, storage: true, schema }],
        },
      },
    };
    for (const folder of ["templates", "crds"]) mkdirSync(join(site.folder, "shop", folder), { recursive: true });
    for (const [path, content] of Object.entries(files))
      writeFileSync(join(site.folder, "shop", path), JSON.stringify(content));
    const manifests = [{ apiVersion: "example.net/v1", kind: "Widget", metadata: shop, spec: widget }];
    site.edit("luna", (config) => {
      config.addons = { ...(config.addons as object), shop: { chart: { path: "./shop" }, values, manifests } };
    });
  }

  before(async () => {
    await site.deploy("shared");
    // The tests below find no drift in this release, and no upgrade of it.
    const withSecret = { values: { podAnnotations: { plain: "text", login: `\${secret:login}` } } };
    const addons = { coredns: true, "kubelet-csr-approver": withSecret, "metrics-server": true };
    site.edit("luna", (config) => Object.assign(config, { addons }));
    setChart("1.0.0", { size: "s" }, { type: "NodePort" });
    await site.succeed("up luna --only");
    assert.equal(byHand(service).spec.type, "NodePort");
  });
  after(() => site.remove());

  it("stores a secret value as the real provider does: by itself, and again inside the secret copy of the inputs", async () => {
    const { text } = await runAsText(site, "exec --stack luna pulumi stack export --show-secrets");
    const { inputs, outputs } = JSON.parse(text).deployment.resources.find(({ urn }: { urn: string }) =>
      urn.endsWith("Release::luna-kubelet-csr-approver"),
    );
    for (const { values } of [inputs, outputs, JSON.parse(outputs.__inputs.plaintext)]) {
      assert.equal(values.podAnnotations?.plain, "text");
      assert.ok(isMarkedSecret(values.podAnnotations.login));
    }
  });

  it("loses its last values, and gets a new field of its CRD together with an object that uses it", async () => {
    const widget = { size: "s", note: "new" };
    setChart("1.1.0", widget);
    await site.succeed("up luna --only", silent, true);
    assert.equal(byHand(service).spec.type, "ClusterIP");
    const live = byHand((api) => api.get("example.net/v1", "Widget", "shop", "shop"));
    assert.deepEqual([live?.spec, live?.metadata.annotations], [widget, undefined]);
  });

  it("has drift after changes with kubectl and helm, until `up --refresh`", async () => {
    const key = (api: ClusterApi) => api.get("v1", "Secret", "shop", "shop")?.data;
    const generated = byHand(key);
    byHand((api) => {
      service(api).spec.type = "LoadBalancer";
      api.delete("v1", "Secret", "shop", "shop");
      api.delete("batch/v1", "Job", "shop", "shop");
      api.delete("apps/v1", "Deployment", "coredns", "kube-system");
      const place = { name: "metrics-server", namespace: "kube-system" };
      const last = newestRevision(api, place) ?? assert.fail();
      api.apply(recordOf({ ...last, ...place }, last.chart, last.revision + 1, "deployed", "helm"));
    });
    const objects = [
      "add-on coredns: Deployment kube-system/coredns is missing",
      "add-on shop: Secret shop/shop is missing",
      "add-on shop: Service shop/shop differs in spec.type",
    ];
    const { drift, undeployed } = await runCommand(site, 3, "drift", "luna");
    assert.deepEqual(
      drift.filter((text: string) => text.includes("add-on ")).map((text: string) => text.replace(/ --lab .*/, "")),
      objects.map((text) => `luna: ${text}; to restore it, run \`npx orrery up luna --refresh`),
    );
    assert.match(drift.join("\n"), /metrics-server.* differs: .*changed with helm/);
    assert.deepEqual([drift.length, undeployed], [4, undefined]);

    const mark = site.mark();
    const { luna } = await site.succeed("up luna --only --refresh");
    assert.deepEqual(luna?.restores?.toSorted(), objects);
    assert.deepEqual(
      site.recordsSince(mark, "helm.upgrade").map(({ subject }) => subject),
      ["kube-system/metrics-server"],
    );
    assert.deepEqual([byHand(service).spec.type, byHand(key)], ["ClusterIP", generated]);
  });

  it("does not start without the Secret that it mounts, and starts with it", async () => {
    const labels = { app: "web" };
    const volumes = [{ name: "login", secret: { secretName: "{{ .Values.existingSecret }}" } }];
    const template = { metadata: { labels }, spec: { containers: [{ name: "web", image: "web:1" }], volumes } };
    const spec = { selector: { matchLabels: labels }, template };
    const web = { apiVersion: "apps/v1", kind: "Deployment", metadata: { name: "web" }, spec };
    writeFileSync(join(site.folder, "shop/templates/web.yaml"), JSON.stringify(web));
    site.edit("luna", ({ addons }) => Object.assign(addons.shop, { values: { existingSecret: "login" } }));
    const { stacks } = await site.run("up luna --only");
    assert.match(stacks[0].failure.causes[0].message, /Deployment shop\/web: FailedMount: .*secret "login" not found/);
    assert.equal(stacks[0].failure.causes.length, 1);
    const events = await runAsText(site, "exec --stack luna kubectl get events -n shop");
    assert.match(
      events.text,
      /^LAST SEEN +TYPE +REASON +OBJECT +MESSAGE\n\w+ +Warning +FailedMount +pod\/web.*"login" not found/m,
    );

    const secret = { apiVersion: "v1", kind: "Secret", metadata: { name: "login" } };
    const stringData = { password: `\${secret:shopPassword}` };
    site.edit("luna", ({ addons }) => addons.shop.manifests.push({ ...secret, stringData }));
    await site.succeed("up luna --only");
    assert.ok(byHand((api) => api.runs("Deployment.apps/shop/web")));
  });

  it("has no drift afterwards, but `--strict` fails while pods do not run", async () => {
    byHand((api) => api.state.workloads["Deployment.apps/kube-system/coredns"]?.needsSecrets.push("absent"));
    const { drift, failures, health } = await runCommand(site, 1, "drift", "luna", "--strict");
    assert.deepEqual([drift, failures], [[], []]);
    assert.notEqual(health[0].state, "healthy");
  });
});

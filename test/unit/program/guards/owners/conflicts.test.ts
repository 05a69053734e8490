import { Owners } from "../../../../../src/addons/ownership/owners.ts";
import { idOfObject } from "../../../../../src/operations/observed/gitops-objects.ts";
import { conflictsOf, withoutOwn } from "../../../../../src/program/guards/owners/conflicts.ts";
import { findForeign } from "../../../../../src/program/guards/owners/findings.ts";
import { table } from "../../../../support/tables.ts";

const object = (kind: string, name: string, namespace?: string, more = {}, content = {}) => ({
  ...{ apiVersion: "v1", kind, ...content },
  metadata: { name, namespace, ...more },
});
const by = (manager: string) => ({ managedFields: [{ manager }] });
const [byHand, byOrrery] = [by("kubectl-create"), by("pulumi-kubernetes-1")];
const ofRelease = (name: string, namespace: string) => ({
  ...by("helm"),
  annotations: { "meta.helm.sh/release-name": name, "meta.helm.sh/release-namespace": namespace },
});
const deployment = (name: string, namespace: string, more = {}) =>
  object("Deployment", name, namespace, { ...byHand, ...more });
const release = (name: string, namespace = name, more = {}) => ({
  name,
  namespace,
  chart: name,
  version: "1.9.0",
  managers: ["helm"],
  ...more,
});
const planned = (name: string) => ({ ...release(name), workloads: [deployment(name, name)], others: [], provides: [] });
const application = (name: string, spec: object, resources: object[] = []) =>
  object("Application", name, "argocd", byHand, { apiVersion: "argoproj.io/v1alpha1", spec, status: { resources } });
const installing = (name: string) => application(name, { source: { chart: name }, destination: { namespace: name } });
const applying = (kind: string, name: string, namespace?: string) =>
  application("apps", {}, [{ kind, name, namespace }]);

function inventoryOf({ objects = [], workloads = [], releases = [], deliverers = [], clusterWide = [] }) {
  const byId = new Map([...objects, ...workloads].map((each) => [idOfObject(each), each]));
  return {
    objects: byId,
    workloads,
    releases,
    deliverers,
    clusterWide,
    namespaces: new Set(),
    missingTypes: new Set(),
  };
}

describe("the software of another tool", () => {
  const [web, longhorn] = [planned("web"), planned("longhorn")];
  const settings = object("ConfigMap", "settings", "web", {}, { data: { a: "b" } });
  const live = (each: object, more = byHand) => ({ ...each, metadata: { ...each.metadata, ...more } });
  const [namespace, bare] = [object("Namespace", "web"), object("ServiceAccount", "web", "web")];
  const source = (url: string) => object("GitRepository", "apps", "flux", {}, { spec: { url, interval: url } });
  const image = { spec: { template: { spec: { containers: [{ image: "web:1" }] } } } };
  table(
    "is found",
    ({ release, wanted = [], stored = [], ...cluster }) => {
      const owners = new Owners(inventoryOf(cluster), { stored: new Set(stored), planned: [], isImport: false });
      return conflictsOf(withoutOwn({ name: "web", release, objects: wanted }, owners), owners).map(
        ({ subject, isElsewhere, isHarmless, obstacle }) =>
          [subject, isElsewhere && "elsewhere", isHarmless && "harmless", ...Object.values(obstacle ?? {})]
            .filter(Boolean)
            .join("; "),
      );
    },
    [
      ["not in an empty cluster", { release: web, wanted: [settings] }, []],
      ["as an object", { wanted: [settings], objects: [live(settings)] }, ["ConfigMap web/settings"]],
      ["as an object without a manager", { wanted: [settings], objects: [settings] }, ["ConfigMap web/settings"]],
      ["not as one that Orrery has applied", { wanted: [settings], objects: [live(settings, byOrrery)] }, []],
      ["not as one with only a name, which has no manager", { wanted: [bare], objects: [bare] }, []],
      ["as such an object with a manager", { wanted: [bare], objects: [live(bare)] }, ["ServiceAccount web/web"]],
      [
        "not as the namespace of Orrery's objects",
        { wanted: [namespace, bare, settings], objects: [live(namespace), bare, live(settings, byOrrery)] },
        [],
      ],
      [
        "as a namespace with objects that prove nothing",
        { wanted: [namespace, bare], objects: [live(namespace), bare] },
        ["Namespace web"],
      ],
      [
        "beside Orrery's objects",
        {
          wanted: [object("Namespace", "blog"), bare, settings],
          objects: [live(object("Namespace", "blog")), live(bare), live(settings, byOrrery)],
        },
        ["Namespace blog", "ServiceAccount web/web"],
      ],
      [
        "as an object that Git applies",
        { wanted: [settings], objects: [live(settings)], deliverers: [applying("ConfigMap", "settings", "web")] },
        ["ConfigMap web/settings; delivered; Application argocd/apps"],
      ],
      [
        "as a namespace that can be shared with Git",
        { wanted: [namespace], objects: [live(namespace)], deliverers: [applying("Namespace", "web")] },
        ["Namespace web"],
      ],
      [
        "as a source with another URL",
        { wanted: [source("a")], objects: [live(source("b"))] },
        ["GitRepository flux/apps; redirected; spec.url"],
      ],
      [
        "as a source with the same URL",
        { wanted: [source("a")], objects: [live(source("a"))] },
        ["GitRepository flux/apps"],
      ],
      [
        "as a Helm release, without its parts",
        { release: web, releases: [release("web")], workloads: [deployment("web", "web")] },
        ["Helm release web/web (chart web 1.9.0)"],
      ],
      [
        "as one of an unknown chart",
        { release: web, releases: [release("web", "web", { chart: undefined, version: undefined })] },
        ["Helm release web/web (chart unknown)"],
      ],
      ["not as one in the state", { release: web, releases: [release("web")], stored: ["web/web"] }, []],
      ["not as another chart", { release: web, releases: [release("blog")] }, []],
      [
        "not as another installation of this stack",
        { release: web, releases: [release("web", "old")], stored: ["old/web"] },
        [],
      ],
      [
        "as an independent installation, without its parts",
        {
          release: web,
          releases: [release("web", "old")],
          workloads: [deployment("web", "old", ofRelease("web", "old"))],
        },
        ["Helm release old/web (chart web 1.9.0); elsewhere; harmless"],
      ],
      [
        "as manifests beside an independent installation",
        { release: web, releases: [release("old", "old", { chart: "web" })], workloads: [deployment("web", "web")] },
        ["Helm release old/old (chart web 1.9.0); elsewhere; harmless", "Deployment web/web"],
      ],
      [
        "as a second installation of an operator",
        { release: planned("my-operator"), releases: [release("my-operator", "old")] },
        ["Helm release old/my-operator (chart my-operator 1.9.0); elsewhere"],
      ],
      [
        "as a second storage driver",
        { release: longhorn, releases: [release("longhorn", "old")] },
        /; elsewhere; second driver$/,
      ],
      [
        "not as such in the same namespace",
        { release: longhorn, releases: [release("old", "longhorn", { chart: "longhorn" })] },
        /; elsewhere$/,
      ],
      [
        "as the manifests of such a driver",
        { release: longhorn, workloads: [deployment("longhorn", "old")] },
        ["Deployment old/longhorn; elsewhere; second driver"],
      ],
      [
        "as a version that cannot be upgraded directly",
        { release: longhorn, releases: [release("longhorn", "longhorn", { version: "1.7.0+0123abc" })] },
        /; version; longhorn; 1.7.0; is upgraded one minor version at a time$/,
      ],
      [
        "without a version for another chart",
        { release: longhorn, releases: [release("longhorn", "longhorn", { chart: "a", version: "1.7.0" })] },
        /1.7.0\)$/,
      ],
      [
        "as the chart of an Application, with the parts that it applies",
        {
          release: web,
          deliverers: [installing("web")],
          workloads: [deployment("web", "web", ofRelease("web", "web"))],
        },
        [
          "Application argocd/web (chart web); delivered; Application argocd/web",
          "Deployment web/web; delivered; Application argocd/web",
        ],
      ],
      [
        "as a workload, with its image",
        { release: web, workloads: [{ ...deployment("web", "web"), ...image }] },
        ["Deployment web/web (image web:1)"],
      ],
      [
        "as another object of the chart",
        { release: { ...web, others: [settings] }, objects: [live(settings)] },
        ["ConfigMap web/settings"],
      ],
      ["not as Orrery's workload", { release: web, workloads: [deployment("web", "web", byOrrery)] }, []],
      [
        "not as another workload",
        { release: web, workloads: [deployment("blog", "web", { labels: { "helm.sh/chart": "web-ui-1.0.0" } })] },
        [],
      ],
      [
        "by the name of its workload",
        { release: { ...web, workloads: [deployment("server", "web")] }, workloads: [deployment("server", "old")] },
        ["Deployment old/server; elsewhere; harmless"],
      ],
      [
        "by the name of a chart without workloads",
        { release: { ...web, workloads: [] }, workloads: [deployment("web", "old")] },
        ["Deployment old/web; elsewhere; harmless"],
      ],
      [
        "by its name label",
        { release: web, workloads: [deployment("a", "old", { labels: { "app.kubernetes.io/name": "web" } })] },
        /^Deployment old\/a/,
      ],
      [
        "by its chart label",
        { release: web, workloads: [deployment("a", "old", { labels: { "helm.sh/chart": "web-10.2.0" } })] },
        /^Deployment old\/a/,
      ],
      [
        "as the workload of a second operator",
        { release: planned("my-operator"), workloads: [deployment("my-operator", "old")] },
        ["Deployment old/my-operator; elsewhere"],
      ],
      [
        "not as the CoreDNS of Talos",
        { release: planned("coredns"), workloads: [deployment("coredns", "coredns")] },
        [],
      ],
      [
        "as a CoreDNS of Helm",
        { release: planned("coredns"), workloads: [deployment("coredns", "coredns", ofRelease("dns", "coredns"))] },
        ["Deployment coredns/coredns"],
      ],
    ],
  );

  const old = [release("longhorn", "longhorn", { version: "1.7.0" })];
  const allowing = (allowFrom: unknown) => ({ entries: { longhorn: { chart: { allowFrom } } } });
  table(
    "is taken over",
    async ({ release, wanted = [], adopts = true, question, ...cluster }) => {
      const name = release?.name ?? "web";
      const footprints = [{ name, path: `addons.${name}`, release, objects: wanted }];
      // Like the cluster, it only returns what the request names.
      const read = async ({ objects, records, hasClusterWide }) =>
        inventoryOf({
          ...cluster,
          objects: cluster.objects?.filter((each) => objects.some((other) => idOfObject(other) === idOfObject(each))),
          releases: cluster.releases?.filter(({ isOld }) => records === "all" || (records === "current" && !isOld)),
          clusterWide: hasClusterWide ? cluster.clusterWide : [],
        });
      const stored = { outputs: [], addons: [] };
      const { foreign, refusals, warnings } = await findForeign(read, {
        footprints,
        stored,
        provided: [],
        adopt: adopts ? [name] : [],
        ...question,
      });
      return [
        ...refusals.map(({ hint }) => `refused: ${/Otherwise, (.*?): `up`/.exec(hint)[1]}`),
        ...warnings.map(({ message }) => message.replace(/.*; (adopt has \w+).*/, "$1")),
        ...foreign.map(() => "foreign"),
      ];
    },
    [
      ["never in an empty cluster", { release: web, adopts: false }, []],
      [
        "not by default",
        { release: web, releases: [release("web")], adopts: false },
        ["refused: add web to adopt", "foreign"],
      ],
      ["with `adopt`", { release: web, releases: [release("web")] }, ["adopt has web", "foreign"]],
      ["as an object", { wanted: [settings], objects: [live(settings)] }, ["adopt has web", "foreign"]],
      [
        "as an object of the chart",
        { release: { ...web, others: [settings] }, objects: [live(settings)] },
        ["adopt has web", "foreign"],
      ],
      [
        "with earlier revisions in an import",
        { release: web, releases: [release("web", "web", { isOld: true })], question: { isImport: true } },
        ["adopt has web", "foreign"],
      ],
      ["without them otherwise", { release: web, releases: [release("web", "web", { isOld: true })] }, []],
      [
        "never if it is independent",
        { release: web, releases: [release("web", "old")], adopts: false },
        ["is installed in addition to the Helm release old/web (chart web 1.9.0)"],
      ],
      [
        "not if that one has objects for the whole cluster",
        {
          release: web,
          releases: [release("web", "old")],
          clusterWide: [object("Webhook", "a", undefined, ofRelease("web", "old"))],
          adopts: false,
        },
        ["refused: add web to adopt", "foreign"],
      ],
      [
        "not from Argo CD",
        { release: web, deliverers: [installing("web")] },
        ["refused: stop the Application argocd/web from managing them, without pruning", "foreign"],
      ],
      [
        "not with another source",
        { wanted: [source("a")], objects: [live(source("b"))] },
        /^refused: keep the spec.url of the GitRepository flux\/apps/,
      ],
      [
        "not beside a second driver",
        { release: longhorn, releases: [release("longhorn", "old")] },
        /^refused: move the data/,
      ],
      [
        "not from a distant version",
        { release: longhorn, releases: old },
        /^refused: set addons.longhorn.chart.version to 1.7.0/,
      ],
      [
        "from that version with `allowFrom`",
        { release: longhorn, releases: old, question: allowing("v1.7.0") },
        ["adopt has longhorn", "foreign"],
      ],
      [
        "not if that has another version",
        { release: longhorn, releases: old, question: allowing("1.6.0") },
        /^refused: set addons/,
      ],
    ],
  );
});

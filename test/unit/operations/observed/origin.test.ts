import assert from "node:assert/strict";
import { isOfAddon, originOf, releaseAnnotations } from "../../../../src/operations/observed/origin.ts";
import {
  application,
  byArgo,
  byFlux,
  byHelm,
  bySveltos,
  inWave,
  managedBy,
  marked,
  ofOrrery,
  ownedBy,
} from "../../../support/marked-objects.ts";

const web = (...marks) => marked("apps/v1/Deployment shop/web", ...marks);
const tracked = (id: string) => ({ annotations: { "argocd.argoproj.io/tracking-id": id } });
const instance = (name: string, key = "app.kubernetes.io") => ({ labels: { [`${key}/instance`]: name } });
const skip = "SkipDryRunOnMissingResource=true";

describe("the origin of an object", () => {
  const owner = ownedBy(marked("example.net/v1/Shop shop/main"));
  const ofHelmRelease = { labels: { "helm.toolkit.fluxcd.io/name": "redis" } };
  const [argo, derived] = [managedBy("kubelet", "argocd-controller"), { kind: "controller", isDerived: true }];
  const redis = { name: "redis", namespace: "shop" };
  const [user, orrery] = [{ kind: "user" }, { kind: "orrery" }];
  const cases = [
    ["no marks", web(), user],
    ["kubectl", web(managedBy("kubelet", "kubectl-create")), { kind: "user", tool: "kubectl-create" }],
    ["a Pulumi program", web(managedBy("kubelet", "pulumi-kubernetes-1a")), user],
    ["an operator, and an edit", web(managedBy("operator", "kubectl-patch")), { kind: "controller" }],
    ["an owner", web(owner), derived],
    ["no owner left", web(ownedBy()), user],
    ["an owner, and its copied marks", web(owner, byHelm("shop/redis")), { ...derived, release: redis }],
    ["Helm", web(byHelm("shop/redis")), { kind: "helm", release: redis }],
    [
      "the annotations that Orrery restores",
      web({ annotations: releaseAnnotations("redis", "shop") }),
      { kind: "helm", release: redis },
    ],
    [
      "the labels of Helm's record",
      web({ labels: { owner: "helm", name: "redis" } }),
      { kind: "helm", release: redis },
    ],
    ["another owner label", web({ labels: { owner: "team", name: "redis" } }), user],
    ["Helm's owner label alone", web({ labels: { owner: "helm" } }), user],
    ["a HelmRelease", web(byHelm("shop/redis"), ofHelmRelease), { kind: "helm", release: redis, helmRelease: "redis" }],
    [
      "the kind HelmChart, for a HelmRelease",
      marked("x/v1/HelmChart a/b", ofHelmRelease),
      { ...derived, helmRelease: "redis" },
    ],
    ["the kind HelmChart", marked("x/v1/HelmChart a/b"), user],
    ["Rook, for its driver", marked("csi.ceph.io/v1/Driver a/b", managedBy("rook")), derived],
    ["Rook, for another kind", web(managedBy("rook")), { kind: "controller" }],
    ["the kind of Rook's driver", marked("csi.ceph.io/v1/Driver a/b"), user],
    ["a tracking ID", web(byArgo("shop")), { kind: "argocd", application: "shop" }],
    [
      "a tracking ID, and no namespace",
      marked("v1/Namespace shop", byArgo("shop")),
      { kind: "argocd", application: "shop" },
    ],
    [
      "a tracking ID, and a colon in its name",
      marked("rbac/v1/Role a/b:c", byArgo("shop")),
      { kind: "argocd", application: "shop" },
    ],
    ["an Application in any namespace", web(byArgo("team_shop")), { kind: "argocd", application: "team/shop" }],
    ["an Argo CD in another namespace", web(byArgo("argocd_shop")), { kind: "argocd", application: "shop" }],
    [
      "an installation ID",
      web(byArgo("shop"), { annotations: { "argocd.argoproj.io/installation-id": "b" } }),
      { kind: "argocd", application: "shop" },
    ],
    ...[
      "x/Deployment:shop/web",
      "apps/ReplicaSet:shop/web",
      "apps/Deployment:blog/web",
      "apps/Deployment:shop/api",
      "web",
    ].map((other) => [`the tracking ID of ${other}`, web(tracked(`shop:${other}`)), user]),
    [
      "Argo CD's tracking label",
      web(instance("team_shop", "argocd.argoproj.io")),
      { kind: "argocd", application: "team/shop" },
    ],
    [
      "the default tracking label",
      web(instance("shop"), argo),
      { kind: "argocd", application: "shop", tool: "argocd-controller" },
    ],
    ["that label from a chart", web(instance("shop"), managedBy("helm")), { kind: "user", tool: "helm" }],
    [
      "that label and a tracking ID",
      web(instance("chart"), byArgo("shop"), argo),
      { kind: "argocd", application: "shop", tool: "argocd-controller" },
    ],
    [
      "that label on a CRD",
      marked("x/v1/CustomResourceDefinition a", instance("shop"), argo),
      { kind: "user", tool: "argocd-controller" },
    ],
    [
      "Helm, and then Argo CD",
      web(byHelm("shop/redis"), byArgo("shop")),
      { kind: "helm", release: redis, application: "shop" },
    ],
    ["a Kustomization", web(byFlux("shop")), { kind: "flux", kustomization: "shop" }],
    ["a tenant's Kustomization", web(byFlux("shop", "team")), { kind: "flux", kustomization: "team/shop" }],
    ["a ClusterProfile", web(bySveltos("shop")), { kind: "sveltos", profile: "shop" }],
    ["a Profile", web(bySveltos("shop", "Profile")), { kind: "sveltos", profile: "Profile/shop" }],
    [
      "the profile of an event",
      web(bySveltos("sveltos-0123456789abcdefghij")),
      { ...derived, profile: "sveltos-0123456789abcdefghij" },
    ],
    ...["my-sveltos-0123456789abcdefghij", "sveltos-0123456789abcdefghijk"].map((profile) => [
      `the profile ${profile}`,
      web(bySveltos(profile)),
      { kind: "sveltos", profile },
    ]),
    ["Orrery's label", web(ofOrrery, byFlux("flux-system")), { kind: "orrery", kustomization: "flux-system" }],
    ["another value of that label", web({ labels: { "app.kubernetes.io/part-of": "shop" } }), user],
    ["the wave of an add-on", web(inWave(-99)), orrery],
    ["the wave of a downstream cluster", web(inWave(999, skip)), orrery],
    ["that wave, and a further option", web(inWave(999, `Replace=true,${skip}`)), orrery],
    ["an earlier wave", web(inWave(998, skip)), user],
    ["a late wave, and other options", web(inWave(999, "Replace=true")), user],
    ["options before those of an add-on", web(inWave(1, `Replace=true,Prune=false,${skip}`)), user],
    ["options after those of an add-on", web(inWave(1, `Prune=false,${skip},Replace=true`)), user],
    ["no number as its wave", web(inWave("first")), user],
    [
      "a wave from Pulumi",
      web(inWave(1), managedBy("kubectl", "pulumi-kubernetes-1a")),
      { kind: "orrery", tool: "kubectl" },
    ],
    [
      "a wave from Argo CD, which does not track it",
      web(inWave(1), argo),
      { kind: "orrery", tool: "argocd-controller" },
    ],
    ["a wave from kubectl", web(inWave(1), managedBy("kubectl")), { kind: "user", tool: "kubectl" }],
    ["a wave from Helm", web(inWave(1), byHelm("shop/redis")), { kind: "helm", release: redis }],
    ["a wave from Sveltos", web(inWave(1), bySveltos("shop")), { kind: "sveltos", profile: "shop" }],
    ["a wave from Flux", web(inWave(1), byFlux("shop")), { kind: "flux", kustomization: "shop" }],
    [
      "a downstream wave from Flux",
      web(inWave(1000, skip), byFlux("downstream")),
      { kind: "orrery", kustomization: "downstream" },
    ],
    ["a copied wave", web(inWave(1), tracked("shop:x/Shop:shop/main")), user],
  ];
  for (const [title, object, expected] of cases) {
    it(`is ${expected.kind} with ${title}`, () => {
      const found = Object.entries(originOf(object)).filter(([, value]) => value);
      assert.deepEqual(Object.fromEntries(found), expected);
    });
  }

  const reading = (source: object, name = "root", ...marks) =>
    application(`argocd/${name}`, { spec: { source } }, ...marks);
  const [files, path] = ["{platform/*,downstream/*}", "clusters/sol/apps"];
  const addonOf = (parent: string) => application("argocd/redis", ofOrrery, byArgo(parent));
  const generated = ownedBy(
    marked("x/v1/Team argocd/other"),
    marked("argoproj.io/v1alpha1/ApplicationSet argocd/apps"),
  );
  const applications = [
    [
      "Orrery's Application for the platform",
      "platform",
      [reading({ path: "x", directory: { include: files } }, "platform")],
      true,
    ],
    [
      "Orrery's Application for the user's files",
      "apps",
      [reading({ path, directory: { exclude: files } }, "apps"), addonOf("apps")],
      false,
    ],
    ["the single Application of an earlier release", "apps", [reading({ path }, "apps")], true],
    ["that Application with another path", "apps", [reading({ path: "x" }, "apps"), addonOf("apps")], true],
    [
      "Orrery's Application for a rendered folder",
      "downstream",
      [reading({ path: "x/downstream" }, "downstream", generated)],
      true,
    ],
    [
      "Orrery's Application for the user's folder",
      "shop",
      [reading({ path: `${path}/shop` }, "shop", generated)],
      false,
    ],
    ["the user's Application for the rendered add-ons", "root", [reading({ path: `${path}/platform` })], true],
    ["the user's Application for the rendered clusters", "root", [reading({ path: `${path}/downstream/` })], true],
    [
      "the user's Application",
      "root",
      [reading({ path: "shop" }), addonOf("platform"), application("argocd/b", byArgo("root"))],
      false,
    ],
    ["the user's Application with Orrery's name", "platform", [reading({ path: "platform" }, "platform")], false],
    [
      "such an Application of an ApplicationSet",
      "platform",
      [reading({}, "platform", ownedBy(marked("x/v1/ApplicationSet argocd/infra")))],
      false,
    ],
    ["such an Application in another namespace", "team_platform", [reading({ path }, "platform")], false],
    ["Orrery's deleted Application", "platform", [marked("x/v1/Kustomization argocd/platform"), reading({})], true],
    ["the user's deleted Application", "shop", [reading({ path })], false],
  ];
  for (const [title, name, deliverers, isOurs] of applications) {
    it(`is ${isOurs ? "orrery" : "argocd"} with a wave from ${title}`, () => {
      assert.equal(originOf(web(inWave(3), byArgo(name)), deliverers).kind, isOurs ? "orrery" : "argocd");
    });
  }
});

describe("an object of the add-on redis in the namespace cache", () => {
  const redis = { name: "redis", namespace: "cache" };
  const cases = [
    ["its release", byHelm("cache/redis"), true],
    ["another release", byHelm("cache/valkey"), false],
    ["its release's name in another namespace", byHelm("shop/redis"), false],
    ["that, if the add-on's namespace is unknown", byHelm("shop/redis"), true, { addon: { name: "redis" } }],
    ["its release's name without a namespace", byHelm("redis"), true],
    ["its Application", byArgo("redis"), true, { deliverers: [application("argocd/redis", ofOrrery)] }],
    ["its deleted Application", byArgo("redis"), true],
    ["the user's Application with its name", byArgo("redis"), false, { deliverers: [application("argocd/redis")] }],
    ["its Application's name in another namespace", byArgo("team_redis"), false],
    ["its Application for a downstream cluster", byArgo("media-redis"), true, { cluster: "media" }],
    ["an Application inside a downstream cluster", byArgo("redis"), false, { cluster: "media" }],
    ["its Kustomization", byFlux("redis-objects"), true],
    ["its Kustomization before the chart", byFlux("redis-before"), true],
    ["a Kustomization with its name", byFlux("redis"), false],
    ["its Kustomization's name in another namespace", byFlux("redis-objects", "team"), false],
    ["its ClusterProfile", bySveltos("redis"), true],
    ["the ClusterProfile of its objects", bySveltos("redis-objects"), true],
    ["a Profile with its name", bySveltos("redis", "Profile"), false],
  ];
  for (const [title, mark, expected, { addon = redis, cluster, deliverers } = {}] of cases) {
    it(`${expected ? "can come" : "does not come"} from ${title}`, () => {
      assert.equal(isOfAddon(originOf(web(mark), deliverers), addon, cluster), expected);
    });
  }
});

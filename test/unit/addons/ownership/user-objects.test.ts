import assert from "node:assert/strict";
import {
  namespaceDeletionProblem,
  recreationOf,
  userObjectsIn,
} from "../../../../src/addons/ownership/user-objects.ts";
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

const kubectl = managedBy("kubectl-create");
const secret = (...marks) => marked("v1/Secret media/login", ...marks);
const workload = (name: string, ...managers: string[]) =>
  marked(`apps/v1/Deployment media/${name}`, managedBy(...managers));

describe("the user's objects in a namespace", () => {
  const [login, release] = ["Secret login", "Helm release media/redis"];
  const record = (status: string, ...managers: string[]) =>
    secret({ labels: { owner: "helm", name: "redis", status } }, managedBy(...managers));
  const label = (key: string, value: string) => ({ labels: { [`app.kubernetes.io/${key}`]: value } });
  const [redis, stored] = [
    { addons: ["other", "redis"] },
    (...places) => ({ outputs: places.map((namespace) => ({ name: "redis", namespace })) }),
  ];
  const chartIn = (namespace: string) =>
    application("argocd/redis", ofOrrery, { spec: { source: { chart: "redis" }, destination: { namespace } } });
  const flux = (name: string, ...marks) => ({
    deliverers: [marked(`x/v1/Kustomization flux-system/${name}`, ...marks)],
  });
  const ofInstance = secret(kubectl, label("instance", "redis"));
  const cases = [
    ["what kubectl has created", secret(kubectl), login],
    ["an object in the state", secret(kubectl), undefined, { outputs: [secret()] }],
    ["an object with an owner", secret(kubectl, ownedBy(workload("web")))],
    ["an object that is being deleted", secret(kubectl, { metadata: { deletionTimestamp: "now" } })],
    ["a hook", secret(kubectl, { annotations: { "helm.sh/hook": "test" } })],
    ["a claim", marked("v1/PersistentVolumeClaim media/data", kubectl)],
    ["the default ServiceAccount", marked("v1/ServiceAccount media/default", kubectl)],
    ["a rendered object", secret(inWave(1), byArgo("platform"), managedBy("argocd-controller"))],
    [
      "an object that an earlier release has rendered",
      secret(inWave(1), byArgo("apps")),
      undefined,
      { deliverers: [application("argocd/apps", { spec: { source: { path: "clusters/sol/apps" } } })] },
    ],
    ["the user's object with the same annotations", secret(inWave(1), byArgo("shop")), login],
    [
      "such an object with a tracking label",
      secret(inWave(1), label("instance", "shop"), managedBy("argocd-controller")),
      login,
    ],
    ["such an object from kubectl", secret(inWave(1), kubectl), login],
    ["another release", secret(byHelm("media/redis")), release, { addons: ["other"] }],
    ["the record of another release", record("deployed", "pulumi-kubernetes"), release],
    ["the record of the user's interrupted installation", record("pending-install", "helm"), release],
    ["the record of the stack's interrupted installation", record("pending-install", "x", "pulumi-kubernetes")],
    ["a stored release", secret(byHelm("shop/redis")), undefined, stored("shop")],
    ["a release that only Git has managed", secret(byHelm("media/redis")), undefined, redis],
    ["that release's name in another namespace", secret(byHelm("shop/redis")), "Helm release shop/redis", redis],
    [
      "a release with the name of an add-on elsewhere",
      secret(byHelm("media/redis")),
      release,
      { ...redis, ...stored("shop") },
    ],
    ["that, if Argo CD installs the add-on", secret(byHelm("media/redis")), release, { deliverers: [chartIn("shop")] }],
    [
      "a release that Argo CD has adopted",
      secret(byHelm("media/redis")),
      undefined,
      { deliverers: [chartIn("media")] },
    ],
    [
      "a release beside another add-on's",
      secret(byHelm("media/redis")),
      undefined,
      { ...redis, outputs: [{ name: "other", namespace: "shop" }] },
    ],
    ["an object of an add-on's Application", secret(byArgo("redis")), undefined, redis],
    [
      "that of the user's Application with its name",
      secret(byArgo("redis")),
      login,
      { ...redis, deliverers: [application("argocd/redis")] },
    ],
    [
      "an object of the add-on that the namespace is named after",
      marked("v1/Secret reloader/a", byArgo("reloader")),
      undefined,
      { namespace: "reloader" },
    ],
    ["an object with the name of another add-on of the catalogue", secret(byArgo("reloader")), login],
    [
      "an object of an add-on's Kustomization",
      secret(byFlux("redis-objects")),
      undefined,
      flux("redis-objects", ofOrrery),
    ],
    ["an object of the user's Kustomization", secret(byFlux("redis-objects")), login, flux("redis-objects")],
    ["an object of an add-on's ClusterProfile", secret(bySveltos("redis-objects")), undefined, redis],
    ["an object of the user's ClusterProfile", secret(bySveltos("shop")), login, redis],
    ["what a chart's job has created", secret(kubectl, label("managed-by", "Redis")), undefined, redis],
    ["what a tool with a longer name has created", secret(kubectl, label("managed-by", "redisson")), login, redis],
    ["an instance of an add-on", ofInstance, undefined, stored("media")],
    ["an instance of an add-on that is moving", ofInstance, undefined, stored("shop", "media")],
    ["an instance with the name of an add-on elsewhere", ofInstance, login, stored("shop")],
    ["an object of another Pulumi program", secret(managedBy("x", "pulumi-kubernetes-1a")), login],
    ["an object of the provider's Helm", secret(managedBy("pulumi-kubernetes"))],
    ["a retained key", marked("v1/Secret media/openbao-unseal", managedBy("pulumi-kubernetes-1a"))],
    ["a Secret of an unknown client", secret(managedBy("x"))],
    ["a workload of an unknown client", workload("web", "x", "kube-controller-manager"), "Deployment web"],
    ["a workload of an operator", workload("web", "x", "shop-operator")],
    ["a workload that an add-on has created", workload("web", "redis"), undefined, redis],
    ["a workload with an add-on's name", workload("redis-agent", "x"), undefined, redis],
    ["a workload that is a manager", workload("share-manager", "x")],
  ];
  for (const [
    title,
    object,
    expected,
    { namespace = "media", deliverers = [], outputs = [], addons = [] } = {},
  ] of cases) {
    it(`${expected ? "include" : "exclude"} ${title}`, () => {
      assert.deepEqual(
        userObjectsIn({ namespace, objects: [object], deliverers }, { outputs, addons }),
        expected ? [expected] : [],
      );
    });
  }

  it("are sorted, with one entry for each release", () => {
    const objects = [secret(kubectl), record("deployed", "helm"), secret(byHelm("media/redis"))];
    assert.deepEqual(userObjectsIn({ namespace: "media", objects, deliverers: [] }, { outputs: [], addons: [] }), [
      release,
      login,
    ]);
  });
});

describe("the deletion of a namespace", () => {
  const contents = (marks, ...objects) => ({
    namespace: "media",
    live: marks && marked("v1/Namespace media", ...marks),
    objects,
    deliverers: [],
  });
  const problem = (name: string, found) =>
    namespaceDeletionProblem("sol", `urn::${name}`, found, { outputs: [], addons: [] });
  const keep = "restore its add-on with `keepNamespace: true`, run `up`, and then remove the add-on";

  it("is allowed if it is empty", () => assert.equal(problem("sol-namespace-media", contents([])), undefined));

  it("is refused with the user's objects, with a way to keep it", () => {
    const found = contents([], secret(kubectl));
    assert.equal(
      problem("sol-namespace-media", found),
      `cannot delete namespace media: it has objects that no add-on has created: Secret login; delete them, or keep the namespace: ${keep}`,
    );
    assert.match(problem("sol-shop-media", found), /pulumi state delete 'urn::sol-shop-media' --target-dependents$/);
  });

  it("is refused if the user has created it again", () => {
    assert.equal(
      problem("sol-namespace-media", contents([kubectl])),
      `cannot delete namespace media: kubectl-create has created or replaced it, and not this stack; to keep it, ${keep}`,
    );
  });

  const argo = managedBy("argocd-controller");
  for (const [title, marks, isRecreated] of [
    ["it no longer exists", undefined, false],
    ["Pulumi has applied it too", [managedBy("kubectl", "pulumi-kubernetes-1a")], false],
    ["it is rendered", [argo, inWave(999), byArgo("platform")], false],
    ["the user's Application has the same annotations", [argo, inWave(999), byArgo("shop")], true],
  ]) {
    it(`${isRecreated ? "finds" : "does not find"} another creator if ${title}`, () => {
      assert.equal(recreationOf(contents(marks)) !== undefined, isRecreated);
    });
  }
});

import assert from "node:assert/strict";
import { releasesOwning, typesFor, usersOf } from "../../../../../src/program/guards/references/users.ts";
import { withdrawalsOf } from "../../../../../src/program/guards/references/withdrawals.ts";
import {
  application,
  byArgo,
  byFlux,
  byHelm,
  inWave,
  managedBy,
  marked,
  ofOrrery,
  ownedBy,
} from "../../../../support/marked-objects.ts";
import { listing } from "./site.ts";

/** Returns the users of what a change takes away. A question mark follows those that may change. */
function users(change: object, objects: object[]): string {
  const full = { nodes: [], provided: [], after: [], hasNewChart: () => false, ...change };
  const withdrawals = withdrawalsOf(full);
  const live = listing(objects, typesFor(withdrawals));
  return withdrawals
    .flatMap((each) => usersOf(each, full, live))
    .map(({ object, mayChange }) => `${object.kind}${mayChange ? "?" : ""}`)
    .join(" ");
}

const addon = (name: string, objects: object[] = [], namespace = name) => ({ name, namespace, objects });

describe("the users of a device plugin", () => {
  const gpu = [{ resources: { limits: { "gpu.intel.com/i915": 1 } } }];
  const template = (spec: object = { containers: gpu }, replicas = 1) => ({ spec: { replicas, template: { spec } } });
  const deployment = marked("apps/v1/Deployment shop/web", template());
  const rollout = marked("argoproj.io/v1alpha1/Rollout shop/web", template());
  const set = (...marks) => marked("apps/v1/ReplicaSet shop/web-1", template(), ...marks);
  const podOf = (...owners) => marked("v1/Pod shop/web-1-a", { spec: { containers: gpu } }, ownedBy(...owners));
  const edited = marked("apps/v1/Deployment shop/web", template({}));
  const database = marked("apps/v1/StatefulSet shop/db", template());
  const cases = [
    ["a Deployment, without its pods", [deployment, set(ownedBy(deployment)), podOf(set())], "Deployment"],
    ["a Rollout, without its pods", [rollout, set(ownedBy(rollout)), podOf(set())], "Rollout"],
    ["a bare ReplicaSet", [set(), podOf(set())], "ReplicaSet"],
    [
      "the ReplicaSet of an unknown controller",
      [deployment, set(ownedBy(marked("x/v1/Deployment shop/web")))],
      "Deployment ReplicaSet",
    ],
    ["the pod of another project's StatefulSet", [podOf(marked("apps.kruise.io/v1/StatefulSet shop/db"))], "Pod"],
    ["a StatefulSet, without its pods", [database, podOf(database)], "StatefulSet"],
    ["a pod whose owner is of another kind", [deployment, podOf(deployment)], "Pod Deployment"],
    ["a pod with several owners", [deployment, set(), podOf(deployment, set())], "Deployment ReplicaSet"],
    ["a revision that still runs", [edited, set(ownedBy(edited))], "ReplicaSet"],
    ["no revision that has ended", [edited, set(ownedBy(edited), template(undefined, 0))], ""],
    ["no pod whose template is harmless", [set(template({})), podOf(set())], ""],
    ["an init container", [marked("apps/v1/Deployment shop/web", template({ initContainers: gpu }))], "Deployment"],
  ];
  for (const [title, objects, expected] of cases) {
    it(`include ${title}`, () => {
      assert.equal(users({ before: [{ ...addon("intel-device-plugins"), values: {} }] }, objects), expected);
    });
  }
});

describe("the users of a store or an issuer", () => {
  const group = "external-secrets.io/v1";
  const [store, shared] = [marked(`${group}/SecretStore shop/safe`), marked(`${group}/ClusterSecretStore safe`)];
  function secrets(kind: string, ...marks) {
    const spec = { secretStoreRef: { name: "safe", kind } };
    const parent = marked(`${group}/ClusterExternalSecret login`, { spec: { externalSecretSpec: spec } }, ...marks);
    return [parent, marked(`${group}/ExternalSecret shop/login`, { spec }, ownedBy(parent))];
  }
  const local = secrets("SecretStore");
  const manifest = (spec = local[0].spec) =>
    addon("logins", [marked(`${group}/ClusterExternalSecret logins/login`, { spec })]);
  const chart = secrets("SecretStore", byHelm("logins/logins"));
  const issuer = marked("cert-manager.io/v1/ClusterIssuer ca");
  function certified(annotations: object) {
    const ingress = marked("networking.k8s.io/v1/Ingress shop/web", { annotations });
    const spec = { issuerRef: { name: "ca", kind: "ClusterIssuer" } };
    return [ingress, marked("cert-manager.io/v1/Certificate shop/web", { spec }, ownedBy(ingress))];
  }
  const cases = [
    ["a ClusterExternalSecret in a SecretStore's namespace", store, local, "ExternalSecret"],
    ["a ClusterExternalSecret, without its parts", shared, secrets("ClusterSecretStore"), "ClusterExternalSecret"],
    ["one in a manifest that stays", store, local, "ExternalSecret", [manifest()], [manifest()]],
    ["one in a manifest that changes", store, local, "ExternalSecret?", [manifest()], [manifest({})]],
    ["none in a manifest that is deleted", store, local, "", [manifest()]],
    ["one in a chart that changes", store, chart, "ExternalSecret?", [addon("logins")], [addon("logins")]],
    ["none in a chart that is uninstalled", store, chart, "", [addon("logins")]],
    ["an Ingress, without its Certificate", issuer, certified({ "cert-manager.io/cluster-issuer": "ca" }), "Ingress"],
    [
      "the Certificate of an Ingress with the default issuer",
      issuer,
      certified({ "kubernetes.io/tls-acme": "true" }),
      "Certificate",
    ],
  ];
  for (const [title, provider, objects, expected, before = [], after = []] of cases) {
    it(`include ${title}`, () => {
      const hasNewChart = () => objects === chart;
      assert.equal(
        users({ before: [addon("safe", [provider]), ...before], after, hasNewChart }, [provider, ...objects]),
        expected,
      );
    });
  }
});

describe("a route whose Gateway is removed", () => {
  const gateway = marked("gateway.networking.k8s.io/v1/Gateway shop/public", {
    spec: { listeners: [{ name: "a", port: 80, protocol: "HTTP" }] },
  });
  const route = (...marks) =>
    marked("gateway.networking.k8s.io/v1/HTTPRoute shop/web", { spec: { parentRefs: [{ name: "public" }] } }, ...marks);
  const id = new Set(["shop_web_gateway.networking.k8s.io_HTTPRoute"]);
  const [redis, shop, none] = [addon("redis"), addon("shop"), new Set()];
  const leaves = (...before) => ({ before });
  const stays = (each, isNew = false) => ({
    before: [each],
    after: [addon("other"), each],
    hasNewChart: (name) => isNew && name === each.name,
  });
  const site = (spec: object) => marked("x/v1/Site shop/main", { spec });
  const [ofSite, edit] = [
    ownedBy(site({})),
    (one, other) => ({ before: [addon("a", one)], after: [addon("a", other)] }),
  ];
  const oldApps = application("argocd/apps", { spec: { source: { path: "clusters/sol/apps" } } });
  const cases = [
    ["the user has created it", route(), "stays"],
    ["the user's Application has the annotations of a rendered object", route(inWave(1), byArgo("shop")), "stays"],
    ["it is rendered", route(inWave(1), byArgo("platform")), "goes"],
    ["an earlier release has rendered it", route(inWave(1), byArgo("apps")), "goes", { others: [oldApps] }],
    ["its release leaves", route(byHelm("redis/redis")), "goes", leaves(redis)],
    ["an add-on with its release's name leaves", route(byHelm("shop/redis")), "stays", leaves(redis)],
    ["an add-on with its release's name changes", route(byHelm("shop/redis")), "stays", stays(redis, true)],
    ["its release stays", route(byHelm("redis/redis")), "stays", stays(redis)],
    ["its release changes", route(byHelm("redis/redis")), "may change", stays(redis, true)],
    [
      "its Application leaves",
      route(byArgo("redis")),
      "goes",
      { ...leaves(redis), others: [application("argocd/redis", ofOrrery)] },
    ],
    [
      "an add-on with its Application's name leaves",
      route(byArgo("redis")),
      "stays",
      { ...leaves(redis), others: [application("argocd/redis")] },
    ],
    [
      "its downstream Application changes",
      route(byArgo("media-redis")),
      "may change",
      { ...stays(redis, true), cluster: "media" },
    ],
    ["its Kustomization leaves", route(byFlux("redis-objects")), "goes", leaves(redis)],
    ["its manifest stays", route(), "stays", edit([route()], [route()])],
    ["its manifest is deleted", route(), "goes", edit([route()], [])],
    ["its manifest gets another parent", route(), "goes", edit([route()], [route({ spec: {} })])],
    ["a component has created it", route(), "goes", { stored: { ofOrrery: id, ofProgram: id } }],
    ["the user's program has created it", route(), "may change", { stored: { ofOrrery: none, ofProgram: id } }],
    ["its owner is deleted", route(ofSite), "goes", edit([site({})], [])],
    ["its owner stays", route(ofSite), "stays", edit([site({ a: 1 })], [site({ a: 1 })])],
    ["its owner is adopted", route(ofSite), "stays", edit([], [site({ a: 1 })])],
    ["its owner changes", route(ofSite), "may change", edit([site({ a: 1 })], [site({ a: 2 })])],
    [
      "its owner is beside a chart that leaves",
      route(ofSite),
      "may change",
      { before: [shop, addon("b", [], "shop")], after: [addon("b", [], "shop")] },
    ],
    ["its owner is beside a chart that changes", route(ofSite), "may change", stays(shop, true)],
    ["its owner is beside a chart that stays", route(ofSite), "stays", stays(shop)],
    ["it has no owner beside a chart that changes", route(), "stays", stays(shop, true)],
    ["a chart elsewhere changes", route(ofSite), "stays", stays(redis, true)],
  ];
  for (const [title, object, fate, { before = [], others = [], ...change } = {}] of cases) {
    it(`${fate} if ${title}`, () => {
      const found = users({ before: [addon("edge", [gateway]), ...before], ...change }, [gateway, object, ...others]);
      assert.equal(found, { stays: "HTTPRoute", "may change": "HTTPRoute?", goes: "" }[fate]);
    });
  }

  it("stays if its owner is beside a chart in a namespace that everything shares", () => {
    const inDefault = { metadata: { namespace: "default" } };
    const moved = { ...gateway, metadata: { name: "public", namespace: "default" } };
    assert.equal(
      users({ before: [addon("edge", [moved], "default")] }, [moved, route(ofSite, inDefault)]),
      "HTTPRoute",
    );
  });

  it("loses nothing if the live Gateway no longer serves it", () => {
    const narrowed = { ...gateway, spec: { listeners: [] } };
    for (const live of [[], [narrowed]])
      assert.equal(users({ before: [addon("edge", [gateway])] }, [...live, route()]), "");
  });

  it("keeps it if a release has adopted that Gateway", () => {
    const withdrawals = withdrawalsOf({ before: [addon("edge", [gateway])], after: [], provided: [] });
    const adopted = marked("gateway.networking.k8s.io/v1/Gateway shop/public", byHelm("shop/edge"));
    const owners = (...objects) => releasesOwning(withdrawals, new Map([["all", objects]]));
    assert.deepEqual([owners(adopted, route(byHelm("shop/web"))), owners(gateway)], [["edge"], []]);
  });
});

describe("the users of a controller", () => {
  const certificate = (namespace: string, ...marks) =>
    marked(`cert-manager.io/v1/Certificate ${namespace}/web`, ...marks);
  const cases = [
    ["the user's object", certificate("shop", managedBy("kubectl")), true],
    [
      "an object of the user's release",
      certificate("shop", byHelm("shop/web"), managedBy("terraform-provider-helm")),
      true,
    ],
    ["an operator's object", certificate("shop", managedBy("operator")), false],
    ["an object with an owner", certificate("shop", ownedBy(marked("x/v1/Site shop/a"))), false],
    ["an object in its namespace", certificate("pki"), false, "pki"],
    ["an object in its usual namespace, if it runs elsewhere", certificate("cert-manager"), true, "pki"],
    ["an object in its usual namespace", certificate("cert-manager"), false],
  ];
  for (const [title, object, isUser, namespace] of cases) {
    it(`${isUser ? "include" : "exclude"} ${title}`, () => {
      const before = [addon("shop"), { name: "cert-manager", namespace, objects: [] }];
      assert.equal(users({ before, after: [before[0]] }, [object]), isUser ? "Certificate" : "");
    });
  }
});

describe("a Service whose announcement gets a node selector", () => {
  const policy = (matchLabels?: object) =>
    marked("cilium.io/v2/CiliumL2AnnouncementPolicy default", {
      spec: { loadBalancerIPs: true, nodeSelector: { matchLabels } },
    });
  const service = marked("v1/Service shop/web", {
    spec: { type: "LoadBalancer" },
    status: { loadBalancer: { ingress: [{ ip: "10.0.0.1" }] } },
  });
  const planned = (labels: object) => ({ name: "wk", role: "worker", settings: { labels } });
  const node = (name: string, labels?: object) => marked(`v1/Node ${name}`, { labels });
  const edge = { edge: "yes" };
  const cases = [
    ["no node has the label", [planned({})], [node("a")], "Service"],
    ["a planned node has it", [planned({}), planned(edge)], [], ""],
    ["a running node has it", [], [node("a"), node("b", edge)], ""],
    ["there are no nodes", [], [], "Service"],
    [
      "the user's own policy announces it",
      [],
      [marked("cilium.io/v2/CiliumL2AnnouncementPolicy mine", { spec: policy().spec })],
      "",
    ],
  ];
  for (const [title, nodes, live, expected] of cases) {
    it(`${expected ? "loses" : "keeps"} it if ${title}`, () => {
      const change = { before: [addon("cilium", [policy()])], after: [addon("cilium", [policy(edge)])], nodes };
      assert.equal(users(change, [policy(), service, ...live]), expected);
    });
  }
});

import assert from "node:assert/strict";
import { controllerOf } from "../../../../src/operations/references/controllers.ts";
import { ruleOf, rules, typesOfProvider } from "../../../../src/operations/references/rules.ts";
import { marked } from "../../../support/marked-objects.ts";

const user = (spec: object, kind = "Thing", ...marks) => marked(`example.net/v1/${kind} shop/user`, { spec }, ...marks);
const annotated = (annotations: object, kind?: string) => user({}, kind, { annotations });

describe("an object that refers to a name", () => {
  const template = (spec: object, metadata?: object) => ({ template: { spec, metadata } });
  const high = { priorityClassName: "high" };
  const pod = (phase: string) => user(high, "Pod", { status: { phase } });
  const networks = (text: string) => user(template({}, { annotations: { "k8s.v1.cni.cncf.io/networks": text } }));
  const limits = (key: string, name: string) => user(template({ [key]: [{ resources: { limits: { [name]: 1 } } }] }));
  const metrics = (...types: string[]) => user({ metrics: types.map((type) => ({ type })) });
  const issuer = (issuerRef: object) => user({ issuerRef });
  const shim = (more: object) => annotated({ "cert-manager.io/issuer": "ca", ...more });
  const [fast, safe] = [{ storageClassName: "fast" }, { name: "safe" }];
  const shared = { ...safe, kind: "ClusterSecretStore" };
  const cases: Record<string, [users: object[], others: object[]]> = {
    "APIService v1beta1.metrics.k8s.io": [
      [metrics(), metrics("External", "Resource"), metrics("ContainerResource")],
      [metrics("External")],
    ],
    "DeviceResource nvidia.com": [
      [limits("containers", "nvidia.com/gpu"), limits("initContainers", "nvidia.com/mig-1g.5gb")],
      [limits("containers", "memory"), user(template({}))],
    ],
    "PriorityClass high": [
      [
        pod("Running"),
        user(template(high)),
        user({ jobTemplate: { spec: template(high) } }),
        user({ replicas: 0, ...template(high) }),
        user({ replicas: 1, ...template(high) }, "ReplicaSet"),
      ],
      [pod("Succeeded"), pod("Failed"), user(high), user({ replicas: 0, ...template(high) }, "ReplicaSet")],
    ],
    "RuntimeClass gvisor": [[user(template({ runtimeClassName: "gvisor" }))], [user(template(high))]],
    "GatewayClass envoy": [[user({ gatewayClassName: "envoy" })], [user({ gatewayClassName: "cilium" })]],
    "Issuer shop/ca": [
      [issuer({ name: "ca" }), issuer({ name: "ca", kind: "Issuer", group: "cert-manager.io" }), shim({})],
      [
        issuer({ name: "ca", kind: "ClusterIssuer" }),
        issuer({ name: "ca", group: "x" }),
        shim({ "cert-manager.io/issuer-group": "x" }),
      ],
    ],
    "Issuer blog/ca": [[], [issuer({ name: "ca" })]],
    "Issuer shop/undefined": [[], [user({})]],
    "ClusterIssuer ca": [
      [
        issuer({ name: "ca", kind: "ClusterIssuer" }),
        annotated({ "cert-manager.io/cluster-issuer": "ca" }),
        shim({ "cert-manager.io/issuer-kind": "ClusterIssuer" }),
      ],
      [shim({})],
    ],
    "SecretStore shop/safe": [
      [
        user({ secretStoreRef: safe }),
        user({ secretStoreRefs: [shared, safe] }),
        user({ data: [{ sourceRef: { storeRef: safe } }] }),
      ],
      [user({ secretStoreRef: shared })],
    ],
    "ClusterSecretStore safe": [
      [
        user({ externalSecretSpec: { dataFrom: [{ sourceRef: { storeRef: shared } }] } }),
        user({ pushSecretSpec: { secretStoreRefs: [shared] } }),
      ],
      [user({ secretStoreRef: safe })],
    ],
    "NetworkAttachmentDefinition shop/iot": [
      ["lan, iot@net1", "shop/iot", '[{"name":"iot"}]', '[{"name":"iot","namespace":"shop"}]'].map(networks),
      [...["home/iot", '[{"name":"iot","namespace":"home"}]'].map(networks), user({})],
    ],
    "StorageClass fast": [
      [
        user(fast),
        user({ volumeClaimTemplates: [{ spec: fast }] }),
        user({ walStorage: { pvcTemplate: fast } }),
        user({ ephemeralVolumeSource: { volumeClaimTemplate: { spec: fast } } }),
        user({ restic: { cacheStorageClassName: "fast" } }),
        user(template({ volumes: [{ ephemeral: { volumeClaimTemplate: { spec: fast } } }] })),
      ],
      [user({ ...fast, volumeName: "pv" }), user({ storage: { storageClass: "slow", pvcTemplate: fast } })],
    ],
    "VolumeSnapshotClass nightly": [
      [
        user({ restic: { volumeSnapshotClassName: "nightly" } }),
        user({ backup: { volumeSnapshot: { tablespaceClassName: { a: "nightly" } } } }),
      ],
      [user({})],
    ],
  };
  for (const [title, [users, others]] of Object.entries(cases)) {
    it(`needs the ${title}, unlike others`, () => {
      const provider = marked(`v1/${title}`);
      const rule = rules[provider.kind];
      for (const each of users) assert.deepEqual(rule.lossOf(each, provider), {}, JSON.stringify(each));
      for (const each of others) assert.equal(rule.lossOf(each, provider), undefined, JSON.stringify(each));
      assert.equal(rule.narrows(provider, provider), false);
    });
  }

  it("is searched among all kinds of workloads", () => {
    const types = rules.DeviceResource.typesFor();
    for (const type of ["pods", "replicasets.apps", "rollouts.argoproj.io"]) assert.ok(types.includes(type), type);
  });
});

describe("an Ingress", () => {
  const legacy = (name: string) => ({ "kubernetes.io/ingress.class": name });
  const isDefault = (value = "true") => ({ "ingressclass.kubernetes.io/is-default-class": value });
  const named = (name: string, annotations?: object) => marked(`v1/IngressClass ${name}`, { annotations });
  const [plain, byName, byAnnotation] = [
    user({}, "Ingress"),
    user({ ingressClassName: "nginx" }, "Ingress"),
    annotated(legacy("nginx"), "Ingress"),
  ];
  const cases = [
    ["its class", byName, named("nginx"), [named("other")], true],
    ["a class that stays", byName, named("nginx"), [named("other"), named("nginx")], false],
    ["another class", byName, named("other", isDefault()), [], false],
    ["the class in its annotation", byAnnotation, named("nginx"), [], true],
    ["the controller of its annotation", byAnnotation, named("other", legacy("nginx")), [], true],
    ["a class with another annotation", byAnnotation, named("nginx", legacy("other")), [], false],
    ["the default class", plain, named("nginx", isDefault()), [named("nginx")], true],
    ["a class that is not the default", plain, named("nginx", isDefault("false")), [], false],
    ["a class, if it is of another kind", user({}), named("nginx", isDefault()), [], false],
  ];
  for (const [title, ingress, provider, providers, isLost] of cases) {
    it(`${isLost ? "loses" : "does not lose"} ${title}`, () => {
      assert.deepEqual(rules.IngressClass.lossOf(ingress, provider, { providers }), isLost ? {} : undefined);
    });
  }

  it("can only lose a class that stops being the default, or that gets another name in annotations", () => {
    const edits = [
      [isDefault(), {}],
      [{}, legacy("other")],
      [{}, {}],
      [{}, isDefault()],
      [isDefault(), isDefault()],
    ];
    const found = edits.map(([one, other]) => rules.IngressClass.narrows(named("a", one), named("a", other)));
    assert.deepEqual(found, [true, true, false, false, false]);
  });
});

describe("the rule of a controller", () => {
  const controller = controllerOf("example.net", ["Shop"]);
  const rule = ruleOf(controller);

  it("reads its kinds and the GatewayClasses", () => {
    assert.deepEqual(rule.typesFor(controller), ["shop.example.net", "gatewayclasses.gateway.networking.k8s.io"]);
    assert.equal(rule.narrows(controller, controller), false);
  });

  it("finds the objects of its group, and the classes that name it", () => {
    const named = (controllerName: string) => marked("x/v1/GatewayClass a", { spec: { controllerName } });
    const found = [user({}), named("example.net/gateway"), named("example.network/gateway")].map((each) =>
      rule.lossOf(each, controller),
    );
    assert.deepEqual(found, [{}, {}, undefined]);
  });
});

describe("a provider", () => {
  for (const [title, types] of [
    ["gateway.networking.k8s.io/v1/Gateway", ["gateway.gateway.networking.k8s.io"]],
    ["networking.istio.io/v1/Gateway", []],
    [
      "cilium.io/v2/CiliumBGPAdvertisement",
      ["ciliumbgpadvertisement.cilium.io", "ciliuml2announcementpolicy.cilium.io"],
    ],
    ["v1/DeviceResource", []],
    ["v1/Secret", []],
  ]) {
    it(`of the kind ${title} has ${types.length} types to read`, () => {
      assert.deepEqual(typesOfProvider(marked(`${title} a`)), types);
    });
  }
});

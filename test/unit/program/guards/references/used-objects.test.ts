import assert from "node:assert/strict";
import { judge, object, planOf, route, service, stateOf } from "./site.ts";

describe("the guard of used objects", () => {
  const short = "192.168.7.200-192.168.7.210";
  const broker = service("home/broker", "192.168.7.215");
  const pinned = (ip: string) => ({ annotations: { "lbipam.cilium.io/ips": ip } });
  const ofRelease = (name: string) => ({ annotations: { "meta.helm.sh/release-name": name } });
  const envoy = (gateway?: object) => ({ "cert-manager": true, "envoy-gateway": { settings: { gateway } } });
  const own = (...manifests: object[]) => ({ shop: { namespace: "shop", manifests } });
  const manifest = ({ status: _, ...rest }) => JSON.parse(JSON.stringify(rest));

  describe("for a smaller range", () => {
    it("names the Service, its address and the override", async () => {
      const { refusal } = await judge(planOf(), planOf({}, short), [broker, service("home/dns", "192.168.7.201")]);
      assert.equal(
        refusal,
        "cannot change the CiliumLoadBalancerIPPool default of add-on cilium: Service home/broker (192.168.7.215) would lose its address; revert the edit, or first give each Service an address that stays, with the annotation lbipam.cilium.io/ips or with gateway.address; loadBalancerRanges can list the old and the new range while you move them, or accept that with `allowDataLoss: [cilium/ciliumloadbalancerippool/default]` in the stack file",
      );
      const allowDataLoss = [/allowDataLoss: \[(.*)\]/.exec(refusal)[1]];
      const accepted = await judge(planOf(), planOf({}, short, { allowDataLoss }), [broker]);
      assert.equal(accepted.refusal, "");
      assert.match(accepted.warnings.join(), /although Service home\/broker/);
    });

    const pool = (spec: object = {}) =>
      object("cilium.io/v2/CiliumLoadBalancerIPPool", "mine", { blocks: [{ cidr: "192.168.7.215/32" }], ...spec });
    const inNamespace = (name: string) => ({
      serviceSelector: { matchLabels: { "io.kubernetes.service.namespace": name } },
    });
    const cases: [string, string, object[], boolean][] = [
      ["a prefix whose last address is in use", "192.168.7.208/29", [broker], true],
      ["a prefix around the address", "192.168.7.208/28", [broker], false],
      ["an address of another pool", short, [service("home/broker", "192.168.9.1")], false],
      [
        "another load balancer",
        short,
        [service("home/broker", "192.168.7.215", {}, { loadBalancerClass: "metallb" })],
        false,
      ],
      [
        "a Service that has asked for an address that stays",
        short,
        [service("home/broker", "192.168.7.215", pinned("192.168.7.205"))],
        false,
      ],
      ["a user's pool with the address", short, [broker, pool(inNamespace("home"))], false],
      ["a user's pool for other Services", short, [broker, pool(inNamespace("shop"))], true],
      ["a user's pool that is disabled", short, [broker, pool({ disabled: true })], true],
    ];
    for (const [title, range, users, isRefused] of cases) {
      it(`${isRefused ? "refuses" : "allows"} ${title}`, async () => {
        assert.equal((await judge(planOf(), planOf({}, range), users)).refusal !== "", isRefused);
      });
    }

    it("asks the cluster nothing about the same or a wider range", async () => {
      for (const range of [undefined, "192.168.7.190-192.168.7.230"])
        assert.deepEqual((await judge(planOf(envoy({})), planOf(envoy({}), range), [broker])).asked, []);
    });

    it("only lets a preview or an override pass without an answer", async () => {
      const [before, after, silence] = [planOf(), planOf({}, short), new Error("timeout")];
      assert.match((await judge(before, after, silence)).refusal, /cannot check which objects break.*timeout; retry/);
      assert.equal((await judge(before, after, silence, { isPreview: true })).verdict.kind, "unknown");
      const allowDataLoss = ["cilium/ciliumloadbalancerippool/default"];
      assert.equal((await judge(before, planOf({}, short, { allowDataLoss }), silence)).verdict.kind, "allowed");
    });

    it("does not stop a recovery, which can need other addresses, but names the Services", async () => {
      const [before, after, options] = [planOf(), planOf({}, short), { isRecovery: true }];
      assert.equal((await judge(before, after, new Error("timeout"), options)).verdict.kind, "allowed");
      const { verdict, warnings } = await judge(before, after, [broker], options);
      assert.equal(verdict.kind, "allowed");
      assert.match(warnings[0], /^the recovery has to change the CiliumLoadBalancerIPPool .* would lose its address$/);
    });

    it("follows the address that a planned Gateway gives its Service", async () => {
      const gateway = (infrastructure?: object) => {
        const spec = {
          gatewayClassName: "cilium",
          listeners: [{ name: "http", protocol: "HTTP", port: 80 }],
          infrastructure,
        };
        return own(manifest(object("gateway.networking.k8s.io/v1/Gateway", "shop/edge", spec)));
      };
      const users = [
        service("shop/edge", "192.168.7.215", { labels: { "gateway.networking.k8s.io/gateway-name": "edge" } }),
      ];
      const refusalFor = async (addons: object) =>
        (await judge(planOf(gateway()), planOf(addons, short), users)).refusal;
      assert.match(await refusalFor(gateway()), /Service shop\/edge/);
      assert.equal(await refusalFor(gateway(pinned("192.168.7.205"))), "");
      assert.equal(await refusalFor({}), "");
    });
  });

  it("lets a range become smaller in the run that pins the gateway inside it", async () => {
    const owner = "gateway.envoyproxy.io/owning-gateway";
    const labels = { [`${owner}-name`]: "public", [`${owner}-namespace`]: "envoy-gateway-system" };
    const users = [service("envoy-gateway-system/public", "192.168.7.215", { labels })];
    const run = (gateway: object) => judge(planOf(envoy({})), planOf(envoy(gateway), short), users);
    assert.match((await run({})).refusal, /Service envoy-gateway-system\/public/);
    assert.equal((await run({ address: "192.168.7.210" })).refusal, "");
  });

  describe("for a gateway", () => {
    it("refuses to delete a manifest, even if `provided` still names it", async () => {
      const listeners = [{ name: "http", protocol: "HTTP", port: 80 }];
      const before = planOf(
        own(manifest(object("gateway.networking.k8s.io/v1/Gateway", "shop/public", { listeners }))),
      );
      const after = planOf({}, undefined, { provided: ["gateway:shop/public"] });
      assert.match((await judge(before, after, [route({ namespace: "shop" })])).refusal, /HTTPRoute shop\/web/);
    });

    const policy = (sectionName?: string) =>
      object("gateway.envoyproxy.io/v1alpha1/SecurityPolicy", "envoy-gateway-system/login", {
        targetRefs: [{ group: "gateway.networking.k8s.io", kind: "Gateway", name: "public", sectionName }],
      });
    const two = { hostnames: ["*.x.example.net", "*.example.org"] };
    const cases: [string, object, object | undefined, object, RegExp][] = [
      [
        "another name",
        {},
        { name: "internal" },
        route(),
        /remove the Gateway envoy-gateway-system\/public.*HTTPRoute shop\/web/,
      ],
      ["its removal", {}, undefined, route(), /HTTPRoute shop\/web/],
      ["another name, with a policy", {}, { name: "internal" }, policy(), /SecurityPolicy envoy-gateway-system\/login/],
      [
        "a removed host name that leaves a route with HTTP",
        two,
        {},
        route({}, ["a.b.example.org"]),
        /\(a.b.example.org:443\)/,
      ],
      [
        "a wildcard that becomes one name",
        {},
        { hostnames: ["shop.x.example.net"] },
        route({}, ["*.x.example.net"]),
        /:443/,
      ],
      ["a removed listener of a policy", two, {}, policy("https-2"), /login \(https-2\)/],
      ["a removed host name that no route has", two, {}, route(), /^$/],
      ["a removed host name, with a route for all", two, {}, route({}, []), /^$/],
      ["a removed host name, with a policy for all", two, {}, policy(), /^$/],
      ["a wildcard in place of a name", { hostnames: ["shop.x.example.net"] }, {}, route(), /^$/],
      ["a route that is already detached", {}, { name: "internal" }, route({ sectionName: "gone" }), /^$/],
      ["a Gateway of the route's own namespace", {}, { name: "internal" }, route({ namespace: undefined }), /^$/],
      ["a route that lists both names", {}, { name: "internal" }, route([{}, { name: "internal" }]), /^$/],
    ];
    for (const [title, before, after, user, expected] of cases) {
      it(`judges ${title}`, async () => {
        assert.match((await judge(planOf(envoy(before)), planOf(envoy(after)), [user])).refusal, expected);
      });
    }

    it("warns about a route that keeps one of its parents", async () => {
      const { warnings } = await judge(planOf(envoy({})), planOf(envoy({ name: "internal" })), [
        route([{}, { name: "internal" }]),
      ]);
      assert.match(warnings.join(), /only another parent is left for HTTPRoute shop\/web/);
    });

    it("lets a route that lists both host names move to a new domain", async () => {
      const [before, after] = [planOf(envoy({})), planOf(envoy({ hostnames: ["*.example.org"] }))];
      assert.match((await judge(before, after, [route()])).refusal, /lose its parent;.* new host name in hostnames/);
      const { refusal, warnings } = await judge(before, after, [route({}, ["shop.x.example.net", "shop.example.org"])]);
      assert.equal(refusal, "");
      assert.match(
        warnings.join(),
        /only another host name is left for HTTPRoute shop\/web \(shop.x.example.net:443\)/,
      );
    });

    it("refuses to take one of its host names from a route that keeps its parent", async () => {
      const both = route({}, ["shop.x.example.net", "shop.example.org"]);
      const { refusal } = await judge(planOf(envoy(two)), planOf(envoy({})), [both]);
      assert.match(refusal, /HTTPRoute shop\/web \(shop.example.org:443\) would lose its host name;/);
    });

    it("lets the removal of one that is already gone pass", async () => {
      assert.equal((await judge(planOf(envoy({})), planOf(envoy()), [route()], { provided: [] })).refusal, "");
    });

    it("refuses a listener that no longer admits the namespace of a route", async () => {
      const plan = (namespaces: object) => {
        const listeners = [{ name: "http", protocol: "HTTP", port: 80, allowedRoutes: { namespaces } }];
        return planOf(own(manifest(object("gateway.networking.k8s.io/v1/Gateway", "shop/public", { listeners }))));
      };
      const guest = { ...route({ namespace: "shop" }), metadata: { name: "web", namespace: "blog" } };
      const users = [guest, object("v1/Namespace", "blog", {}, { labels: { edge: "yes" } })];
      const labeled = (edge: string) => ({ from: "Selector", selector: { matchLabels: { edge } } });
      const refusalFor = async (next: object) => (await judge(plan({ from: "All" }), plan(next), users)).refusal;
      for (const next of [{ from: "Same" }, labeled("no")]) assert.match(await refusalFor(next), /HTTPRoute blog\/web/);
      assert.equal(await refusalFor(labeled("yes")), "");
    });
  });

  describe("in the same run", () => {
    const renamed = envoy({ name: "internal" });
    const deployed = () => planOf({ ...envoy({}), ...own(manifest(route())), reloader: true });

    it("counts a manifest that stays as it is, but not one that is changed or removed", async () => {
      const refusalFor = async (addons: object) =>
        (await judge(deployed(), planOf({ ...renamed, ...addons }), [])).refusal;
      assert.match(await refusalFor(own(manifest(route()))), /HTTPRoute shop\/web/);
      assert.equal(await refusalFor(own(manifest(route({ name: "internal" })))), "");
      assert.equal(await refusalFor({}), "");
    });

    it("counts the objects of an unchanged chart, warns about those of a changed one, and skips a removed one", async () => {
      const user = { ...route(), metadata: { name: "ui", namespace: "reloader", ...ofRelease("reloader") } };
      const run = (reloader: unknown) => judge(deployed(), planOf({ ...renamed, reloader }), [user]);
      assert.match((await run(true)).refusal, /HTTPRoute reloader\/ui/);
      const changed = await run({ values: { reloader: { logLevel: "debug" } } });
      assert.equal(changed.refusal, "");
      assert.match(changed.warnings.join(), /reloader\/ui.*unless your other edits prevent that/);
      const removed = await run(false);
      assert.deepEqual([removed.refusal, removed.warnings], ["", []]);
    });

    const chart = (version: string) => ({ chart: { repository: "https://charts.example.net", name: "blog", version } });

    it("only warns about the objects of a custom chart with another version or other templates", async () => {
      const user = route({}, undefined, ofRelease("blog"));
      const plan = (addons: object, version: string, hash?: string) => {
        const each = planOf({ ...addons, blog: chart(version) });
        if (hash) each.addons.find(({ name }) => name === "blog").chart.local = { hash };
        return each;
      };
      const run = async (before, after) => {
        const { refusal, warnings } = await judge(plan(envoy({}), ...before), plan(renamed, ...after), [user]);
        return [refusal !== "", warnings.length];
      };
      assert.deepEqual(await run(["1.0.0"], ["1.0.0"]), [true, 0]);
      assert.deepEqual(await run(["1.0.0"], ["1.1.0"]), [false, 1]);
      assert.deepEqual(await run(["1.0.0", "a"], ["1.0.0", "a"]), [true, 0]);
      assert.deepEqual(await run(["1.0.0", "a"], ["1.0.0", "b"]), [false, 1]);
    });

    it("only warns about an operator's Service if its owner can change", async () => {
      const queue = (ip: string) => own(manifest(object("example.net/v1/Queue", "shop/jobs", { ip })));
      const ownerReferences = [{ apiVersion: "example.net/v1", kind: "Queue", name: "jobs" }];
      const run = async (namespace: string, before: object, after: object) => {
        const [plan, user] = [planOf(before), service(`${namespace}/jobs`, "192.168.7.215", { ownerReferences })];
        const state = { ...stateOf(plan), namespaceOf: (addon: string) => addon };
        const { refusal, warnings } = await judge(plan, planOf(after, short), [user], { state });
        return [refusal !== "", warnings.length];
      };
      const blog = { blog: chart("1.0.0") };
      assert.deepEqual(await run("shop", queue("215"), queue("215")), [true, 0]);
      assert.deepEqual(await run("shop", queue("215"), queue("205")), [false, 1]);
      assert.deepEqual(await run("blog", blog, blog), [true, 0]);
      assert.deepEqual(await run("blog", blog, {}), [false, 1]);
      assert.deepEqual(await run("shop", blog, {}), [true, 0]);
    });

    it("only warns about a resource of the user's program", async () => {
      const plan = planOf(envoy({}));
      const { refusal, warnings } = await judge(plan, planOf(renamed), [route()], { state: stateOf(plan, [route()]) });
      assert.deepEqual([refusal, warnings.length], ["", 1]);
    });
  });

  describe("for what is referred to by name", () => {
    const ingress = (spec: object, metadata?: object) =>
      object("networking.k8s.io/v1/Ingress", "shop/user", spec, metadata);
    const certificate = (name: string, kind?: string, metadata?: object) =>
      object("cert-manager.io/v1/Certificate", "shop/user", { issuerRef: { name, kind } }, metadata);
    const workload = (spec: object, metadata?: object) =>
      object("apps/v1/Deployment", "shop/user", { template: { metadata, spec } });
    const claim = (spec: object) => object("v1/PersistentVolumeClaim", "shop/user", spec);
    const database = (spec: object) => object("postgresql.cnpg.io/v1/Cluster", "shop/user", spec);
    const provider = (type: string, place: string) => own(manifest(object(type, place)));
    const nginx = (defaultClass: boolean) => ({ "ingress-nginx": { settings: { defaultClass } } });
    const [withCa, withoutCa] = [{ "cert-manager": true }, { "cert-manager": { settings: { clusterCa: false } } }];
    const openebs = (storageClass: string) => ({ openebs: { settings: { storageClass } } });
    const snapshots = (...classes: object[]) => ({ "snapshot-controller": { settings: { classes } } });
    const secret = (name: string) =>
      object("external-secrets.io/v1/ExternalSecret", "shop/user", {
        secretStoreRef: { name, kind: "ClusterSecretStore" },
      });
    const source = (volumeSnapshotClassName: string) =>
      object("volsync.backube/v1alpha1/ReplicationSource", "shop/user", { restic: { volumeSnapshotClassName } });
    const gateway = (gatewayClassName: string) =>
      object("gateway.networking.k8s.io/v1/Gateway", "shop/user", { gatewayClassName });
    const attached = (networks: string) => workload({}, { annotations: { "k8s.v1.cni.cncf.io/networks": networks } });
    const scaler = (type: string) =>
      object("autoscaling/v2/HorizontalPodAutoscaler", "shop/user", { metrics: [{ type }] });
    const managedBy = (manager: string) => ({ managedFields: [{ manager }] });
    const attachment = provider("k8s.cni.cncf.io/v1/NetworkAttachmentDefinition", "shop/iot");

    const cases: [title: string, before: object, after: object, user: object, bystander: object][] = [
      ["an IngressClass", nginx(false), {}, ingress({ ingressClassName: "nginx" }), ingress({})],
      ["the default IngressClass", nginx(true), nginx(false), ingress({}), ingress({ ingressClassName: "nginx" })],
      [
        "an IngressClass that values rename",
        nginx(false),
        { "ingress-nginx": { values: { controller: { ingressClassResource: { name: "inner" } } } } },
        ingress({ ingressClassName: "nginx" }),
        ingress({}, { annotations: { "kubernetes.io/ingress.class": "nginx" } }),
      ],
      [
        "the class in the annotation",
        nginx(false),
        { "ingress-nginx": { values: { controller: { ingressClass: "inner" } } } },
        ingress({}, { annotations: { "kubernetes.io/ingress.class": "nginx" } }),
        ingress({ ingressClassName: "nginx" }),
      ],
      [
        "the issuer of a ListenerSet",
        withCa,
        withoutCa,
        object(
          "gateway.networking.k8s.io/v1/ListenerSet",
          "shop/user",
          {},
          { annotations: { "cert-manager.io/cluster-issuer": "cluster-ca" } },
        ),
        ingress({}),
      ],
      [
        "the storage class in a database's template",
        openebs("fast"),
        openebs("local"),
        database({ storage: { pvcTemplate: { storageClassName: "fast" } } }),
        database({ storage: { storageClass: "other", pvcTemplate: { storageClassName: "fast" } } }),
      ],
      [
        "the snapshot class of a tablespace",
        snapshots({ name: "nightly", driver: "csi.example.net" }),
        snapshots(),
        database({ backup: { volumeSnapshot: { tablespaceClassName: { archive: "nightly" } } } }),
        database({ backup: { volumeSnapshot: { className: "other" } } }),
      ],
      [
        "a GPU plugin",
        { "cert-manager": true, "intel-device-plugins": true },
        withCa,
        workload({ containers: [{ resources: { limits: { "gpu.intel.com/i915": 1 } } }] }),
        workload({ containers: [{ resources: { limits: { "nvidia.com/gpu": 1, memory: "1Gi" } } }] }),
      ],
      [
        "Cilium's GatewayClass",
        {},
        { cilium: { settings: { gatewayApi: false } } },
        gateway("cilium"),
        gateway("envoy"),
      ],
      ["Envoy's GatewayClass", envoy(), withCa, gateway("envoy"), gateway("cilium")],
      ["a ClusterIssuer", withCa, withoutCa, certificate("cluster-ca", "ClusterIssuer"), certificate("cluster-ca")],
      [
        "the issuer of an Ingress",
        withCa,
        withoutCa,
        ingress({}, { annotations: { "cert-manager.io/cluster-issuer": "cluster-ca" } }),
        ingress({}),
      ],
      [
        "an Issuer",
        { ...withCa, ...provider("cert-manager.io/v1/Issuer", "shop/ca") },
        withCa,
        certificate("ca"),
        certificate("ca", "ClusterIssuer"),
      ],
      [
        "a controller",
        withCa,
        {},
        certificate("mine", "Issuer", managedBy("kubectl-create")),
        certificate("mine", "Issuer", managedBy("operator")),
      ],
      [
        "a secret store",
        { "external-secrets": true, ...provider("external-secrets.io/v1/ClusterSecretStore", "safe") },
        { "external-secrets": true },
        secret("safe"),
        secret("other"),
      ],
      [
        "a storage class",
        openebs("fast"),
        openebs("local"),
        claim({ storageClassName: "fast" }),
        claim({ storageClassName: "fast", volumeName: "pv" }),
      ],
      [
        "the storage class of a StatefulSet",
        openebs("fast"),
        openebs("local"),
        object("apps/v1/StatefulSet", "shop/user", { volumeClaimTemplates: [{ spec: { storageClassName: "fast" } }] }),
        workload({}),
      ],
      [
        "a snapshot class",
        snapshots({ name: "nightly", driver: "csi.example.net" }),
        snapshots(),
        source("nightly"),
        source("other"),
      ],
      [
        "a PriorityClass",
        provider("scheduling.k8s.io/v1/PriorityClass", "high"),
        {},
        workload({ priorityClassName: "high" }),
        workload({}),
      ],
      [
        "a RuntimeClass",
        provider("node.k8s.io/v1/RuntimeClass", "gvisor"),
        {},
        workload({ runtimeClassName: "gvisor" }),
        workload({}),
      ],
      ["a network attachment", attachment, {}, attached("lan, iot@net1"), attached("home/iot")],
      [
        "a network attachment in JSON",
        attachment,
        {},
        attached('[{"name":"iot"}]'),
        attached('[{"name":"iot","namespace":"home"}]'),
      ],
      [
        "the metrics API",
        { "metrics-server": true, "kubelet-csr-approver": true },
        { "metrics-server": false },
        scaler("Resource"),
        scaler("External"),
      ],
    ];
    for (const [title, before, after, user, bystander] of cases) {
      it(`refuses to take ${title} from its user, and from nobody else`, async () => {
        const [one, other] = [planOf(before), planOf(after)];
        assert.match((await judge(one, other, [user])).refusal, /shop\/user would lose its/);
        assert.equal((await judge(one, other, [bystander])).refusal, "");
      });
    }

    it("accepts the entry for a removed add-on, the one in its hint, and a replacement in `provided`", async () => {
      const users = [ingress({ ingressClassName: "nginx" })];
      const ways = [
        { allowDataLoss: ["ingress-nginx"] },
        { allowDataLoss: ["ingress-nginx/ingressclass/nginx"] },
        { provided: ["ingress-class:nginx"] },
      ];
      for (const way of ways)
        assert.equal((await judge(planOf(nginx(false)), planOf({}, undefined, way), users)).refusal, "");
    });

    it("accepts metrics from another tool", async () => {
      const before = planOf({ "metrics-server": true, "kubelet-csr-approver": true });
      const after = planOf({ "metrics-server": false }, undefined, { provided: ["metrics"] });
      assert.equal((await judge(before, after, [scaler("Resource")])).refusal, "");
    });

    it("accepts an override for a custom add-on that is gone", async () => {
      const after = planOf({}, undefined, { allowDataLoss: ["shop/networkattachmentdefinition/iot"] });
      assert.equal((await judge(planOf(attachment), after, [attached("iot")])).refusal, "");
    });

    it("finds the classes of a removed chart that is not in the catalogue", async () => {
      const [plan, state] = [planOf(), stateOf(planOf({ reloader: true }))];
      const { outputs } = [...state.resources].find(({ name }) => name === "x-reloader");
      const resourceNames = { "IngressClass.networking.k8s.io/networking.k8s.io/v1": ["traefik"] };
      Object.assign(outputs, { name: "traefik", resourceNames });
      const { refusal } = await judge(plan, plan, [ingress({ ingressClassName: "traefik" })], { state });
      assert.match(refusal, /remove the IngressClass traefik of add-on traefik/);
    });
  });
});

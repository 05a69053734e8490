import assert from "node:assert/strict";
import { withdrawnPools } from "../../../../../src/program/guards/references/ceph-pools.ts";
import { withChartProviders } from "../../../../../src/program/guards/references/chart-providers.ts";
import { judge } from "../../../../../src/program/guards/references/findings.ts";
import { editedPools, judgeReassignment } from "../../../../../src/program/guards/references/reassigned-addresses.ts";
import { holdersOf, judgeRequest, newRequests } from "../../../../../src/program/guards/references/taken-addresses.ts";
import { withdrawalsOf } from "../../../../../src/program/guards/references/withdrawals.ts";
import { byHelm, marked } from "../../../../support/marked-objects.ts";

const addon = (name: string, objects: object[] = [], more: object = {}) => ({ name, objects, ...more });
const known = (value: unknown) => ({ isKnown: true, value });
const silence = { isKnown: false, reason: "timeout" };
const pinned = (ip: string, more: object = {}) => ({ annotations: { "lbipam.cilium.io/ips": ip, ...more } });
const service = (name: string, ip: string, ...marks) =>
  marked(
    `v1/Service shop/${name}`,
    { spec: { type: "LoadBalancer" }, status: { loadBalancer: { ingress: [{ hostname: "a" }, { ip }] } } },
    ...marks,
  );
const pool = (name: string, ...cidrs: string[]) =>
  marked(`cilium.io/v2/CiliumLoadBalancerIPPool ${name}`, { spec: { blocks: cidrs.map((cidr) => ({ cidr })) } });

describe("what a change takes away", () => {
  const nginx = marked("networking.k8s.io/v1/IngressClass shop/nginx");
  const l2 = marked("cilium.io/v2/CiliumL2AnnouncementPolicy default");
  const cilium = (enabled: boolean) => [
    addon("other", [], { values: {} }),
    addon("cilium", [l2], { values: { l2announcements: { enabled } } }),
  ];
  const chart = (name: string, values: object = {}) => addon(name, [], { values });
  const released = (type: string, place: string) => addon("mine", [], { resourceNames: { [type]: [place] } });
  const driver = (name: string) => chart("proxmox-csi", { storageClass: [{ name, storage: "lvm" }] });
  const cases = [
    ["a manifest", [addon("shop", [nginx, marked("v1/Secret a/b")])], [], "remove IngressClass nginx"],
    [
      "a manifest with a namespace",
      [addon("shop", [marked("cert-manager.io/v1/Issuer shop/ca")])],
      [addon("shop")],
      "remove Issuer shop/ca",
    ],
    ["a manifest that moves", [addon("shop", [nginx])], [addon("blog", [nginx])], ""],
    [
      "a manifest that is also provided",
      [addon("shop", [nginx])],
      [],
      "remove IngressClass nginx",
      ["ingress-class:nginx"],
    ],
    [
      "a smaller pool",
      [addon("a", [pool("p", "10.0.0.0/24")])],
      [addon("a", [pool("p", "10.0.0.0/25")])],
      "change CiliumLoadBalancerIPPool p",
    ],
    ["a disabled feature", cilium(true), cilium(false), "change CiliumL2AnnouncementPolicy default"],
    ["an enabled feature", cilium(true), cilium(true), ""],
    ["a policy that had no effect", cilium(false), [addon("cilium")], ""],
    ["an add-on that another tool keeps", cilium(true), [], ""],
    ["a storage driver", [driver("fast")], [], ""],
    ["a storage class", [driver("fast")], [driver("slow")], "remove StorageClass fast"],
    ["a chart's class", [chart("metrics-server")], [], "remove APIService v1beta1.metrics.k8s.io"],
    ["a chart with unknown values", [addon("metrics-server")], [], ""],
    ["metrics that are provided", [chart("metrics-server")], [addon("other")], "", ["metrics"]],
    ["an IngressClass that is provided", [chart("ingress-nginx")], [], "", ["ingress-class:nginx"]],
    [
      "that, from a chart that stays",
      [chart("ingress-nginx")],
      [addon("other"), addon("ingress-nginx")],
      "remove IngressClass nginx",
      ["ingress-class:nginx"],
    ],
    [
      "a device that nothing can provide",
      [chart("intel-device-plugins")],
      [],
      "remove DeviceResource gpu.intel.com",
      ["crd:deviceplugin.intel.com", "crd:fpga.intel.com"],
    ],
    ["a controller", [addon("argocd")], [], "remove Controller argoproj.io"],
    ["a controller that is provided", [addon("argocd")], [], "", ["crd:argoproj.io"]],
    ["a controller whose objects are data", [addon("snapshot-controller")], [], ""],
    [
      "a custom chart's issuer",
      [released("Issuer.cert-manager.io/cert-manager.io/v1", "shop/ca")],
      [],
      "remove Issuer shop/ca",
    ],
    [
      "a custom chart's Gateway",
      [released("Gateway.gateway.networking.k8s.io/gateway.networking.k8s.io/v1", "shop/a")],
      [],
      "",
    ],
    [
      "a custom chart's GatewayClass that is provided",
      [released("GatewayClass.gateway.networking.k8s.io/gateway.networking.k8s.io/v1", "a")],
      [],
      "",
      ["gateway-class:a"],
    ],
    [
      "a custom chart's StorageClass that is provided",
      [released("StorageClass.storage.k8s.io/storage.k8s.io/v1", "a")],
      [],
      "",
      ["storage-class:a"],
    ],
  ];
  for (const [title, before, after, expected, provided = []] of cases) {
    it(`is ${expected ? "something" : "nothing"} with ${title}`, () => {
      const found = withdrawalsOf({ before, after, provided }).map(
        ({ isRemoved, object: { kind, metadata } }) =>
          `${isRemoved ? "remove" : "change"} ${kind} ${[metadata.namespace, metadata.name].filter(Boolean).join("/")}`,
      );
      assert.equal(found.join(), expected);
    });
  }

  it("includes all kinds of a controller", () => {
    const [{ object }] = withdrawalsOf({ before: [addon("argocd")], after: [], provided: [] });
    assert.deepEqual(object.kinds, ["AppProject", "Application", "ApplicationSet"]);
  });

  it("includes a Ceph pool with its volumes, only if no hook sees its removal", () => {
    const ceph = (name: string, pools: string[], hasNoHooks?: true) =>
      addon(name, [], { values: { cephBlockPools: pools.map((each) => ({ name: each })) }, hasNoHooks });
    const lost = (name: string, hasNoHooks?: true, after = [ceph("other", []), ceph(name, ["fast"])]) =>
      withdrawnPools({ before: [ceph(name, ["fast", "slow"], hasNoHooks)], after });
    assert.deepEqual(
      [lost("rook-ceph-cluster"), lost("mine", true), lost("rook-ceph-cluster", true, [])],
      [[], [], []],
    );
    const [{ rule, object, isRemoved }, ...others] = lost("rook-ceph-cluster", true);
    assert.deepEqual([object.metadata.name, isRemoved, others], ["slow", true, []]);
    const csi = (name: string) => ({ csi: { driver: "a.rbd.csi.ceph.com", volumeAttributes: { pool: name } } });
    const losses = [csi("slow"), csi("fast"), {}].map((spec) => rule.lossOf({ spec }));
    assert.deepEqual(losses, [{ detail: undefined }, undefined, undefined]);
  });
});

describe("the finding about the users of a Gateway", () => {
  const withdrawal = {
    addon: "edge",
    object: marked("x/v1/Gateway shop/public"),
    rule: { loses: "parent", remedy: "move" },
    isRemoved: true,
  };
  const user = (name: string, more: object = {}) => ({
    object: marked(`x/v1/Route shop/${name}`),
    mayChange: false,
    ...more,
  });
  const [one, step] = [known([user("a")]), "remove the Gateway shop/public of add-on edge"];
  const allow = (entry: string, cluster?: string) => ({ allowDataLoss: [entry], cluster });
  const cases = [
    ["no users", known([]), {}, /^$/],
    [
      "two users",
      known([user("b", { detail: "x" }), user("a")]),
      {},
      /^refusal cannot remove .*: Route shop\/a, Route shop\/b \(x\) would lose their parent; revert the edit, or first move, /,
    ],
    [
      "users that lose different things",
      known([user("a"), user("b", { loses: "name" })]),
      {},
      /a would lose its parent.*\nrefusal .*b would lose its name/,
    ],
    [
      "a user with another parent",
      known([user("a", { isPartial: true, mayChange: true })]),
      {},
      /^warning .*only another parent is left/,
    ],
    [
      "a user that may change, and another",
      known([user("a", { mayChange: true }), user("b")]),
      {},
      /^warning .*unless your other edits.*\nrefusal /,
    ],
    ["its entry", one, allow("edge/gateway/public"), new RegExp(`^warning allowDataLoss lets you ${step}, although`)],
    ["its add-on's entry", one, allow("edge"), /^warning /],
    ["another entry", one, allow("other"), /^refusal /],
    [
      "the entry for the add-on in another cluster",
      one,
      allow("edge", "media"),
      /^refusal .* in downstream cluster media: /,
    ],
    ["a recovery", one, { isRecovery: true }, /^warning the recovery has to /],
    ["no answer", silence, {}, /^unknown cannot check which objects break .*: timeout; /],
    ["no answer, and its entry", silence, allow("edge"), /^$/],
    ["no answer in a recovery", silence, { isRecovery: true }, /^$/],
  ];
  for (const [title, users, context, expected] of cases) {
    it(`follows from ${title}`, () => {
      const found = judge(withdrawal, users, { allowDataLoss: [], ...context });
      assert.match(found.map(({ kind, text }) => `${kind} ${text}`).join("\n"), expected);
    });
  }

  it("only names the add-on for a controller", () => {
    const [{ text }] = judge({ ...withdrawal, object: marked("v1/Controller x") }, one, { allowDataLoss: [] });
    assert.match(text, /^cannot remove add-on edge: /);
  });
});

describe("a requested address", () => {
  const [cilium, ip] = [addon("cilium", [], { values: {} }), "10.0.0.1"];
  const web = (...marks) => service("web", "", pinned(ip), ...marks);
  const shop = (...objects) => addon("shop", objects);
  const gateway = (group: string, kind = "Gateway") =>
    marked(`${group}/v1/${kind} shop/public`, { spec: { infrastructure: pinned(ip) } });
  const group = "gateway.networking.k8s.io";
  const cases = [
    ["a new Service", [cilium], [cilium, shop(web())], 1],
    ["a new Gateway", [cilium], [cilium, shop(gateway(group), gateway("istio.io"), gateway(group, "Other"))], 1],
    ["an edited Service", [shop(web(pinned("10.0.0.2")))], [cilium, shop(web())], 1],
    ["a chart's first manifest", [addon("other"), addon("shop", [], { values: {} })], [cilium, shop(web())], 1],
    ["an unchanged Service", [shop(web())], [cilium, shop(web())], 0],
    ["another type of Service", [cilium], [cilium, shop(web({ spec: {} }))], 0],
    ["an add-on that only Git knows", [cilium, shop()], [cilium, shop(web())], 0],
    ["a new cluster", [], [cilium, shop(web())], 0],
    ["another load balancer", [cilium], [shop(web())], 0],
  ];
  for (const [title, before, after, count] of cases) {
    it(`is ${count ? "checked" : "not checked"} for ${title}`, () =>
      assert.equal(newRequests({ before, after }).length, count));
  }

  const holders = [
    ["another Service has it", [service("api", ip)], 1],
    ["another Service requests it among others", [service("api", ip, pinned(`10.0.0.2,${ip}`))], 1],
    ["that Service requests another", [service("api", ip, pinned("10.0.0.2"))], 0],
    ["that Service is no longer a load balancer", [service("api", ip, { spec: {} })], 0],
    ["that Service is uninstalled", [service("api", ip, byHelm("old"))], 0],
    [
      "others have another address, or none",
      [service("api", "10.0.0.2"), marked("v1/Service a/b"), marked("v1/Service a/c", { status: {} })],
      0,
    ],
    ["the Service itself has it", [service("web", ip)], 0],
    ["it is shared", [service("api", ip)], 0, pinned(ip, { "lbipam.cilium.io/sharing-key": "a" })],
  ];
  for (const [title, services, count, mark = {}] of holders) {
    it(`is ${count ? "taken" : "free"} if ${title}`, () => {
      const change = { before: [cilium, addon("old")], after: [cilium, shop(web(mark))] };
      assert.equal(holdersOf(newRequests(change)[0], change, new Map([["services", services]])).length, count);
    });
  }

  it("is only refused if its holder is known to stay", () => {
    const request = { addon: "shop", object: web(), address: ip };
    const kinds = (found) => judgeRequest(request, found).map(({ kind }) => kind);
    const held = known([true, false].map((mayChange) => ({ object: service("api", ip), mayChange })));
    assert.deepEqual([kinds(held), kinds(silence)], [["warning", "refusal"], ["warning"]]);
  });
});

describe("the addresses that an older Cilium assigns again", () => {
  const [all, half, wide, rest] = ["10.0.0.0/24", "10.0.0.0/25", "10.0.0.0/23", "10.0.9.0/24"];
  const edited = (version: string | undefined, ...next) =>
    editedPools({
      before: [addon("cilium", [marked("v1/Secret default"), pool("default", all, rest)])],
      after: [addon("other"), addon("cilium", next, { version })],
    });
  const [inside, outside] = [service("inside", "10.0.0.1"), service("outside", "10.0.0.200")];
  const cases = [
    [
      "a smaller range",
      "1.19.9",
      half,
      [inside, outside, service("also", "10.0.0.201"), service("rest", "10.0.9.1")],
      "also outside",
    ],
    ["a smaller range in the first version that widens safely", "1.18.2", half, [inside, outside], "outside"],
    ["a smaller range in the fixed version", "1.20.0", half, [inside, outside], ""],
    ["an unknown version", undefined, half, [inside, outside], ""],
    ["no Service that stays", "1.19.9", half, [outside, service("rest", "10.0.9.1")], ""],
    ["no Service that moves", "1.19.9", half, [inside], ""],
    ["a pinned Service", "1.19.9", half, [inside, service("outside", "", pinned("10.0.0.200"))], ""],
    ["a wider range", "1.18.1", wide, [inside], "inside"],
    ["a wider range in the fixed version", "1.18.2", wide, [inside], ""],
  ];
  for (const [title, version, range, services, expected] of cases) {
    it(`are ${expected ? "named" : "not named"} for ${title}`, () => {
      const found = edited(version, pool("other"), pool("default", range, rest)).flatMap((each) =>
        judgeReassignment(each, services),
      );
      assert.deepEqual(
        found.map(({ text }) => text.match(/(?<=Service shop\/)\w+/g).join(" ")),
        expected ? [expected] : [],
      );
    });
  }

  it("are not read for a pool that is unchanged, removed or safely widened", () => {
    const found = [
      edited("1.18.1", pool("default", rest, all)),
      edited("1.18.1"),
      edited("1.18.2", pool("default", wide, rest)),
    ];
    assert.deepEqual([...found, editedPools({ before: [], after: [] })], [[], [], [], []]);
  });
});

describe("an issuer in a planned chart", () => {
  const issuer = (place: string) => marked(`cert-manager.io/v1/Issuer ${place}`);
  const old = (more: object = {}) => [addon("other"), addon("old", [issuer("shop/ca")], more)];
  const cases = [
    ["is new", {}, true],
    ["has another namespace than its release", { rendered: issuer("blog/ca"), place: "blog" }, true],
    ["is only in another cluster's chart", { release: { cluster: "media" } }, false],
    ["is only in another add-on's chart", { release: { name: "other" } }, false],
    ["replaces a manifest", { before: old() }, true],
    ["replaces a manifest that Git prunes", { before: old({ hasNoHooks: true }) }, false],
    ["replaces a manifest, and comes from Git", { before: old(), release: { source: "git" } }, false],
    ["replaces a manifest, and comes from Argo CD", { before: old(), release: { application: "pki" } }, false],
    ["is in an unchanged custom chart", { before: [addon("pki")] }, true],
    ["is in a new chart of the catalogue", { name: "reloader", before: [addon("other")] }, true],
    [
      "is in an unchanged chart of the catalogue",
      { name: "reloader", before: [addon("other"), addon("reloader")] },
      false,
    ],
    [
      "is in a changed chart of the catalogue",
      { name: "reloader", before: [addon("reloader")], isChanged: true },
      true,
    ],
    ["was adopted by that chart", { name: "reloader", before: [addon("reloader")], owners: ["reloader"] }, true],
  ];
  for (const [
    title,
    { name = "pki", before = [], release, owners = [], isChanged = false, rendered = issuer("ca"), place = "shop" },
    counts,
  ] of cases) {
    it(`${counts ? "counts" : "does not count"} if it ${title}`, async () => {
      const change = { before, after: [addon(name)], provided: [], hasNewChart: () => isChanged };
      const { after } = await withChartProviders(
        change,
        [{ name, namespace: "shop", ...release }],
        owners,
        async () => [rendered],
      );
      assert.deepEqual(after[0].objects, counts ? [issuer(`${place}/ca`)] : []);
    });
  }
});

import assert from "node:assert/strict";
import { judge, object, planOf, service } from "./site.ts";

const broker = service("home/broker", "192.168.7.215");

describe("the guard of used objects, for announcements", () => {
  const router = { address: "192.168.1.1", asn: 64_513 };
  const [arp, bgp, both] = [{}, { settings: { router } }, { settings: { router, l2Announcements: true } }];
  const off = { settings: { l2Announcements: false } };
  const policy = (namespace: string) =>
    object("cilium.io/v2alpha1/CiliumL2AnnouncementPolicy", "mine", {
      loadBalancerIPs: true,
      serviceSelector: { matchLabels: { "io.kubernetes.service.namespace": namespace } },
    });
  const ownPolicy = (namespace: string) => ({
    ...off,
    values: { l2announcements: { enabled: true } },
    manifests: [JSON.parse(JSON.stringify(policy(namespace)))],
  });
  const onNodes = (l2NodeSelector: object) => ({ settings: { l2NodeSelector } });
  const labeled = object("v1/Node", "box", {}, { labels: { edge: "yes" } });
  const ofClass = (loadBalancerClass: string) => service("home/broker", "192.168.7.215", {}, { loadBalancerClass });

  const table: [string, object, object, object[], "refuses" | "warns about" | "allows"][] = [
    ["turning ARP off", arp, off, [broker], "refuses"],
    ["turning ARP off in the values", arp, { values: { l2announcements: { enabled: false } } }, [broker], "refuses"],
    ["turning BGP off", bgp, off, [broker], "refuses"],
    [
      "turning BGP off in the values",
      bgp,
      { ...bgp, values: { bgpControlPlane: { enabled: false } } },
      [broker],
      "refuses",
    ],
    ["a selector for no node", arp, onNodes({ edge: "yes" }), [broker], "refuses"],
    ["a selector for a node that another tool has labeled", arp, onNodes({ edge: "yes" }), [broker, labeled], "allows"],
    [
      "a selector for a planned node",
      arp,
      onNodes({ "node-role.kubernetes.io/control-plane": "" }),
      [broker],
      "allows",
    ],
    ["replacing a selector that matched no node", onNodes({ edge: "yes" }), off, [broker], "allows"],
    ["turning ARP off without Services", arp, off, [], "allows"],
    ["turning ARP off beside another load balancer", arp, off, [ofClass("metallb")], "allows"],
    ["turning ARP off while a Service has no address", arp, off, [{ ...broker, status: {} }], "allows"],
    ["BGP in place of ARP", arp, bgp, [broker], "warns about"],
    ["ARP in place of BGP", bgp, arp, [broker], "warns about"],
    ["BGP alone for a Service that only accepts ARP", both, bgp, [ofClass("io.cilium/l2-announcer")], "refuses"],
    ["a custom policy that selects the Service", arp, ownPolicy("home"), [broker], "allows"],
    ["a custom policy that no longer selects it", ownPolicy("home"), ownPolicy("shop"), [broker], "refuses"],
    ["another tool's policy while the feature is off", arp, off, [broker, policy("home")], "refuses"],
    [
      "removing a policy that had no effect",
      { values: { l2announcements: { enabled: false } } },
      off,
      [broker],
      "allows",
    ],
  ];
  for (const [title, before, after, users, expected] of table) {
    it(`${expected} ${title}`, async () => {
      const { refusal, warnings } = await judge(planOf({ cilium: before }), planOf({ cilium: after }), users);
      assert.match(
        refusal,
        expected === "refuses" ? /home\/broker \(192.168.7.215\) would lose its announcement/ : /^$/,
      );
      assert.match(warnings.join(), expected === "warns about" ? /only another announcement is left/ : /^$/);
    });
  }

  it("asks nothing if a method is added, or if BGP no longer announces the pods", async () => {
    for (const cilium of [bgp, both, { settings: { router, announcePods: false } }])
      assert.deepEqual((await judge(planOf({ cilium: bgp }), planOf({ cilium }), [broker])).asked, []);
  });

  it("accepts the entry in its hint", async () => {
    const run = (others?: object) => judge(planOf(), planOf({ cilium: off }, undefined, others), [broker]);
    const allowDataLoss = [/allowDataLoss: \[(.*)\]/.exec((await run()).refusal)[1]];
    assert.equal((await run({ allowDataLoss })).refusal, "");
  });
});

describe("the guard of used objects, for addresses that an older Cilium assigns again", () => {
  const [wider, shorter] = ["192.168.7.190-192.168.7.220", "192.168.7.200-192.168.7.210"];
  const dns = service("home/dns", "192.168.7.201");
  const pinned = (each) => ({
    ...each,
    spec: { ...each.spec, loadBalancerIP: each.status.loadBalancer.ingress[0].ip },
  });
  const plan = (cilium: string, range?: string, others: object = {}) =>
    planOf({}, range, others, { cilium, kubernetes: cilium.startsWith("1.18") ? "1.33.5" : "1.35.12" });
  const allowDataLoss = ["cilium/ciliumloadbalancerippool/default"];

  const table: [string, string, string, object[], string?][] = [
    ["1.18.1", "a wider range", wider, [dns], "home/dns"],
    ["1.18.1", "a wider range with a pinned Service", wider, [pinned(dns)]],
    ["1.18.2", "a wider range", wider, [dns]],
    ["1.19.11", "a shorter range", shorter, [dns]],
    ["1.19.11", "a range that another Service leaves", shorter, [pinned(dns), broker], "home/broker"],
    ["1.19.11", "a range that a pinned Service leaves", shorter, [dns, pinned(broker)]],
    ["1.20.5", "a range that another Service leaves", shorter, [dns, broker]],
  ];
  for (const [version, title, range, users, named] of table) {
    it(`${named ? "warns" : "is silent"} about ${title} with Cilium ${version}`, async () => {
      const { warnings } = await judge(plan(version), plan(version, range, { allowDataLoss }), users);
      assert.equal(/can give another address to Service (\S+), even/.exec(warnings.join())?.[1], named);
    });
  }

  it("asks nothing about an unchanged range, and never refuses", async () => {
    assert.deepEqual((await judge(plan("1.18.1"), plan("1.18.1"), [dns])).asked, []);
    const { verdict, warnings } = await judge(plan("1.18.1"), plan("1.18.1", wider), new Error("timeout"));
    assert.deepEqual([verdict.kind, warnings.length], ["allowed", 1]);
  });
});

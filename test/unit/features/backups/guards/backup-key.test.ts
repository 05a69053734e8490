import assert from "node:assert/strict";
import { tenantDecisions } from "../../../../../src/features/backups/guards/tenant-keys.ts";
import { requireKeyAllowed } from "../../../../../src/features/backups/operations/data/tenant-key.ts";
import { downstreamTenants } from "../../../../../src/features/backups/operations/tenant-namespaces.ts";
import { checkCluster } from "../../../../../src/program/plan/plan.ts";
import { ownBackupSettings } from "../../../../support/backup-settings.ts";
import { fakeKubectl } from "../../../../support/kubectl.ts";
import { testCluster, testShared } from "../../../../support/site.ts";
import { table } from "../../../../support/tables.ts";

describe("the bucket's access key in applications' namespaces", () => {
  const { endpoint, publicKey } = ownBackupSettings;
  const shared = testShared({ backup: { endpoint, publicKey, bucket: "backups", accessKeyId: "site" } });
  const withBucket = (settings: object) => ({ addons: { "talos-backup": { settings } } });
  const backup = { volumes: ["shop/files", "shop/logs", "blog/files"] };
  const production = { purpose: "production" };
  const planOf = ({ luna = {}, sol = production }) => {
    const clusters = {
      luna: testCluster({ id: 102, backup, ...luna }, "luna"),
      sol: testCluster({ id: 101, ...sol }, "sol"),
    };
    return checkCluster("luna", { shared, clusters }).plan;
  };
  const decisionsOf = (site) => (planOf(site).decisions ?? []).filter(({ risk }) => risk.includes("access key"));
  const [own, another] = [{ accessKeyId: "own" }, { accessKeyId: "another" }];
  const elsewhere = { endpoint: "https://other.example.net", publicKey, bucket: "backups", accessKeyId: "site" };

  table("needs a decision", (site) => decisionsOf(site).length, [
    ["if production has the same key", {}, 1],
    ["if that is abbreviated", { sol: { purpose: "Prod EU" } }, 1],
    ["if the other cluster is protected", { sol: { purpose: "demos", protect: true } }, 1],
    ["if it waits for this one", { sol: { purpose: "demos", after: "luna" } }, 1],
    ["if it has no purpose", { sol: {} }, 1],
    ["if it has its own key in the site's bucket", { sol: { ...production, ...withBucket(own) } }, 1],
    ["if it has the site's key for another bucket", { sol: { ...production, ...withBucket({ bucket: "sol" }) } }, 1],
    ["if both have the same other key", { luna: withBucket(own), sol: { ...production, ...withBucket(own) } }, 1],
    ["not with its own key", { luna: withBucket(own) }, 0],
    ["not if each has one", { luna: withBucket(own), sol: { ...production, ...withBucket(another) } }, 0],
    ["not if production has its own bucket", { sol: { ...production, ...withBucket({ ...own, bucket: "sol" }) } }, 0],
    ["not if it uses another server", { sol: { ...production, ...withBucket(elsewhere) } }, 0],
    ["not if it has no backups", { sol: { ...production, backup: false } }, 0],
    ["not for a cluster before production", { sol: { purpose: "pre-production" } }, 0],
    ["not for another purpose", { sol: { purpose: "product demos" } }, 0],
    ["not in the only production cluster", { luna: { ...production, name: "moon" }, sol: { purpose: "staging" } }, 0],
    ["not for etcd alone", { luna: { backup: {} } }, 0],
    ["not for Secrets", { luna: { backup: { secrets: ["shop/login"] } } }, 0],
    ["not after its acceptance", { luna: { acceptRisks: { "backup-key-opens-production": true } } }, 0],
  ]);

  it("names the namespaces, the exposed cluster and both answers", () => {
    const [{ risk, fix, accept }] = decisionsOf({ luna: { name: "moon" } });
    assert.match(risk, /Secrets in blog, shop gets the access key site, which .* backups of sol$/);
    assert.deepEqual(fix.set, { "addons.talos-backup.settings.accessKeyId": "site-moon" });
    assert.match(fix.note, /backup luna --policy/);
    assert.deepEqual(accept.set, { "acceptRisks.backup-key-opens-production": true });
  });

  const capsule = { addons: { capsule: true, "cert-manager": true } };
  const accepted = (...names: string[]) => Object.fromEntries(names.map((name) => [`backup-key-in-${name}`, true]));
  const shop = "acceptRisks.backup-key-in-shop";
  table(
    "needs a decision for a tenant",
    async ({ luna = capsule, tenants = ["shop", "wiki"] }) => {
      const warnings: string[] = [];
      const ask = async () => (tenants ? { isKnown: true, value: tenants } : { isKnown: false, reason: "timeout" });
      const found = await tenantDecisions(planOf({ luna }), ask, (text) => warnings.push(text));
      return [...found.flatMap(({ accept }) => Object.keys(accept.set)), ...warnings];
    },
    [
      ["whose data is listed", {}, [shop]],
      ["if another tool installs Capsule", { luna: { provided: ["crd:capsule.clastix.io"] } }, [shop]],
      ["after the acceptance for another one", { luna: { ...capsule, acceptRisks: accepted("blog") } }, [shop]],
      ["not after its own", { luna: { ...capsule, acceptRisks: accepted("shop") } }, []],
      ["not for other namespaces", { tenants: ["wiki"] }, []],
      ["unknown without an answer", { tenants: null }, /^cannot check whether .* tenant: timeout$/],
      ["no request without Capsule", { luna: {}, tenants: null }, []],
      ["none if all is accepted", { luna: { ...capsule, acceptRisks: accepted("shop", "blog") }, tenants: null }, []],
    ],
  );

  const inMedia = "acceptRisks.backup-key-in-media/shop";
  table(
    "needs a decision for a tenant of a downstream cluster",
    async ({
      provides = ["crd:capsule.clastix.io"],
      provided = [],
      isParked = false,
      acceptRisks,
      tenants = ["shop"],
    }) => {
      const plan = planOf({ luna: { acceptRisks } });
      const managed = [{ name: "media", backups: plan.backups, isParked, addons: [{ provides }] }];
      const config = { ...plan.config, downstream: { provided } };
      const warnings: string[] = [];
      const ask = async (name) =>
        name === "media" && tenants ? { isKnown: true, value: tenants } : { isKnown: false, reason: "timeout" };
      const found = await tenantDecisions({ ...plan, config, managed }, ask, (text, name) =>
        warnings.push(`${name}: ${text}`),
      );
      return [...found.flatMap(({ accept }) => Object.keys(accept.set)), ...warnings];
    },
    [
      ["whose data is listed", {}, [inMedia]],
      ["if another tool installs Capsule", { provides: [], provided: ["crd:capsule.clastix.io"] }, [inMedia]],
      ["after the acceptance for the management cluster", { acceptRisks: accepted("shop") }, [inMedia]],
      ["not after its own", { acceptRisks: accepted("media/shop") }, []],
      ["not for other namespaces", { tenants: ["wiki"] }, []],
      [
        "a warning without an answer",
        { tenants: null },
        /^media: cannot check .* in media belongs to a tenant: timeout$/,
      ],
      ["no request without Capsule", { provides: [], tenants: null }, []],
      ["none while it is off", { isParked: true, tenants: null }, []],
    ],
  );

  describe("in a downstream cluster", () => {
    const kubectl = fakeKubectl();
    const secret = JSON.stringify({ data: { value: btoa("current-context: media") } });
    const items = [
      { metadata: { name: "shop", labels: { "capsule.clastix.io/tenant": "oil" } } },
      { metadata: { name: "wiki" } },
    ];
    table(
      "reads the tenants",
      async ({ credentials = secret, list = () => JSON.stringify({ items }) }) => {
        kubectl.respond = list;
        return downstreamTenants(async () => credentials, "media");
      },
      [
        ["of a running one", {}, ["shop"]],
        ["of a new one", { credentials: "" }, []],
        ["of one that is down", { list: () => assert.fail("no answer") }, /^error: .*no answer/],
      ],
    );
  });

  const media = { downstream: { name: "media" } };
  const stops = /^error: backups give the tenant .* acceptRisks.backup-key-in-shop to true$/;
  table(
    "is checked again before `up` writes it",
    async ({ kind = "volume", labels = { "capsule.clastix.io/tenant": "oil" }, reply, ...rules }) => {
      const warnings: string[] = [];
      const kubectl = async () => reply?.() ?? JSON.stringify({ metadata: { name: "shop", labels } });
      const context = { kubectl, progress() {}, warn: (text) => warnings.push(text) };
      await requireKeyAllowed({ kind, namespace: "shop", name: "files" }, context, rules);
      return warnings;
    },
    [
      ["for a tenant's volume", {}, stops],
      ["for a tenant's database", { kind: "database" }, stops],
      ["despite the acceptance for another namespace", { acceptRisks: accepted("blog") }, stops],
      ["in a downstream cluster", { ...media, acceptRisks: accepted("shop") }, /^error: .*in-media\/shop to true$/],
      ["without an answer", { reply: () => assert.fail("timeout") }, /^error: .*timeout/],
      ["not after its acceptance", { acceptRisks: accepted("shop") }, []],
      ["not after that of a downstream cluster", { ...media, acceptRisks: accepted("media/shop") }, []],
      ["not for another owner", { labels: { team: "oil" } }, []],
      ["not without the namespace", { reply: () => "" }, []],
      ["not for a Secret", { kind: "secret" }, []],
      ["with only a warning in a repair", { isRepair: true }, /^backups give the tenant/],
    ],
  );
});

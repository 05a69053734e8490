import assert from "node:assert/strict";
import { planAddons } from "../../../src/addons/plan/addon-plan.ts";
import { possibleCapabilities } from "../../../src/addons/plan/capabilities.ts";
import { catalogue } from "../../../src/catalogue/index.ts";
import { describe as sentence } from "../../../src/config/problems.ts";
import { configOf, factsOf } from "./facts.ts";

function problems(addons: Record<string, unknown>, provided: string[] = []): string[] {
  return planAddons(configOf({ addons, provided }), factsOf("sol")).problems.map(sentence);
}

const acme = { email: "ops@example.net", solver: { type: "cloudflare" } };
const proxmoxCsi = (...storageClasses: unknown[]) => ({
  settings: { url: "https://pve01:8006/api2/json", storageClasses },
});
const fast = { name: "fast", storage: "rbd-vm" };
const base = { "cert-manager": true, "cloudnative-pg": true };

describe("missing objects that settings refer to", () => {
  const table: [string, Record<string, unknown>, string[], string][] = [
    [
      "an issuer of cert-manager that is not configured",
      { ...base, "envoy-gateway": { settings: { gateway: { issuer: "acme" } } } },
      [
        'addons.envoy-gateway.settings.gateway.issuer: names a ClusterIssuer that no enabled add-on creates (found "acme", expected cluster-ca or self-signed; set addons.cert-manager.settings.acme, or add cluster-issuer:acme to provided if another tool creates it)',
      ],
      "cluster-issuer:acme",
    ],
    [
      "an issuer with a typo",
      {
        ...base,
        "proxmox-csi": proxmoxCsi({ ...fast, default: true }),
        openbao: { settings: { issuer: "clusterca" } },
      },
      [
        'addons.openbao.settings.issuer: names a ClusterIssuer that no enabled add-on creates (found "clusterca", expected cluster-ca or self-signed; did you mean "cluster-ca"?, or add cluster-issuer:clusterca to provided if another tool creates it)',
      ],
      "cluster-issuer:clusterca",
    ],
    [
      "a storage class",
      { ...base, "proxmox-csi": proxmoxCsi(fast), powerdns: { settings: { storageClass: "slow" } } },
      [
        'addons.powerdns.settings.storageClass: names a StorageClass that no enabled add-on creates (found "slow", expected fast; add storage-class:slow to provided if another tool creates it)',
      ],
      "storage-class:slow",
    ],
    [
      "the default storage class, if no class is the default",
      { ...base, "proxmox-csi": proxmoxCsi(fast), powerdns: true },
      [
        "addons.powerdns: needs default-storage-class, which no enabled add-on provides (set addons.proxmox-csi.settings.storageClasses[0].default to true, enable harvester-csi, longhorn, openebs with defaultClass or rook-ceph-cluster, or name a class: addons.powerdns.settings.storageClass)",
      ],
      "default-storage-class",
    ],
    [
      "a gateway",
      {
        ...base,
        "proxmox-csi": proxmoxCsi({ ...fast, default: true }),
        zitadel: { settings: { gateway: { name: "public", namespace: "envoy-gateway-system" } } },
      },
      [
        'addons.zitadel.settings.gateway: names a Gateway that no enabled add-on creates (found "envoy-gateway-system/public"; set addons.envoy-gateway.settings.gateway, or add gateway:envoy-gateway-system/public to provided if another tool creates it)',
      ],
      "gateway:envoy-gateway-system/public",
    ],
    [
      "the Secret of an authority",
      {
        "external-secrets": { settings: { vault: { url: "https://bao.example.net:8200", authoritySecret: "other" } } },
        "cert-manager": true,
      },
      [
        'addons.external-secrets.settings.vault.authoritySecret: names a Secret that no enabled add-on creates (found "cert-manager/other", expected cert-manager/cluster-ca; add secret:cert-manager/other to provided if another tool creates it)',
      ],
      "secret:cert-manager/other",
    ],
  ];
  for (const [what, addons, expected, elsewhere] of table) {
    it(`rejects ${what}, unless another tool provides it`, () => {
      assert.deepEqual(problems(addons), expected);
      assert.deepEqual(problems(addons, [elsewhere]), []);
    });
  }

  it("suggests the setting that makes a class the default, and the setting works", () => {
    const disks = { by: "path", filter: "^/dev/sdb$" };
    const pools = (isDefault: boolean) => [{ name: "ceph-block", default: isDefault }];
    for (const [name, setting, without, also] of [
      ["openebs", "defaultClass", { defaultClass: false }, {}],
      ["longhorn", "defaultClass", { defaultClass: false }, {}],
      ["proxmox-csi", "storageClasses[0].default", proxmoxCsi(fast).settings, {}],
      ["rook-ceph-cluster", "blockPools[0].default", { disks, blockPools: pools(false) }, { "rook-ceph": true }],
    ] as const) {
      const chosen = { ...also, minio: true, "cert-manager": true };
      const ofMinio = (settings: object) =>
        problems({ ...chosen, [name]: { settings } }).filter((text) => text.startsWith("addons.minio"));
      const [found] = ofMinio(without);
      assert.match(
        found ?? "",
        /^addons\.minio: needs default-storage-class, which no enabled add-on provides \(set addons\./,
      );
      assert.ok(found?.includes(`(set addons.${name}.settings.${setting} to true, enable `), found);
      const settings = structuredClone(without) as Record<string, unknown>;
      const [list = "", field] = setting.split("[0].");
      const target = field === undefined ? settings : (settings[list] as Record<string, unknown>[])[0];
      assert.ok(target);
      target[field ?? list] = true;
      assert.deepEqual(ofMinio(settings), []);
    }
  });

  it("accepts it if an add-on creates it", () => {
    const gateway = { name: "public", namespace: "envoy-gateway-system" };
    assert.deepEqual(
      problems({
        ...base,
        "cert-manager": { settings: { acme } },
        "envoy-gateway": { settings: { gateway: { issuer: "acme" } } },
        "proxmox-csi": proxmoxCsi(fast),
        powerdns: { settings: { storageClass: "fast" } },
        zitadel: { settings: { gateway, database: { storageClass: "fast" } } },
      }),
      [],
    );
  });

  it("allows a gateway and the issuer that answers challenges over it to refer to each other", () => {
    const solver = { type: "gateway", gateway: "public", namespace: "envoy-gateway-system" };
    const addons = {
      "cert-manager": { settings: { acme: { ...acme, solver } } },
      "envoy-gateway": { settings: { gateway: { issuer: "acme", hostnames: ["shop.example.net"] } } },
    };
    assert.deepEqual(problems(addons), []);
    const { addons: planned } = planAddons(configOf({ addons }), factsOf("sol"));
    assert.deepEqual(
      planned.map(({ name }) => name),
      ["gateway-api", "cilium", "cert-manager", "envoy-gateway"],
    );
  });

  it("rejects two storage classes with the same name", () => {
    const openebs = { settings: { storageClass: "fast" } };
    assert.deepEqual(problems({ openebs, "proxmox-csi": proxmoxCsi(fast) }), [
      "addons: openebs and proxmox-csi both provide storage-class:fast, but a cluster can only have one (disable one of them: set `proxmox-csi: false` under `addons`)",
    ]);
  });

  it("rejects two default storage classes, of one or two add-ons", () => {
    const byDefault = { ...fast, default: true };
    const openebs = { settings: { defaultClass: true } };
    assert.deepEqual(problems({ openebs, "proxmox-csi": proxmoxCsi(byDefault) }), [
      "addons: openebs and proxmox-csi both provide default-storage-class, but a cluster can only have one (in the settings of one of them, make its classes non-default)",
    ]);
    assert.deepEqual(
      problems({ "proxmox-csi": proxmoxCsi(byDefault, { ...fast, name: "slow" }, { ...byDefault, name: "slower" }) }),
      ["addons.proxmox-csi.settings.storageClasses[2].default: is a second default class (found true, expected false)"],
    );
    const blockPools = ["a", "b"].map((name) => ({ name, default: true }));
    const settings = { disks: { by: "path", filter: "^/dev/sdb$" }, blockPools };
    assert.deepEqual(problems({ "rook-ceph": true, "rook-ceph-cluster": { settings } }), [
      "addons.rook-ceph-cluster.settings.blockPools[1].default: is a second default class (found true, expected false)",
    ]);
  });

  it("rejects two storage classes with the same name in one add-on", () => {
    assert.deepEqual(problems({ "proxmox-csi": proxmoxCsi(fast, { ...fast, default: true }) }), [
      `addons.proxmox-csi.settings.storageClasses[1].name: is already the name of another class (found "${fast.name}")`,
    ]);
  });

  it("accepts a default storage class next to others, from any add-on", () => {
    const named = { openebs: true, "proxmox-csi": proxmoxCsi({ ...fast, default: true }), minio: true };
    assert.deepEqual(problems(named), []);
    const byDefault = { openebs: { settings: { defaultClass: true } }, "proxmox-csi": proxmoxCsi(fast), minio: true };
    assert.deepEqual(problems(byDefault), []);
  });

  it("orders add-ons with claims after the one that creates their storage class, but not after others", () => {
    const minio = { settings: { storageClass: "fast" } };
    const addons = { openebs: { settings: { defaultClass: true } }, "proxmox-csi": proxmoxCsi(fast), minio };
    const { addons: planned, problems: wrong } = planAddons(configOf({ addons }), factsOf("sol"));
    assert.deepEqual(wrong, []);
    assert.deepEqual(planned.find(({ name }) => name === "minio")?.after, ["proxmox-csi"]);
  });

  const addresses: [string, boolean][] = [
    ["https://openbao-active.openbao.svc:8200", true],
    ["https://openbao-active.openbao.svc.cluster.local:8200/", true],
    ["https://openbao-active.openbao:8200", true],
    ["https://vault.secrets.svc:8200", false],
    ["https://openbao.example.net:8200", false],
  ];
  for (const [url, isInside] of addresses) {
    it(`${isInside ? "rejects" : "accepts"} the URL ${url} without the add-on openbao`, () => {
      const configured = { "cert-manager": { settings: { vault: { url } } } };
      const expected = `addons.cert-manager.settings.vault.url: refers to a service in the namespace openbao of an add-on that is not enabled (found "${url}"; enable openbao, or add service:openbao/openbao-active to provided if another tool creates it)`;
      assert.deepEqual(problems(configured), isInside ? [expected] : []);
      assert.deepEqual(problems(configured, ["service:openbao/openbao-active"]), []);
    });
  }

  it("accepts whatever the catalogue provides from another tool or an own add-on", () => {
    const capability = "kubelet-serving-certificates";
    const addons = { "metrics-server": true, "kubelet-csr-approver": false };
    const manifests = [{ apiVersion: "v1", kind: "ConfigMap", metadata: { name: "a" } }];
    assert.match(problems(addons).join(), /needs kubelet-serving-certificates/);
    assert.deepEqual(problems(addons, [capability]), []);
    assert.deepEqual(problems({ ...addons, approver: { manifests, provides: [capability] } }), []);
    const all = possibleCapabilities(catalogue(), factsOf("sol")).filter((each) => each !== "delivery:sveltos");
    assert.doesNotMatch(problems({}, all).join(), /is nothing that/);
  });

  it("refuses a name that no add-on has", () => {
    const manifests = [{ apiVersion: "v1", kind: "ConfigMap", metadata: { name: "a" } }];
    assert.deepEqual(
      problems({ own: { manifests, provides: ["kubelet-serving-certificate"] } }, ["clusterissuer:acme"]),
      [
        'provided[0]: is nothing that an add-on provides or needs (found "clusterissuer:acme"; did you mean "cluster-issuer:"?)',
        'addons.own.provides[0]: is nothing that an add-on provides or needs (found "kubelet-serving-certificate"; did you mean "kubelet-serving-certificates"?)',
      ],
    );
  });

  it("accepts objects of other tools only with their type and name", () => {
    assert.throws(
      () => configOf({ provided: ["gateway:public"] }),
      /a kind and a name, such as cluster-issuer:corporate or gateway:edge\/public/,
    );
  });
});

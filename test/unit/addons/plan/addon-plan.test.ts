import assert from "node:assert/strict";
import { z } from "zod";
import { type Addon, noSettings } from "../../../../src/addons/addon.ts";
import { machineRequirements, planAddons } from "../../../../src/addons/plan/addon-plan.ts";
import { catalogue } from "../../../../src/catalogue/index.ts";
import { describe as sentence } from "../../../../src/config/problems.ts";
import { either } from "../../../../src/config/suggest.ts";
import { configOf, factsOf } from "../facts.ts";

/** Returns a catalogue entry for tests. */
function entry(name: string, more: Partial<Addon> = {}): Addon {
  return {
    name,
    description: name,
    sources: [],
    chart: { repository: "https://charts.example.net", name, version: "1.0.0" },
    namespace: { name },
    settings: noSettings,
    values: () => ({}),
    workloads: () => [],
    ...more,
  };
}

const network = entry("network", { provides: () => ["cni"], byDefault: true });

function plan(configured: Record<string, unknown>, entries?: Addon[]) {
  return planAddons(configOf(configured), factsOf("sol"), entries);
}

function problems(configured: Record<string, unknown>, entries?: Addon[]): string[] {
  return plan(configured, entries).problems.map(sentence);
}

const proxmoxCsi = { settings: { url: "https://pve01:8006/api2/json", storageClasses: [{ name: "a", storage: "b" }] } };
const argocd = { settings: { repository: { url: "https://git.example.net/clusters.git" } } };

describe("plan of add-ons", () => {
  describe("selection", () => {
    const names = (configured: Record<string, unknown>, entries?: Addon[]) =>
      plan(configured, entries).addons.map(({ name }) => name);

    it("gives every cluster a network and the definitions that it requires", () => {
      assert.deepEqual(names({}), ["gateway-api", "cilium"]);
    });

    it("selects add-ons by name", () => {
      assert.deepEqual(names({ addons: { coredns: true } }), ["gateway-api", "cilium", "coredns"]);
    });

    it("selects add-ons by a label of the cluster", () => {
      assert.deepEqual(names({ labels: { "external-secrets": "true" } }), [
        "gateway-api",
        "cilium",
        "external-secrets",
      ]);
      assert.deepEqual(names({ labels: { "external-secrets": "false" } }), ["gateway-api", "cilium"]);
    });

    it("requires all labels of a set, and accepts any of several sets", () => {
      const both = entry("both", { selectedBy: [{ monitoring: "true", fluxcd: "true" }, { agent: "true" }] });
      assert.deepEqual(names({ labels: { monitoring: "true" } }, [network, both]), ["network"]);
      assert.deepEqual(names({ labels: { monitoring: "true", fluxcd: "true" } }, [network, both]), ["both", "network"]);
      assert.deepEqual(names({ labels: { agent: "true" } }, [network, both]), ["both", "network"]);
    });

    it("omits add-ons that a label selects but the stack file disables", () => {
      const configured = { labels: { "external-secrets": "true" }, addons: { "external-secrets": false } };
      assert.deepEqual(names(configured), ["gateway-api", "cilium"]);
    });
  });

  describe("order", () => {
    it("does not depend on the order of the selection", () => {
      const addons = {
        argocd,
        "proxmox-csi": proxmoxCsi,
        coredns: true,
        "cert-manager": true,
        "external-secrets": true,
      };
      const expected = "gateway-api cilium coredns cert-manager external-secrets argocd proxmox-csi".split(" ");
      const reversed = Object.fromEntries(Object.entries(addons).reverse());
      for (const configured of [addons, reversed]) {
        assert.deepEqual(
          plan({ addons: configured }).addons.map(({ name }) => name),
          expected,
        );
      }
    });

    it("lists dependencies without indirect ones", () => {
      const { addons } = plan({ addons: { coredns: true, "cert-manager": true, argocd } });
      assert.deepEqual(
        addons.map(({ name, after }) => [name, after]),
        [
          ["gateway-api", []],
          ["cilium", ["gateway-api"]],
          ["coredns", ["cilium"]],
          ["cert-manager", ["coredns"]],
          ["argocd", ["cert-manager"]],
        ],
      );
    });

    it("puts an engine before the add-ons that it delivers, even if it would depend on them otherwise", () => {
      const engine = entry("argocd", { provides: () => ["delivery:argocd"], after: ["tool"], directOnly: "itself" });
      const tool = entry("tool", { provides: () => ["tool"] });
      const order = (delivery: string) =>
        planAddons(configOf({ addons: { argocd: true, tool: { delivery } } }), factsOf("sol"), [
          network,
          engine,
          tool,
        ]).addons.map(({ name, after }) => [name, after]);
      assert.deepEqual(order("argocd"), [
        ["argocd", []],
        ["network", []],
        ["tool", ["argocd"]],
      ]);
      assert.deepEqual(order("direct"), [
        ["network", []],
        ["tool", []],
        ["argocd", ["tool"]],
      ]);
    });

    it("rejects a dependency cycle and shows it", () => {
      const a = entry("a", { needs: () => [{ capability: "b" }], provides: () => ["a"], byDefault: true });
      const b = entry("b", { needs: () => [{ capability: "c" }], provides: () => ["b"], byDefault: true });
      const c = entry("c", { needs: () => [{ capability: "a" }], provides: () => ["c"], byDefault: true });
      const last = entry("last", { needs: () => [{ capability: "c" }], byDefault: true });
      assert.deepEqual(problems({}, [network, a, b, c, last]), [
        "addons: dependency cycle: a -> b -> c -> a (disable one of them, or the setting that requires the next one)",
      ]);
      assert.deepEqual(plan({}, [network, a, b, c, last]).addons, []);
    });
  });

  describe("refusals", () => {
    const defaults = either(catalogue().map(({ name }) => name));
    const table: [string, Record<string, unknown>, string[]][] = [
      [
        "an add-on that does not exist",
        { addons: { "cert-manger": true } },
        ['addons.cert-manger: no such add-on in the catalogue (did you mean "cert-manager"?)'],
      ],
      [
        "an add-on without a similar name",
        { addons: { postgresql: true } },
        [`addons.postgresql: no such add-on in the catalogue (expected ${defaults})`],
      ],
      [
        "popular software that the catalogue does not have",
        { addons: { traefik: true } },
        ["addons.traefik: no such add-on in the catalogue (use ingress-nginx or envoy-gateway instead)"],
      ],
      [
        "an unmet need",
        { addons: { "metrics-server": true } },
        [
          "addons.metrics-server: needs kubelet-serving-certificates, which no enabled add-on provides (enable kubelet-csr-approver)",
        ],
      ],
      [
        "an unmet need with two solutions",
        { addons: { "gateway-api": false } },
        [
          "addons.cilium: needs crd:gateway.networking.k8s.io, which no enabled add-on provides (enable gateway-api, or set addons.cilium.settings.gatewayApi to false)",
        ],
      ],
      [
        "a cluster without a network",
        { addons: { cilium: false } },
        ["addons: no enabled add-on provides cni, which nodes need to become ready (enable cilium)"],
      ],
      [
        "another delivery for an add-on that only Pulumi can apply",
        { addons: { cilium: { delivery: "flux" } } },
        [
          'addons.cilium.delivery: is applied by Pulumi itself (found "flux", expected direct; no other add-on can run without a network)',
        ],
      ],
      [
        "a delivery without its engine",
        { addons: { reloader: { delivery: "argocd" } } },
        [
          "addons.reloader: uses the delivery argocd, which no enabled add-on provides (enable addons.argocd, or set delivery to direct)",
        ],
      ],
      [
        "a default delivery without its engine, if an add-on uses it",
        { delivery: "sveltos", addons: { reloader: true } },
        [
          "addons.reloader: uses the delivery sveltos, which no enabled add-on provides (enable addons.sveltos, or set delivery to direct)",
        ],
      ],
      [
        "unknown settings",
        { addons: { coredns: { settings: { replica: 3 } } } },
        ['addons.coredns.settings.replica: unknown key (did you mean "replicas"?)'],
      ],
      [
        "missing settings",
        { addons: { argocd: true } },
        [
          "addons.argocd.settings.repository: is missing (expected keys and values; for example { url: https://git.example.net/clusters.git, username: argocd })",
        ],
      ],
      [
        "a list instead of keys and values",
        { addons: { "rook-ceph": true, "rook-ceph-cluster": { settings: { disks: ["/dev/sdb"] } } } },
        [
          'addons.rook-ceph-cluster.settings.disks: must be keys and values (found ["/dev/sdb"]; for example { by: path, filter: ^/dev/disk/by-path/.*-scsi-0:0:0:1$ })',
        ],
      ],
      [
        "an unknown chart value",
        { addons: { cilium: { values: { hubbel: { enabled: false } } } } },
        ['addons.cilium.values.hubbel: the chart has no such value (did you mean "hubble"?)'],
      ],
      [
        "a chart value with dots, as in helm --set",
        { addons: { cilium: { values: { "hubble.enabled": false } } } },
        [
          'addons.cilium.values["hubble.enabled"]: the chart has no such value (write hubble as a key, and enabled below it)',
        ],
      ],
    ];
    for (const [what, configured, expected] of table) {
      it(`refuses ${what}`, () => assert.deepEqual(problems(configured), expected));
    }

    it("reports all problems together", () => {
      const configured = { addons: { ciliun: true, cilium: { delivery: "flux" }, argocd: { settings: {} } } };
      assert.equal(problems(configured).length, 3);
    });

    it("accepts a default delivery that no add-on uses", () => {
      assert.deepEqual(problems({ delivery: "flux" }), []);
    });

    it("rejects add-ons of Pulumi that depend on one that only Git manages", () => {
      const repository = { url: "https://git.example.net/c.git", takesOver: true };
      const configured = {
        argocd: { settings: { repository } },
        "cert-manager": { delivery: "argocd" },
        capsule: true,
      };
      assert.deepEqual(problems({ addons: configured }), [
        "addons.capsule: is applied by Pulumi and needs cert-manager, which only Git manages: Pulumi cannot detect when it is ready (set addons.capsule.delivery to argocd, or set addons.cert-manager.delivery to direct)",
      ]);
      assert.deepEqual(problems({ addons: { ...configured, capsule: { delivery: "argocd" } } }), []);
      const { addons } = plan({ addons: { ...configured, capsule: { delivery: "argocd" } } });
      assert.deepEqual(
        addons.filter(({ fromGit }) => fromGit).map(({ name }) => name),
        ["cert-manager", "capsule"],
      );
    });

    it("rejects two providers of a unique capability, and allows several of others", () => {
      const second = entry("second", { provides: () => ["cni"], byDefault: true });
      assert.deepEqual(problems({}, [network, second]), [
        "addons: network and second both provide cni, but a cluster can only have one (disable one of them: set `second: false` under `addons`)",
      ]);
      const disks = ["one", "two"].map((name) => entry(name, { provides: () => ["storage-class"], byDefault: true }));
      assert.deepEqual(problems({}, [network, ...disks]), []);
    });

    it("rejects objects of an undefined kind", () => {
      const object = { apiVersion: "example.net/v1", kind: "Thing", metadata: { name: "one" } };
      const config = { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "two" } };
      const user = entry("user", { objects: () => [object, config], byDefault: true });
      assert.deepEqual(problems({}, [network, user]), [
        "addons.user: applies Thing one of example.net/v1, a kind that no enabled add-on defines",
      ]);
      const definer = entry("definer", {
        definitions: { "example.net/v1": { namespaced: ["Thing"] } },
        byDefault: true,
      });
      assert.deepEqual(problems({}, [network, user, definer]), []);
    });

    it("rejects objects before a chart whose kind only the chart defines", () => {
      const object = { apiVersion: "example.net/v1", kind: "Thing", metadata: { name: "one" } };
      const definitions = { "example.net/v1": { namespaced: ["Thing"] } };
      const user = entry("user", { objectsBefore: () => [object], definitions, byDefault: true });
      assert.deepEqual(problems({}, [network, user]), [
        "addons.user: applies Thing one of example.net/v1, a kind that no enabled add-on defines",
      ]);
      assert.deepEqual(problems({}, [network, user, entry("definer", { definitions, byDefault: true })]), []);
    });

    it("reports problems that add-ons find in their settings together with all others", () => {
      const check: Addon["check"] = () => [
        { path: "size", value: 7, message: "is too much" },
        { path: "", message: "does not fit" },
      ];
      const strict = entry("strict", { check, needs: () => [{ capability: "luck" }], byDefault: true });
      assert.deepEqual(problems({ addons: { strikt: true } }, [network, strict]), [
        'addons.strikt: no such add-on in the catalogue (did you mean "strict"?)',
        "addons.strict.settings.size: is too much (found 7)",
        "addons.strict.settings: does not fit",
      ]);
      assert.deepEqual(problems({}, [network, strict]), [
        "addons.strict: needs luck, which no enabled add-on provides",
        "addons.strict.settings.size: is too much (found 7)",
        "addons.strict.settings: does not fit",
      ]);
    });

    it("reports missing capabilities together with invalid settings, unless the invalid add-ons could provide them", () => {
      const size = z.strictObject({ size: z.number() });
      const broken = entry("broken", {
        settings: size,
        example: { size: 1 },
        provides: () => ["fortune", "storage-class:fast"],
        definitions: { "example.net/v1": { namespaced: ["Thing"] } },
        byDefault: true,
      });
      const user = entry("user", {
        needs: () => [
          { capability: "fortune" },
          { capability: "luck" },
          { capability: "storage-class:slow", namedBy: "name" },
          { capability: "secret:user/key", namedBy: "name" },
        ],
        objects: () => [{ apiVersion: "example.net/v1", kind: "Thing", metadata: { name: "one" } }],
        byDefault: true,
      });
      assert.deepEqual(problems({}, [network, broken, user]), [
        "addons.broken.settings.size: is missing (expected a number; for example 1)",
        "addons.user: needs luck, which no enabled add-on provides",
        'addons.user.settings.name: names a Secret that no enabled add-on creates (found "user/key"; add secret:user/key to provided if another tool creates it)',
      ]);
      const cni = entry("cni", { settings: size, example: { size: 1 }, provides: () => ["cni"], byDefault: true });
      assert.deepEqual(problems({}, [cni]), [
        "addons.cni.settings.size: is missing (expected a number; for example 1)",
      ]);
    });

    it("rejects values that an add-on does not allow to change", () => {
      const chart = entry("chart", { values: () => ({ map: { on: true } }), fixedValues: ["map.on"], byDefault: true });
      const problemsWith = (map: unknown) => problems({ addons: { chart: { values: { map } } } }, [network, chart]);
      assert.deepEqual(problemsWith({ on: true, size: 3 }), []);
      assert.deepEqual(problemsWith({ on: false }), [
        "addons.chart.values.map.on: would stop the network of the cluster (found false, expected true)",
      ]);
      assert.deepEqual(problemsWith(null), [
        "addons.chart.values.map.on: would stop the network of the cluster (found nothing, expected true)",
      ]);
    });

    it("rejects values with another type than the catalogue's", () => {
      const own = { map: { on: true, size: 3, share: "25%", tag: "v1", list: [1], gone: {} } };
      const chart = entry("chart", { values: () => own, byDefault: true });
      const problemsWith = (map: unknown) => problems({ addons: { chart: { values: { map } } } }, [network, chart]);
      assert.deepEqual(
        problemsWith({ on: false, size: "4", share: 1, tag: "v2", list: [], gone: null, other: [] }),
        [],
      );
      assert.deepEqual(problemsWith(3), [
        "addons.chart.values.map: has the wrong type for this chart value (found 3, expected a map)",
      ]);
      assert.deepEqual(problemsWith({ on: "sure", size: "two", share: true, tag: 1.2, list: {}, gone: [] }), [
        'addons.chart.values.map.on: has the wrong type for this chart value (found "sure", expected true or false)',
        'addons.chart.values.map.size: has the wrong type for this chart value (found "two", expected a number)',
        "addons.chart.values.map.share: has the wrong type for this chart value (found true, expected text; put it in quotes)",
        "addons.chart.values.map.tag: has the wrong type for this chart value (found 1.2, expected text; put it in quotes)",
        "addons.chart.values.map.list: has the wrong type for this chart value (found {}, expected a list)",
        "addons.chart.values.map.gone: has the wrong type for this chart value (found [], expected a map)",
      ]);
    });

    it("allows add-ons to share a Secret only if they expect the same content", () => {
      const secret = {
        configKey: "token",
        description: "a token",
        name: "token",
        namespace: "shared",
        keys: { key: "{value}" },
      };
      const reader = (name: string, more = {}) =>
        entry(name, { secrets: () => [{ ...secret, ...more }], byDefault: true });
      assert.deepEqual(problems({}, [network, reader("a"), reader("b")]), []);
      assert.deepEqual(problems({}, [network, reader("a"), reader("b", { configKey: "other" })]), [
        "addons.b: expects different content in the Secret shared/token than a (disable one of them)",
      ]);
    });

    it("leaves Secrets to other tools if the stack file says so, even contradicting ones", () => {
      const secret = {
        configKey: "token",
        description: "a token",
        name: "token",
        namespace: "a",
        keys: { key: "{value}" },
      };
      const reader = (name: string, more = {}) => entry(name, { secrets: () => [{ ...secret, ...more }] });
      const entries = [network, reader("a"), reader("b", { configKey: "other" })];
      const configured = { addons: { a: true, b: { existingSecrets: true } } };
      assert.deepEqual(problems(configured, entries), []);
      const planned = plan(configured, entries).addons;
      assert.deepEqual(
        planned.map(({ name, secrets }) => [name, secrets.length]),
        [
          ["a", 1],
          ["b", 0],
          ["network", 0],
        ],
      );
    });

    it("orders add-ons with external Secrets after external-secrets, without cycles", () => {
      const store = { settings: { vault: { url: "https://vault.example.net:8200" } }, existingSecrets: true };
      const repository = { url: "https://git.example.net/c.git" };
      const { addons, problems: found } = plan({
        delivery: "argocd",
        addons: {
          argocd: { settings: { repository: { ...repository, username: "git" } }, existingSecrets: true },
          "external-secrets": store,
          minio: { settings: { storageClass: "openebs-hostpath" }, existingSecrets: true },
          openebs: true,
        },
      });
      assert.deepEqual(found, []);
      const waitsFor = (name: string) => addons.find((addon) => addon.name === name)?.after;
      assert.deepEqual(waitsFor("minio"), ["external-secrets", "openebs"]);
      assert.deepEqual(waitsFor("external-secrets"), ["argocd"]);
    });

    it("starts the dependencies of external-secrets before their Secrets exist", () => {
      const vault = { url: "https://vault.example.net:8200" };
      const { addons, problems: found } = plan({
        addons: {
          "cert-manager": { settings: { vault }, existingSecrets: true },
          "external-dns-cloudflare": { existingSecrets: true },
          "external-secrets": { settings: { vault: { ...vault, authoritySecret: "cluster-ca" } } },
        },
      });
      assert.deepEqual(found, []);
      const waitsFor = (name: string) => addons.find((addon) => addon.name === name)?.after;
      assert.deepEqual(waitsFor("cert-manager"), ["cilium"]);
      assert.deepEqual(waitsFor("external-secrets"), ["cert-manager"]);
      assert.deepEqual(waitsFor("external-dns-cloudflare"), ["external-secrets"]);
    });

    it("finds a typo in an entry of the catalogue", () => {
      const slip = entry("slip", { valueKeys: ["replicas"], values: () => ({ replica: 2 }), byDefault: true });
      assert.deepEqual(problems({}, [network, slip]), [
        'addons.slip: the catalogue sets the chart value replica, which the chart does not have (did you mean "replicas"?)',
      ]);
    });
  });

  describe("values", () => {
    it("merges the stack file's values into the catalogue's: maps by key, lists as a whole", () => {
      const chart = entry("chart", {
        settings: z.strictObject({ size: z.number().default(1) }),
        values: (_, settings) => ({
          a: { b: 1, c: (settings as { size: number }).size },
          list: [1, 2],
          gone: undefined,
        }),
      });
      const configured = {
        addons: { chart: { settings: { size: 3 }, values: { a: { b: 9 }, list: [5], more: null } } },
      };
      const planned = plan(configured, [network, chart]).addons.find(({ name }) => name === "chart");
      assert.deepEqual(planned?.values, { a: { b: 9, c: 3 }, list: [5], more: null });
    });

    it("include values for other add-ons; the stack file takes precedence", () => {
      const first = entry("first", { values: () => ({ a: 1, b: { c: 2 } }), byDefault: true });
      const second = entry("second", {
        valuesOfOthers: () => ({ first: { b: { d: 3 }, e: 4 }, absent: { f: 5 } }),
        byDefault: true,
      });
      const valuesOf = (configured: Record<string, unknown>) =>
        plan(configured, [network, first, second]).addons.find(({ name }) => name === "first")?.values;
      assert.deepEqual(valuesOf({}), { a: 1, b: { c: 2, d: 3 }, e: 4 });
      assert.deepEqual(valuesOf({ addons: { second: false } }), { a: 1, b: { c: 2 } });
      assert.deepEqual(valuesOf({ addons: { first: { values: { e: 9 } } } }), { a: 1, b: { c: 2, d: 3 }, e: 9 });
    });

    it("are empty for an add-on without a chart, which has no version", () => {
      const { chart: _, ...rest } = entry("rules");
      const rules = { ...rest, byDefault: true };
      const [, planned] = plan({}, [network, rules]).addons;
      assert.equal(planned?.chart, undefined);
      assert.deepEqual([planned?.version, planned?.values, planned?.awaited], ["", {}, true]);
    });

    it("are plain JSON, so that the state can contain the plan", () => {
      const addons = { coredns: true, "cert-manager": true, argocd, "proxmox-csi": proxmoxCsi };
      const planned = plan({ addons }).addons;
      assert.deepEqual(JSON.parse(JSON.stringify(planned)), planned);
    });
  });

  it("only change for a new worker if they concern that node", () => {
    const addons = { coredns: true, "kubelet-csr-approver": true, "cert-manager": true, "proxmox-csi": proxmoxCsi };
    const facts = factsOf("sol");
    const more = { ...facts, nodes: [...facts.nodes, { ...factsOf("sol").nodes[5], name: "solwk04" }] } as typeof facts;
    const before = planAddons(configOf({ addons }), facts).addons;
    const after = planAddons(configOf({ addons }), more).addons;
    const withoutMachines = (planned: typeof before) => planned.map(({ machine: _, ...rest }) => rest);
    assert.deepEqual(withoutMachines(after), withoutMachines(before));
    assert.equal(machineRequirements(after).length, machineRequirements(before).length + 1);
    assert.deepEqual(machineRequirements(after.toReversed()), machineRequirements(after), "regardless of their order");
  });
});

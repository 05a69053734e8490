import assert from "node:assert/strict";
import { engineObjectsOf } from "../../../../src/addons/delivery/engine-objects.ts";
import { planAddons } from "../../../../src/addons/plan/addon-plan.ts";
import { dataProblems } from "../../../../src/addons/plan/fixed-settings.ts";
import { deployedIn } from "../../../../src/program/read/deployed.ts";
import { stateOf } from "../../../support/stored-state.ts";
import { storage } from "../../catalogue/planned.ts";
import { configOf, factsOf } from "../facts.ts";

describe("settings of add-ons with data", () => {
  const repository = { url: "https://git.example.net/clusters.git" };
  const others = {
    ...storage,
    "cloudnative-pg": true,
    "rook-ceph": true,
    "snapshot-controller": true,
    "cert-manager": true,
    argocd: { settings: { repository } },
    flux: true,
    sveltos: true,
  };

  function plan(name: string, settings: object, delivery = "direct", values = {}) {
    const configured = { ...others, [name]: { settings, values, ...(delivery === "direct" ? {} : { delivery }) } };
    const { addons, problems } = planAddons(configOf({ addons: configured }), factsOf("sol"));
    assert.deepEqual(problems, []);
    return addons;
  }

  /** Returns the problems of other settings for a deployed add-on. */
  function change(
    name: string,
    before: object,
    after: object,
    delivery = "direct",
    next = delivery,
    oldValues = {},
    newValues = {},
  ): string[] {
    const addons = plan(name, before, delivery, oldValues);
    const { values, objectsBefore = [] } = addons.find((addon) => addon.name === name) ?? {};
    const installed = engineObjectsOf(addons, factsOf("sol")).get(name)?.objects ?? [{ name, values }];
    const prefix = "urn:pulumi:sol::orrery::orrery:index:PlatformAddons$kubernetes:any:Kind::sol";
    const state = [...installed, ...objectsBefore].map((outputs, index) => [
      `${prefix}-${index}`,
      { type: "kubernetes:any:Kind", outputs },
    ]);
    const deployed = deployedIn(stateOf(Object.fromEntries(state)));
    return dataProblems(deployed, plan(name, after, next, newValues)).map(({ path, message }) => `${path}: ${message}`);
  }

  const servers =
    "addons.minio.settings.servers: cannot change, because MinIO cannot read its data with another number of servers";
  for (const delivery of ["direct", "argocd", "flux", "sveltos"]) {
    it(`cannot change if the data depends on them, with the delivery ${delivery}`, () => {
      assert.deepEqual(change("minio", {}, { servers: 8 }, delivery), [servers]);
      assert.deepEqual(change("minio", {}, { driveGiB: 200 }, delivery), []);
    });
  }

  it("can only enlarge the volumes of a database", () => {
    assert.deepEqual(change("zitadel", {}, { database: { storageGiB: 9 } }), [
      "addons.zitadel: the volumes of the database zitadel/zitadel-database cannot become smaller",
    ]);
    assert.deepEqual(change("zitadel", {}, { database: { storageGiB: 100 } }), []);
    assert.deepEqual(change("zitadel", {}, {}), []);
  });

  it("cannot change together with the delivery, if a StatefulSet has the volumes", () => {
    const problem =
      "addons.minio.delivery: cannot change together with the chart value persistence.size, which existing volumes keep";
    assert.deepEqual(change("minio", {}, { driveGiB: 200 }, "direct", "argocd"), [problem]);
    assert.deepEqual(change("minio", {}, { driveGiB: 200 }, "sveltos", "flux"), [problem]);
    assert.deepEqual(change("minio", {}, {}, "direct", "argocd"), []);
    assert.deepEqual(change("minio", {}, { driveGiB: 200 }, "argocd", "argocd"), []);
  });

  it("cannot change together with the delivery, if a hook would check or prepare the change", () => {
    const problem = (name: string, part: string) => `addons.${name}.delivery: cannot change together with the ${part}`;
    const ceph = (...names: string[]) => ({
      disks: { by: "path", filter: "^/dev/sdb$" },
      blockPools: names.map((name) => ({ name })),
    });
    const classes = (storage: string) => ({ ...disks, storageClasses: [{ name: "fast", storage, default: true }] });
    for (const [before, after] of [
      ["direct", "argocd"],
      ["argocd", "flux"],
      ["flux", "sveltos"],
      ["sveltos", "direct"],
    ]) {
      assert.deepEqual(change("rook-ceph-cluster", ceph("a", "b"), ceph("a"), before, after), [
        problem("rook-ceph-cluster", "storage class b"),
      ]);
      assert.deepEqual(change("rook-ceph-cluster", ceph("a"), ceph("a", "b"), before, after), []);
      assert.deepEqual(change("proxmox-csi", classes("rbd"), classes("zfs"), before, after), [
        problem("proxmox-csi", "storage class fast"),
      ]);
      assert.deepEqual(change("proxmox-csi", classes("rbd"), classes("rbd"), before, after), []);
      const [five, three] = [5, 3].map((replicas) => ({ server: { ha: { replicas } } }));
      assert.deepEqual(change("openbao", {}, {}, before, after, five, three), [
        problem("openbao", "chart value server.ha.replicas"),
      ]);
      assert.deepEqual(change("openbao", {}, {}, before, after, three, five), []);
    }
  });

  const disks = storage["proxmox-csi"].settings;
  const table: [name: string, before: object, after: object, problem: string][] = [
    ["openebs", {}, { path: "/var/mnt/data" }, "path: cannot change, because existing volumes stay in the old folder"],
    [
      "openbao",
      {},
      { selfSetUp: {} },
      "selfSetUp: cannot change, because existing data can only be unsealed as before",
    ],
    [
      "proxmox-csi",
      disks,
      { ...disks, region: "b" },
      "region: cannot change, because existing volumes can only be used",
    ],
  ];
  for (const [name, before, after, problem] of table) {
    it(`cannot change: ${problem}`, () => {
      const [found = ""] = change(name, before, after);
      assert.ok(found.startsWith(`addons.${name}.settings.${problem}`), found);
      assert.deepEqual(change(name, before, before), []);
    });
  }
});

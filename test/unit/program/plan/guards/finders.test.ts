import {
  backupKeyDecisions,
  certificateDecisions,
  firewallDecisions,
  poolDecisions,
} from "../../../../../src/features/downstream/guards/access-decisions.ts";
import { neighborDecisions, volumeDecisions } from "../../../../../src/features/downstream/guards/shared-disks.ts";
import { secretDecisions } from "../../../../../src/features/downstream/guards/shared-secrets.ts";
import { undecidedReaders } from "../../../../../src/program/plan/guards/addons/login-readers.ts";
import { exitNodeDecisions } from "../../../../../src/program/plan/guards/network/exit-nodes.ts";
import { openDecisions } from "../../../../../src/program/plan/guards/open-decisions.ts";
import { cephSelectorDecisions } from "../../../../../src/program/plan/guards/storage/ceph-selectors.ts";
import {
  volumeOwnerDecisions,
  volumeOwnerHazards,
  volumeOwnerWarnings,
} from "../../../../../src/program/plan/guards/storage/csi-vm-id.ts";
import { ownBackupSettings } from "../../../../support/backup-settings.ts";
import { testCluster, testShared } from "../../../../support/site.ts";
import { table } from "../../../../support/tables.ts";
import { check } from "../images/site.ts";

/** Returns the lines that fix each risk, and those that accept it. */
const answers = (decisions) =>
  decisions.flatMap(({ fix, accept }) => [fix.isShared ? { shared: fix.set } : (fix.set ?? "text"), accept.set]);
const texts = (decisions) => decisions.map(({ risk, fix }) => `${risk} | ${fix.note}`);

describe("the decisions of add-ons", () => {
  const { plan } = check({});
  const [first, second] = ["a", "b"].map((risk) => ({ risk }));
  const withDecisions = (...decisions: object[]) => [{ ...plan.addons[0], decisions }];
  table("are listed", (changes) => openDecisions({ ...plan, ...changes }, undefined).map(({ risk }) => risk), [
    ["not if there are none", {}, []],
    ["for the cluster", { addons: withDecisions(first) }, ["a"]],
    [
      "once for all downstream clusters",
      {
        managed: [
          { name: "x", addons: withDecisions(first, second) },
          { name: "y", addons: withDecisions(first) },
        ],
      },
      ["a", "b"],
    ],
  ]);
});

describe("the access of Cluster API", () => {
  const planWith = ({ written = { proxmox: {} }, used = {}, firewall = true, ...more }) => ({
    config: { downstream: written ?? undefined },
    shared: { firewall: { enabled: firewall }, proxmox: { pool: "k8s" } },
    downstream: { templates: [{}], settings: used },
    ...more,
  });
  const unaffected = [
    ["not without downstream clusters", { written: null }, []],
    ["not on Harvester", { written: { harvester: {} } }, []],
    ["not if they cannot be planned", { downstream: undefined }, []],
  ];
  const withoutMachines = ["not without machines", { downstream: { templates: [], settings: {} } }, []];

  const [on, off] = [true, false].map((value) => ({ "downstream.firewall": value }));
  table("needs a decision about the firewall", (site) => answers(firewallDecisions(planWith(site))), [
    ["if the machines lack the site's", { used: { firewall: false } }, [on, off]],
    [
      "if the site turns it off",
      { used: { firewall: true }, firewall: false },
      [{ shared: { "firewall.enabled": true } }, off],
    ],
    ["not if they have it", { used: { firewall: true } }, []],
    ["not if neither has one", { used: { firewall: false }, firewall: false }, []],
    ["not after an answer", { written: { proxmox: {}, firewall: false }, used: { firewall: false } }, []],
    withoutMachines,
    ...unaffected,
  ]);

  const [pool, templatePool] = ["pool", "templatePool"].map((key) => `downstream.proxmox.${key}`);
  const pools = (pool?: string, templatePool?: string) => ({ used: { proxmox: { pool, templatePool } } });
  const both = { [pool]: "orrery-downstream", [templatePool]: "orrery-templates" };
  table("needs a decision about pools", (site) => answers(poolDecisions(planWith(site))), [
    ["if it has none", {}, [both, { [pool]: false, [templatePool]: false }]],
    [
      "if its templates are with the site's nodes",
      pools("a", "k8s"),
      [{ [templatePool]: "orrery-templates" }, { [templatePool]: "k8s" }],
    ],
    [
      "until both are accepted",
      { ...pools("k8s", "k8s"), written: { proxmox: { pool: "k8s" } } },
      [both, { [templatePool]: "k8s" }],
    ],
    ["not with separate pools", pools("a", "b"), []],
    ["not after an answer", { written: { proxmox: { pool: false, templatePool: false } } }, []],
    withoutMachines,
    ...unaffected,
  ]);

  const insecure = "downstream.proxmox.insecure";
  table("needs a decision about the certificate", (site) => answers(certificateDecisions(planWith(site))), [
    ["if nothing says whether to verify it", {}, [{ [insecure]: false }, { [insecure]: true }]],
    ["not if it is verified", { used: { proxmox: { insecure: false } } }, []],
    ["not after its acceptance", { used: { proxmox: { insecure: true } } }, []],
    ...unaffected,
  ]);
});

describe("the backups of a downstream cluster", () => {
  const path = "downstream.clusters.a.backup.accessKeyId";
  const shared = [{ [path]: "sol-a" }, { [path]: ownBackupSettings.accessKeyId }];
  table(
    "need a decision about their access key",
    ({ entry = {}, cluster = { backups: { items: [{}] } }, settings = ownBackupSettings, ...more }) => {
      const config = { addons: { "talos-backup": { settings } }, downstream: { clusters: { a: entry } } };
      const downstream = { clusters: [{ name: "a", ...cluster }] };
      return answers(backupKeyDecisions({ config, facts: { name: "sol" }, downstream, ...more }));
    },
    [
      ["if they would get the site's", {}, shared],
      ["with other settings too", { entry: { backup: { volumes: [] } } }, shared],
      ["not with their own", { entry: { backup: { accessKeyId: "a" } } }, []],
      ["not without data", { cluster: { backups: { items: [] } } }, []],
      ["not if they are off", { cluster: {} }, []],
      ["not without a bucket", { settings: {} }, []],
      ["not without downstream clusters", { downstream: undefined }, []],
    ],
  );
});

describe("the CSI driver of a downstream cluster", () => {
  const shared = testShared();
  const { diskStorage } = shared.proxmox;
  const settings = {
    url: "https://pve.example.net",
    tokenId: "own@pve!csi",
    storageClasses: [{ name: "a", storage: "pods" }],
  };
  const own = { sol: testCluster({ addons: { "proxmox-csi": { settings } } }), luna: testCluster({ id: 102 }, "luna") };
  const storages = { [diskStorage]: { content: ["images"] }, mixed: { content: ["images", "backup"] } };

  function decisions({ entry = {}, name = "proxmox-csi", classes = ["free"], secrets = [{}], spare = {}, common }) {
    const storageClass = classes?.map((storage) => ({ name: `on-${storage}`, storage }));
    const plan = {
      config: { downstream: { clusters: { a: entry, empty: {} }, addons: common } },
      shared: { ...shared, proxmox: { ...shared.proxmox, storages: { ...storages, ...spare } } },
      downstream: { addons: { a: [{ name, secrets, values: { storageClass } }] } },
    };
    return volumeDecisions(plan, undefined, [], own);
  }
  const path = "downstream.clusters.a.addons.proxmox-csi";
  const accept = { "downstream.clusters.a.allowSharedDisks": true };
  const moved = (...storageClasses: object[]) => [{ [`${path}.settings.storageClasses`]: storageClasses }, accept];
  const ownToken = { secrets: [{}, { tokenId: "other@pve!csi" }, { tokenId: "own@pve!csi" }] };
  const spare = { spare: { content: ["images"] } };
  const tenant = { entry: { createdBy: "tenant" } };
  const written = (storage: string) => [
    { name: "fast", storage, cache: "none" },
    { name: "slow", storage: "free" },
  ];
  const withClasses = { "proxmox-csi": { settings: { storageClasses: written("pods") } } };
  table("needs a decision", (site) => answers(decisions(site)), [
    ["not with its own storage and token", { secrets: [{ tokenId: "other@pve!csi" }] }, []],
    ["not without storage classes", { classes: null }, []],
    [
      "beside the disks of nodes",
      { classes: [diskStorage] },
      moved({ name: `on-${diskStorage}`, storage: "downstream-volumes", default: true }),
    ],
    [
      "beside the volumes of another cluster",
      { classes: ["pods"], spare },
      moved({ name: "on-pods", storage: "spare", default: true }),
    ],
    [
      "that keeps its other settings",
      { classes: ["pods", "free"], spare, entry: { addons: withClasses } },
      moved(...written("spare")),
    ],
    [
      "that keeps the common settings",
      { classes: ["pods", "free"], spare, common: withClasses },
      moved(...written("spare")),
    ],
    [
      "with the token of another cluster",
      ownToken,
      [{ [`${path}.settings.tokenId`]: "downstream-csi@pve!csi" }, accept],
    ],
    ["not after its acceptance", { ...ownToken, entry: { allowSharedDisks: true } }, []],
    ["for each tenant", tenant, [{ [path]: false }, accept]],
    ["not for a tenant who brings the credentials", { ...tenant, secrets: [] }, []],
    ["not for another add-on of a tenant", { ...tenant, name: "minio" }, []],
    ["not on Harvester without a tenant", { ...ownToken, name: "harvester-csi" }, []],
  ]);
  table("has a decision that names", (site) => texts(decisions(site)), [
    [
      "a storage to create",
      { classes: ["pods"] },
      /shares the storage pods with .*\| create that storage, and copy any volumes to it; follow/,
    ],
    ["only the token", ownToken, /shares the token own@pve!csi with .*\| follow/],
    [
      "both",
      { ...ownToken, classes: ["pods"], spare },
      /shares the storage pods and the token own@pve!csi with .*\| copy any/,
    ],
  ]);
  table("needs no decision", (plan) => [...volumeDecisions(plan, undefined, [], own), ...neighborDecisions(plan)], [
    ["without downstream clusters", { config: {} }, []],
    ["if they cannot be planned", { config: { downstream: { clusters: { a: {} } } } }, []],
  ]);

  const [accepting, byTenant] = [{ allowSharedDisks: true }, { createdBy: "tenant" }];
  table(
    "shares its credentials with a neighbor",
    ([clusters, drivers = {}, acceptRisks = undefined]) => {
      const stackSecrets = Object.keys(clusters).map((cluster) => ({
        cluster,
        addon: drivers[cluster] ?? "harvester-csi",
      }));
      const plan = { config: { downstream: { clusters }, acceptRisks }, downstream: { stackSecrets } };
      return neighborDecisions(plan).map(({ risk }) => /clusters (.*) share/.exec(risk)[1]);
    },
    [
      ["if two clusters have it", [{ a: {}, b: {}, c: {} }, { c: "minio" }], ["a, b"]],
      ["not alone", [{ a: {} }], []],
      ["not with another driver", [{ a: {}, b: {} }, { b: "proxmox-csi" }], []],
      ["if only one accepts that", [{ a: {}, b: accepting }], ["a, b"]],
      ["not if both do", [{ a: accepting, b: accepting }], []],
      ["not if the stack file does", [{ a: {}, b: {} }, {}, { "downstream-harvester-csi": true }], []],
      ["not with a tenant, who has another decision", [{ a: {}, b: byTenant }], []],
      ["with a tenant who keeps the credentials", [{ a: {}, b: { ...byTenant, ...accepting } }], ["a, b"]],
    ],
  );
});

describe("a secret of the stack in a downstream cluster", () => {
  const use = (cluster: string, secret = {}, more = {}) => ({ cluster, addon: "minio", key: "root", secret, ...more });
  const decisions = ([stackSecrets, cluster = {}, entry = {}]) =>
    secretDecisions({
      config: { downstream: { clusters: { a: entry } } },
      downstream: { stackSecrets, clusters: [{ name: "a", ...cluster }] },
    });
  const [random, tenant, withData] = [{ random: "hex" }, { isByTenant: true }, { backups: { items: [{}] } }];
  const open = (...keys: string[]) => [
    { "downstream.clusters.a.addons.minio.existingSecrets": true },
    { "downstream.clusters.a.sharedSecrets": keys },
  ];
  table("needs a decision", (site) => answers(decisions(site)), [
    ["if a tenant gets it", [[use("a")], tenant], open("root")],
    ["not if only another cluster gets it", [[use("b")], tenant], []],
    ["not if it is derived for that cluster", [[use("a", {}, { isDerived: true })], tenant], []],
    ["not for a CA certificate", [[use("a", {}, { key: "ownAuthority" })], tenant], []],
    ["not for a placeholder", [[use("a", { random: "placeholder" })], tenant], []],
    ["not for a CSI driver", [[use("a", {}, { addon: "proxmox-csi" })], tenant], []],
    ["not after its acceptance", [[use("a")], tenant, { sharedSecrets: ["root"] }], []],
    ["that keeps earlier acceptances", [[use("a")], tenant, { sharedSecrets: ["dns"] }], open("dns", "root")],
    ["if its own password is that of another cluster", [[use("a", random), use("b")]], open("root")],
    ["if it opens the server in another cluster", [[use("a"), use("b", random)]], open("root")],
    ["not for the token of an outside service", [[use("a"), use("b")]], []],
    ["not beside another key", [[use("a", random), use("b", random, { key: "other" })]], []],
    ["if it encrypts data with backups", [[use("a", { encrypts: {} })], withData], open("root")],
    ["not without such data", [[use("a", { encrypts: {} })], { backups: { items: [] } }], []],
    ["not without backups", [[use("a", { encrypts: {} })]], []],
    ["not if it encrypts nothing", [[use("a")], withData], []],
  ]);
  table("is named", (site) => texts(decisions(site)), [
    ["once", [[use("a"), use("a")], tenant], /^the tenant .* can read orrery:root, which is for/],
    ["with all others", [[use("a"), use("a", {}, { key: "dns" })], tenant], /orrery:root, orrery:dns, which are for/],
  ]);
  table("needs no decision", secretDecisions, [["without downstream clusters", { config: {} }, []]]);
});

describe("the accounts without a group", () => {
  const login = (more = {}, values = {}) => ({ settings: { login: { clientId: "7", ...more } }, values });
  const [argocd, grafana] = [{ argocd: login() }, { "kube-prometheus-stack": login() }];
  const open = { configs: { rbac: { "policy.default": "role:readonly" } } };
  const former = (outputs = {}, more = {}) => ({ outputs: () => ({ defaults: "v1.8", ...outputs }), ...more });
  const charted = (values?: object) => ({ chartOf: () => ({ values }) });
  const downstream = { downstream: { addons: argocd, clusters: { a: {}, b: {} } } };
  const ofOne = { downstream: { clusters: { a: { addons: argocd }, b: {} } } };
  const [asked, kept] = [["argocd-readers"], ["argocd-readers", "kept"]];
  table(
    "need a decision",
    ({ config = { addons: argocd }, deployed, delivered = [] }) => {
      const result = undecidedReaders(config, deployed, () => delivered);
      const isKept = JSON.stringify(result.config).includes('"clientId":"7","readerGroup":"*"');
      return [...result.decisions.flatMap(({ fix }) => Object.values(fix.set)), ...(isKept ? ["kept"] : [])];
    },
    [
      ["not in a new cluster", {}, []],
      ["and keep their access to Argo CD until then", { delivered: [{ name: "argocd", values: open }] }, kept],
      ["not if Argo CD admits none", { delivered: [{ name: "argocd", values: { "policy.default": "" } }] }, []],
      [
        "not once they have a group",
        { config: { addons: { argocd: login({ readerGroup: "a" }) } }, delivered: [{ name: "argocd", values: open }] },
        [],
      ],
      [
        "not if the values set their role",
        { config: { addons: { argocd: login({}, open) } }, delivered: [{ name: "argocd", values: open }] },
        [],
      ],
      [
        "not before the client exists",
        {
          config: { addons: { argocd: login({ clientId: "pending-a" }) } },
          delivered: [{ name: "argocd", values: open }],
        },
        [],
      ],
      [
        "not for another add-on",
        { config: { addons: { constructor: login() } }, deployed: former({}, charted(open)) },
        [],
      ],
      [
        "for Grafana without a strict role",
        { config: { addons: grafana }, delivered: [{ name: "kube-prometheus-stack", data: "role_attribute_path: x" }] },
        ["grafana-readers", "kept"],
      ],
      [
        "not for Grafana with one",
        {
          config: { addons: grafana },
          delivered: [{ name: "kube-prometheus-stack", data: "role_attribute_path role_attribute_strict" }],
        },
        [],
      ],
      [
        "not for Grafana without a login",
        { config: { addons: grafana }, delivered: [{ name: "kube-prometheus-stack" }] },
        [],
      ],
      [
        "if one downstream cluster admits them",
        { config: downstream, delivered: [{ name: "b-argocd", spec: open }] },
        kept,
      ],
      ["if their own cluster does", { config: ofOne, delivered: [{ name: "a-argocd", spec: open }] }, kept],
      ["not if another one does", { config: ofOne, delivered: [{ name: "b-argocd", spec: open }] }, []],
      ["not before a downstream cluster exists", { config: { downstream: { addons: argocd } } }, []],
      ["if an earlier release has deployed the login", { deployed: former({}, charted(open)) }, asked],
      ["not if it has deployed none", { deployed: former({}, charted({})) }, []],
      ["not after the fix", { deployed: former({ orreryFixes: ["loginReaders"] }, charted(open)) }, []],
      ["if only Git has the values", { deployed: former({ addons: [{ name: "flux" }, { name: "argocd" }] }) }, asked],
      ["not if the add-on is new", { deployed: former({ addons: [{ name: "flux" }] }) }, []],
      ["not without any add-on", { deployed: former() }, []],
      ["downstream, where the state does not tell", { config: downstream, deployed: former() }, asked],
      ["and keep their access in a recovery", { config: downstream, deployed: former({}, { isRebuilt: true }) }, kept],
    ],
  );
  table("can be accepted", (config) => answers(undecidedReaders(config, former(), () => []).decisions), [
    [
      "at their setting",
      ofOne,
      ["argocd-readers", "*"].map((group) => ({
        "downstream.clusters.a.addons.argocd.settings.login.readerGroup": group,
      })),
    ],
  ]);
});

table(
  "the exit nodes of a zone need a decision",
  ({ sdn = { exitNodes: ["b", "a"] }, addresses = { sdn: { snat: true } }, enabled = false, acceptRisks }) =>
    answers(
      exitNodeDecisions({ config: { acceptRisks }, shared: { sdn, firewall: { enabled } }, facts: { addresses } }),
    ),
  [
    ["with SNAT", {}, [{ shared: { "sdn.primaryExitNode": "b" } }, { "acceptRisks.exit-nodes": true }]],
    [
      "with the firewall",
      { addresses: { sdn: {} }, enabled: true },
      [{ shared: { "sdn.primaryExitNode": "b" } }, { "acceptRisks.exit-nodes": true }],
    ],
    ["not without both", { addresses: { sdn: {} } }, []],
    ["not outside the zone", { addresses: {}, enabled: true }, []],
    ["not with one", { sdn: { exitNodes: ["a"] } }, []],
    ["not with a primary one", { sdn: { exitNodes: ["a", "b"], primaryExitNode: "a" } }, []],
    ["not after their acceptance", { acceptRisks: { "exit-nodes": true } }, []],
  ],
);

describe("Ceph beside proxmox-csi", () => {
  const vm = (...interfaces: string[]) => ({
    disks: ["scsi0", ...interfaces].map((each) => ({ interface: each })),
    isImported: true,
  });
  const worker = (name: string, vm?: object) => ({ name, role: "worker", vm });
  const path = (devicePathFilter: string) => ({ useAllNodes: true, devicePathFilter });
  const everything = { useAllNodes: true, useAllDevices: true };
  table(
    "can take the volume of a pod",
    ({
      storage = everything,
      nodes = [worker("a", vm("scsi1"))],
      names = ["proxmox-csi", "rook-ceph-cluster"],
      deployed = {},
    }) => {
      const addons = names.map((name) => ({
        name,
        values: name.startsWith("rook") ? { cephClusterSpec: { storage } } : {},
      }));
      const found = cephSelectorDecisions({ addons, config: { addons: {} }, facts: { nodes } }, deployed ?? undefined);
      return found.map(({ risk }) => /selects (.*), where/.exec(risk)[1]);
    },
    [
      ["at the first free interface", {}, ["/dev/disk/by-id/scsi-0QEMU_QEMU_HARDDISK_drive-scsi2 on a"]],
      ["at the last one", { storage: path("0:0:0:29$") }, ["/dev/disk/by-path/pci-0000:01:01.0-scsi-0:0:0:29 on a"]],
      ["not at a data disk", { storage: path("(0:0:0:1|sdb)$") }, []],
      ["under the next name", { storage: { useAllNodes: true, deviceFilter: "^sd[bc]" } }, ["/dev/sdc on a"]],
      ["not on bare metal", { nodes: [worker("a")] }, []],
      ["not on a node without pods", { nodes: [worker("a"), { name: "cp", role: "controlplane", vm: vm() }] }, []],
      ["not without the plugin", { names: ["rook-ceph-cluster"] }, []],
      ["not without Ceph", { names: ["proxmox-csi"] }, []],
      ["not while the state is unknown", { deployed: null }, []],
    ],
  );
});

describe("the VM ID that owns the volumes of proxmox-csi", () => {
  const csi = [{ name: "cilium" }, { name: "proxmox-csi" }];
  const node = (vmId: number, more = {}) => ({ name: "a", vm: { vmId }, ...more });
  const stateWith = (...ids: number[]) => ({ nodes: new Map(ids.map((vmId, index) => ["ab"[index], { vmId }])) });
  const guest = (vmId: number, name = "web") => ({ kind: "VM", vmId, name, host: "pve" });
  table(
    "leads to",
    ({ nodes = [], addons = csi, managed, deployed = stateWith(100), guests = [] }) => {
      const plan = { config: {}, facts: { nodes: [{ name: "box" }, ...nodes] }, addons, managed };
      return [
        ...volumeOwnerHazards(plan, deployed ?? undefined).map(({ isNew, onlyWarns, problem }) =>
          isNew ? `refusal: ${problem.hint}` : `${onlyWarns ? "warning" : "decision"}: ${problem.hint.slice(0, 16)}`,
        ),
        ...(deployed ? volumeOwnerWarnings(plan, deployed) : []).map((text) => text.replace(/;.*/, "")),
        ...volumeOwnerDecisions(plan, deployed ?? undefined, guests).map(({ risk }) => risk.replace(/ has .*/, "")),
      ];
    },
    [
      [
        "a refusal for a new node",
        { nodes: [node(9999)], deployed: stateWith(), guests: [guest(9999)] },
        ["refusal: choose another vmId"],
      ],
      [
        "a warning for a deployed node",
        { nodes: [node(9999)], deployed: stateWith(9999) },
        ["warning: if the VM exists"],
      ],
      ["a warning for an imported node", { nodes: [node(9999, { isKept: true })] }, ["warning: if the VM exists"]],
      ["a warning without a state", { nodes: [node(9999)], deployed: null }, ["warning: if the VM exists"]],
      [
        "a warning when its node leaves",
        { deployed: stateWith(100, 9999), guests: [guest(9999)] },
        ["the node with the VM ID 9999 is removed"],
      ],
      ["a decision for another guest", { guests: [guest(1, "db"), guest(9999)] }, ['the VM "web" on host pve']],
      [
        "a decision for the volumes of downstream clusters",
        { addons: [], managed: [{ name: "a", addons: csi }], guests: [guest(9999)] },
        ['the VM "web" on host pve'],
      ],
      ["nothing for the VM that reserves it", { guests: [guest(9999, "proxmox-csi-volumes")] }, []],
      ["nothing for a guest while the state is unknown", { guests: [guest(9999)], deployed: null }, []],
      ["nothing for other IDs", { nodes: [node(100)], guests: [guest(100)] }, []],
      [
        "nothing for a node without the plugin",
        { addons: csi.slice(0, 1), nodes: [node(9999)], deployed: stateWith(100, 9999) },
        [],
      ],
      ["nothing for a guest without the plugin", { addons: [], guests: [guest(9999)] }, []],
    ],
  );
});

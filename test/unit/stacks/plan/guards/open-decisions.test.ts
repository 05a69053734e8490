import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { stringify } from "yaml";
import { exemptNamespaces, trustedNamespaces } from "../../../../../catalogue/addons/network-policies.ts";
import { tokensOf } from "../../../../../cli/doctor/pod-tokens.ts";
import { repositoryObjects } from "../../../../../components/downstream-clusters/cluster-plan.ts";
import { readStackFiles } from "../../../../../config/load.ts";
import { overridesIn } from "../../../../../config/overrides.ts";
import { deployedAccess, renderedAccess } from "../../../../../machines/proxmox/cluster-api-access.compat.ts";
import { labels } from "../../../../../machines/proxmox/cluster-api-access.ts";
import { vmTemplateArguments } from "../../../../../machines/proxmox/vms/vm-template.ts";
import { decisionsProblem } from "../../../../../stacks/plan/guards/open-decisions.ts";
import { planCluster } from "../../../../../stacks/plan/plan.ts";
import { expectedSecrets } from "../../../../../stacks/plan/secrets.ts";
import { deployedIn } from "../../../../../stacks/read/deployed.ts";
import { answerDecisions } from "../../../../support/decisions.ts";
import { fleet } from "../../../../support/fleet.ts";

const url = "https://pve01.example.net:8006";
const image = { source: "factory" };
const site = {
  proxmox: {
    hosts: { pve01: {} },
    storages: { local: { content: ["iso"] }, lvm: { content: ["images"] } },
    ...{ imageStorage: "local", diskStorage: "lvm", pool: "orrery" },
  },
  releases: {
    stable: { talos: "v1.14.1", kubernetes: "1.36.8", cilium: "1.20.6", gatewayApi: "1.6.1", image, defaults: "v1.8" },
  },
};
const small = { id: 50, release: "stable", network: { mode: "vlan" }, controlPlanes: { count: 1 }, workers: {} };
const engines = { "cert-manager": true, "cluster-api-operator": true, "external-secrets": true, sveltos: true };

function management(demo = {}, downstream = {}, addons = {}) {
  const clusters = { demo: { id: 3, workers: 1, ...demo } };
  return { addons: { ...engines, ...addons }, downstream: { proxmox: { url }, clusters, ...downstream } };
}

describe("open decisions", () => {
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "orrery-decisions-"));
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  function write(cluster: object, shared = {}, stack = "x"): void {
    const file = (name: string, config: object) =>
      writeFileSync(join(folder, `Pulumi.${name}.yaml`), stringify({ config }, { aliasDuplicateObjects: false }));
    file("shared", { "orrery:shared": { ...site, ...shared } });
    file(stack, { "orrery:cluster": { ...small, ...cluster } });
  }
  const plan = (existing = {}) => planCluster("x", readStackFiles(folder), existing);
  const risks = (existing = {}) => (plan(existing).decisions ?? []).map(({ risk }) => risk);
  const overrides = () => overridesIn(plan().config, undefined, plan().shared).map(({ setting }) => setting);

  /** Sets the printed lines, which must leave nothing open. */
  function answer(choice: "fix" | "accept", existing = {}): string[] {
    const lines = answerDecisions(folder, decisionsProblem("x", plan(existing)), choice);
    assert.deepEqual(risks(existing), []);
    return lines;
  }

  describe("about the pools and the firewall of downstream machines", () => {
    const firewall = { firewall: { enabled: true, managementRanges: ["10.0.10.0/24"] } };
    const stateOf = (objects: object[], outputs = {}) => ({
      deployed: { ...deployedIn({}), downstreamAccess: deployedAccess(objects, outputs) },
    });

    function deployment(existing = {}) {
      const { downstream, shared } = plan(existing);
      const [{ name, labels: own }] = downstream.clusters[0].secrets;
      return {
        secret: { kind: "Secret", metadata: { name, labels: own } },
        templates: downstream.templates.map((template) => ({ ...vmTemplateArguments(template), vmId: 100 })),
        node: { vmId: 50_011, template: false, poolId: shared.proxmox.pool },
        objects: repositoryObjects(downstream),
      };
    }
    const machines = ({ objects, templates }: ReturnType<typeof deployment>) => ({
      pool: objects.find(({ kind }) => kind === "ProxmoxMachineTemplate").spec.template.spec.pool,
      templatePool: templates[0].poolId,
      isFiltered: templates[0].networkDevices?.[0].firewall === true,
    });
    const safe = { pool: "orrery-downstream", templatePool: "orrery-templates", isFiltered: true };

    /** Returns what Orrery 1.8 has deployed for a stack file without these settings, and writes that file. */
    function ofEarlierRelease(shared: typeof site = site) {
      const pool = shared.proxmox.pool ?? false;
      write(management({}, { firewall: false, proxmox: { url, pool, templatePool: pool } }), {
        ...shared,
        ...firewall,
      });
      const earlier = deployment();
      delete earlier.secret.metadata.labels[labels.separate];
      write(management(), { ...shared, ...firewall });
      return { earlier, existing: stateOf([earlier.secret, earlier.node, ...earlier.templates]) };
    }

    it("gives a new cluster the safe values, and keeps them with any part of its state, or its rendered files", () => {
      write(management(), firewall);
      const first = deployment(stateOf([]));
      assert.deepEqual([machines(first), overrides()], [safe, []]);
      const { secret, node, templates, objects } = first;
      for (const existing of [
        stateOf([secret, node, ...templates]),
        stateOf([node, ...templates]),
        stateOf([secret]),
        { downstreamAccess: renderedAccess(objects.map((object) => stringify(object))) },
      ])
        assert.deepEqual([deployment(existing), risks(existing)], [first, []]);
    });

    it("grants Cluster API nothing but VM.Audit on the nodes of the shipped stack files", () => {
      const { needs } = tokensOf(planCluster("sol", readStackFiles(fleet)))[0];
      const onNodes = needs.filter(({ grant: [path] }) => ["/", "/vms", "/pool/orrery"].includes(path));
      assert.deepEqual(
        onNodes.flatMap(({ privileges }) => privileges),
        ["VM.Audit"],
      );
    });

    for (const pool of ["orrery", undefined]) {
      const shared = { ...site, proxmox: { ...site.proxmox, pool } };

      it(`changes nothing in a deployed cluster before or after the risks are accepted, with the pool ${pool}`, () => {
        const { earlier, existing } = ofEarlierRelease(shared);
        assert.deepEqual([deployment(existing), risks(existing).length], [earlier, 2]);
        const rendered = renderedAccess(earlier.objects.map((object) => stringify(object)));
        assert.deepEqual(deployment({ downstreamAccess: rendered }).objects, earlier.objects);
        assert.deepEqual(answer("accept", existing), [
          "downstream.firewall: false",
          `downstream.proxmox.pool: ${pool ?? false}`,
          `downstream.proxmox.templatePool: ${pool ?? false}`,
        ]);
        assert.deepEqual(deployment(existing), earlier);
        assert.deepEqual(overrides(), [
          "downstream.firewall",
          "downstream.proxmox.pool",
          "downstream.proxmox.templatePool",
        ]);
      });

      it(`gives it the safe values with the fix, with the pool ${pool}`, () => {
        const { existing } = ofEarlierRelease(shared);
        answer("fix", existing);
        assert.deepEqual([machines(deployment(existing)), overrides()], [safe, []]);
      });
    }

    it("keeps the machines of a cluster that has lost its etcd", () => {
      const { earlier } = ofEarlierRelease();
      const existing = stateOf([earlier.node, ...earlier.templates]);
      assert.deepEqual([deployment(existing).objects, risks(existing).length], [earlier.objects, 2]);
    });

    describe("in the recovery of a cluster that has lost all nodes", () => {
      const outputs = { downstream: { clusters: ["demo"] } };
      const argocd = { settings: { repository: { url: "https://git.example.net/clusters.git" } } };

      it("keeps the pool of the templates that are left", () => {
        const { earlier } = ofEarlierRelease();
        const existing = stateOf(earlier.templates, outputs);
        assert.deepEqual([deployment(existing), risks(existing).length], [earlier, 2]);
      });

      it("creates the templates that the files in Git select", () => {
        const { earlier } = ofEarlierRelease();
        write(management({}, { delivery: "git" }, { argocd }), firewall);
        const existing = stateOf([], outputs);
        assert.deepEqual([deployment(existing).templates, risks(existing).length], [earlier.templates, 2]);
        assert.deepEqual(machines(deployment(stateOf([], { ...outputs, orreryFixes: [] }))), safe);
      });

      it("uses the safe values if nothing has the earlier ones", () => {
        ofEarlierRelease();
        const existing = stateOf([], outputs);
        assert.deepEqual([machines(deployment(existing)), risks(existing)], [safe, []]);
      });
    });

    it("finds the earlier defaults if Git has taken over the credentials", () => {
      const argocd = { settings: { repository: { url: "https://git.example.net/clusters.git" } } };
      write(management({}, { delivery: "git", takesOver: true }, { argocd }));
      const [{ name, labels: own }] = plan().downstream.services.secrets;
      const { [labels.separate]: _, ...earlier } = own;
      const risksWith = (labels) => risks(stateOf([{ kind: "Secret", metadata: { name, labels } }]));
      assert.deepEqual([risksWith(own).length, risksWith(earlier).length], [0, 1]);
    });

    it("asks nothing of a deployed cluster with its own pools in a site without a firewall", () => {
      const { existing } = ofEarlierRelease();
      write(management({}, { proxmox: { url, pool: "downstream", templatePool: "templates" } }));
      assert.deepEqual(risks(existing), []);
    });

    it("asks before the site's new firewall replaces machines", () => {
      write(management());
      const { secret, templates } = deployment();
      write(management(), firewall);
      assert.match(
        risks(stateOf([secret, ...templates])).join(),
        /^the firewall does not cover downstream machines[^;]+$/,
      );
    });
  });

  describe("about the volumes of a downstream cluster", () => {
    const withLabel = { labels: { "proxmox-csi": "true" } };
    const classes = (storage: string) => [{ name: "fast", storage, reclaimPolicy: "Retain" }];
    const on = (storage: string) => ({ addons: { "proxmox-csi": { settings: { storageClasses: classes(storage) } } } });
    const own = { "proxmox-csi": { settings: { url, storageClasses: classes("ssd") } } };
    const grants = () =>
      tokensOf(plan())
        .filter(({ key }) => key === "downstreamProxmoxCsiToken")
        .flatMap(({ account, needs }) => [account, ...needs.map(({ grant: [path] }) => path)]);

    it("moves them off the storage of the nodes, and to their own token", () => {
      write(management(withLabel, {}, own));
      assert.match(
        risks().join(),
        /shares the storage lvm and the token kubernetes-csi@pve!csi with your own clusters/,
      );
      answer("fix");
      assert.deepEqual(grants(), ["downstream-csi@pve!csi", "/pool/orrery-downstream", "/storage/downstream-volumes"]);
    });

    it("proposes a free storage of the site, and keeps the other settings of a class", () => {
      const storages = { ...site.proxmox.storages, tank: { content: ["images"] } };
      write(management(on("lvm")), { proxmox: { ...site.proxmox, storages } });
      assert.deepEqual(answer("fix"), [
        "downstream.clusters.demo.addons.proxmox-csi.settings.storageClasses: [{ name: fast, storage: tank, reclaimPolicy: Retain }]",
      ]);
    });

    it("finds the volumes and the token of another stack", () => {
      write({ id: 51, addons: own }, {}, "y");
      write(management(on("ssd")));
      assert.match(risks().join(), /the storage ssd and the token/);
    });

    it("changes nothing if the risk is accepted", () => {
      write(management(withLabel));
      const { downstream } = plan();
      answer("accept");
      assert.deepEqual(repositoryObjects(plan().downstream), repositoryObjects(downstream));
      assert.deepEqual(overrides(), ["downstream.clusters.demo.allowSharedDisks"]);
    });

    it("allows a separate storage, and credentials that the stack does not deliver", () => {
      for (const demo of [on("tank"), { addons: { "proxmox-csi": { existingSecrets: true } } }]) {
        write(management(demo));
        assert.deepEqual(risks(), []);
      }
    });

    it("gives a tenant no token, even for a separate storage", () => {
      write(management({ ...on("tank"), createdBy: "tenant" }, { crossplane: true }, { crossplane: true }));
      assert.match(risks().join(), /the tenant of demo gets the credentials of proxmox-csi/);
      write(management({ ...withLabel, createdBy: "tenant" }, { crossplane: true }, { crossplane: true }));
      answer("fix");
      assert.deepEqual(grants(), []);
    });
  });

  describe("about the access key of a downstream cluster", () => {
    const publicKey = "age13shpgp5rss8t4hujs5qmn0g2rrgjaezwnq898es984my6jkt795qm7nwvd";
    const backup = { endpoint: "https://s3.example.net", bucket: "backups", accessKeyId: "whole-site", publicKey };
    const addons = { openebs: { settings: { defaultClass: true } }, "cert-manager": true, "cloudnative-pg": true };
    const withData = { backup: {}, addons: { ...addons, powerdns: true } };
    const secrets = () => expectedSecrets(plan()).map(({ configKey }) => configKey);

    it("gives it its own key with the fix", () => {
      write(management(withData), { backup });
      assert.match(risks().join(), /demo gets the access key whole-site/);
      answer("fix");
      assert.deepEqual([plan().downstream.clusters[0].backups.accessKeyId, overrides()], ["x-demo", []]);
      assert.ok(secrets().includes("backupSecretKey-demo"));
    });

    it("changes nothing, and needs no further secret, if the stack file names the site's key", () => {
      write(management(withData), { backup });
      const before = [plan().downstream.clusters[0].backups, secrets()];
      answer("accept");
      assert.deepEqual([plan().downstream.clusters[0].backups, secrets()], before);
      assert.deepEqual(overrides(), ["downstream.clusters.demo.backup.accessKeyId"]);
    });

    it("asks nothing if the cluster gets no key", () => {
      for (const demo of [{}, { backup: false }]) {
        write(management(demo), { backup });
        assert.deepEqual(risks(), []);
      }
    });
  });

  describe("about custom add-ons under default deny", () => {
    const shop = { manifests: [{ apiVersion: "v1", kind: "ConfigMap", metadata: { name: "web" } }] };
    const addonsWith = (settings = {}) => ({ "network-policies": { settings }, reloader: true, shop });
    const policies = (existing = {}) => plan(existing).addons.find(({ name }) => name === "network-policies").objects;
    const standing = (objects, name = "shop") =>
      [exemptNamespaces(objects), trustedNamespaces(objects)].map((list) => list?.includes(name));

    it("covers them in a new cluster and in its later runs, and still trusts the catalogue", () => {
      write({ addons: addonsWith() });
      const first = policies();
      assert.deepEqual(
        [standing(first), standing(first, "reloader")],
        [
          [false, false],
          [true, true],
        ],
      );
      assert.deepEqual([policies({ delivered: () => first }), risks({ delivered: () => first })], [first, []]);
      write({ addons: addonsWith({ exempt: ["shop"] }) });
      assert.deepEqual(standing(policies()), [true, false]);
    });

    for (const deny of [["ingress", "egress"], ["egress"]]) {
      it(`keeps a deployed policy that denies ${deny.join(" and ")} until the stack file decides`, () => {
        write({ addons: addonsWith({ deny, trusted: ["shop"] }) });
        const earlier = policies();
        const existing = { delivered: () => earlier };
        write({ addons: addonsWith({ deny }) });
        assert.deepEqual(policies(existing), earlier);
        assert.deepEqual(answer("accept", existing), ["addons.network-policies.settings.trusted: [shop]"]);
        assert.deepEqual([policies(existing), overrides()], [earlier, ["addons.network-policies.settings.trusted"]]);
        write({ addons: addonsWith({ deny }) });
        answer("fix", existing);
        assert.ok(!standing(policies(existing)).includes(true));
      });
    }

    it("does the same in a downstream cluster", () => {
      const delivery = (existing = {}) => repositoryObjects(plan(existing).downstream);
      write(management({ addons: addonsWith({ trusted: ["shop"] }) }));
      const earlier = delivery();
      const existing = { delivered: () => earlier };
      write(management({ addons: addonsWith() }));
      assert.notDeepEqual(delivery(), earlier);
      assert.deepEqual(delivery(existing), earlier);
      assert.deepEqual(answer("fix", existing), [
        "downstream.clusters.demo.addons.network-policies.settings.trusted: []",
      ]);
    });
  });
});

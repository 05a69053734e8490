import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { stringify } from "yaml";
import { exemptNamespaces, trustedNamespaces } from "../../../../../src/catalogue/network-policies.ts";
import { tokensOf } from "../../../../../src/cli/doctor/pod-tokens.ts";
import { tokenScript } from "../../../../../src/cli/tokens/script.ts";
import { readStackFiles } from "../../../../../src/config/load.ts";
import { overridesIn } from "../../../../../src/config/overrides.ts";
import { withDeployedPools } from "../../../../../src/features/downstream/cli/doctor/deployed-pools.ts";
import { placeOf } from "../../../../../src/features/downstream/cli/doctor/place.ts";
import {
  checkUnreadDownstream,
  formerPushes,
  formerRecords,
  unreadDownstreamCheck,
} from "../../../../../src/features/downstream/guards/former-downstream.compat.ts";
import {
  deployedAccess,
  renderedAccess,
} from "../../../../../src/features/downstream/infrastructure/cluster-api-access.compat.ts";
import { labels } from "../../../../../src/features/downstream/infrastructure/cluster-api-access.ts";
import { vmTemplateArguments } from "../../../../../src/features/downstream/infrastructure/vm-template.ts";
import { deployedForms } from "../../../../../src/features/downstream/plan/talos-form.compat.ts";
import { installerIn } from "../../../../../src/features/downstream/plan/unpinned-installers.compat.ts";
import { repositoryObjects } from "../../../../../src/features/downstream/resources/cluster-plan.ts";
import { removalHooks } from "../../../../../src/features/downstream/resources/deletion-hooks.ts";
import { runningCluster } from "../../../../../src/features/import/cli/first-state.ts";
import { siteOf } from "../../../../../src/lab/initial-site.ts";
import { clusterLabel } from "../../../../../src/model/downstream-names.ts";
import { known } from "../../../../../src/model/observation.ts";
import { types } from "../../../../../src/model/resource-types.ts";
import { StoredResources } from "../../../../../src/model/stored-resources.ts";
import { DeployedStack } from "../../../../../src/operations/guards/deployed-stack.ts";
import { decisionsProblem } from "../../../../../src/program/plan/guards/open-decisions.ts";
import { planCluster } from "../../../../../src/program/plan/plan.ts";
import { expectedSecrets } from "../../../../../src/program/plan/secrets.ts";
import { deliveredIn } from "../../../../../src/program/read/delivered.ts";
import { deployedIn } from "../../../../../src/program/read/deployed.ts";
import { answerDecisions } from "../../../../support/decisions.ts";
import { fleet } from "../../../../support/fleet.ts";
import { callHook } from "../../../../support/guards.ts";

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
      deployed: { ...deployedIn(StoredResources.none), downstreamAccess: deployedAccess(objects, outputs) },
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
      write(management({ bootTimeoutSeconds: 0 }, { firewall: false, proxmox: { url, pool, templatePool: pool } }), {
        ...shared,
        ...firewall,
      });
      const earlier = deployment();
      for (const { metadata } of [earlier.secret, ...earlier.objects]) delete metadata.labels?.[labels.separate];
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
        assert.deepEqual(risks({ downstreamAccess: rendered }), risks(existing));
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

    it("only limits the wait for an NTP server in a new site, also after the fix, and with its own pools", () => {
      const hasLimit = (existing) => JSON.stringify(deployment(existing).objects).includes("bootTimeout: 2m0s");
      const inFiles = (existing) => ({
        downstreamAccess: renderedAccess(deployment(existing).objects.map((object) => stringify(object))),
      });
      const { existing } = ofEarlierRelease();
      answer("fix", existing);
      assert.deepEqual([hasLimit(existing), hasLimit(inFiles(existing))], [false, false]);
      write(management({}, { proxmox: { url, pool: "downstream", templatePool: "templates" } }));
      assert.deepEqual(
        [hasLimit({}), hasLimit(inFiles({})), hasLimit(stateOf([deployment().secret]))],
        [true, true, true],
      );
    });

    it("lets doctor check the pools that the machines are in", async () => {
      const { existing } = ofEarlierRelease();
      const planned = { files: readStackFiles(folder), plans: { x: plan() } };
      const poolWith = async (read) => placeOf((await withDeployedPools(planned, read)).plans.x).pool;
      assert.equal(await poolWith(async () => existing.deployed.downstreamAccess), "orrery");
      assert.equal(await poolWith(() => Promise.reject(new Error("no backend"))), "orrery-downstream");
    });

    it("asks before turning off the site's firewall replaces machines", () => {
      write(management(), firewall);
      const first = deployment();
      const inFiles = { downstreamAccess: renderedAccess(first.objects.map((object) => stringify(object))) };
      for (const existing of [stateOf([first.secret, ...first.templates]), inFiles]) {
        for (const choice of ["fix", "accept"]) {
          write(management(), { firewall: { ...firewall.firewall, enabled: false } });
          assert.deepEqual(deployment(existing), first);
          assert.match(risks(existing).join(), /^turning off the firewall replaces all downstream machines/);
          answer(choice, existing);
          assert.equal(machines(deployment(existing)).isFiltered, choice === "fix");
        }
      }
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

    it("asks before two clusters share the token", () => {
      const withSecond = (demo, second) =>
        write(management({}, { clusters: { demo: { id: 3, ...demo }, second: { id: 4, ...second } } }));
      withSecond(on("tank"), on("tank"));
      assert.match(
        risks().join(),
        /^the downstream clusters demo, second share a token, a storage and a resource pool for proxmox-csi/,
      );
      assert.deepEqual(answer("accept"), ["acceptRisks.downstream-proxmox-csi: true"]);
      const allowed = { ...on("tank"), allowSharedDisks: true };
      withSecond(allowed, on("tank"));
      assert.equal(risks().length, 1);
      for (const second of [{}, allowed, { addons: { "proxmox-csi": { existingSecrets: true } } }]) {
        withSecond(allowed, second);
        assert.deepEqual(risks(), []);
      }
    });

    describe("on Harvester", () => {
      const images = { stable: "default/talos" };
      const harvester = { server: "https://h.example.net", network: "default/vlan40", images, sshKeyPair: "default/x" };
      const entry = (id: number) => ({ id, workers: 1, infrastructure: "harvester" });
      const media = { ...entry(3), labels: { "harvester-csi": "true" } };
      const writeClusters = (clusters: object, addons = {}) =>
        write({
          addons: { ...engines, "cluster-api-operator": { settings: { infrastructure: ["harvester"] } } },
          downstream: { harvester, clusters, addons },
        });
      const storageOf = (cluster: string) =>
        plan().downstream.addons[cluster].flatMap(({ name }) => (/^(openebs|harvester-csi)$/.test(name) ? name : []));

      it("prints lines that replace a shared harvester-csi with another default storage class", () => {
        const clusters = {
          media,
          dev: { ...entry(4), labels: { "harvester-csi": "true" } },
          games: { ...entry(5), addons: { "harvester-csi": true } },
        };
        writeClusters(clusters, { "kube-prometheus-stack": true });
        assert.match(risks().join(), /media, dev, games share the credentials of harvester-csi/);
        answer("fix");
        assert.deepEqual(Object.keys(clusters).map(storageOf), [["openebs"], ["openebs"], ["openebs"]]);
        assert.deepEqual([overrides(), risks()], [[], []]);
      });

      it("asks about a neighbor without the driver, whose machines have their disks in the same namespace", () => {
        writeClusters({ media, dev: entry(4) });
        assert.match(risks().join(), /harvester-csi in the downstream cluster media shares a namespace with dev/);
        answer("fix");
        assert.deepEqual([storageOf("media"), risks()], [["openebs"], []]);
      });

      it("lets the only cluster keep the driver, and one that allows shared disks", () => {
        for (const clusters of [{ media }, { media: { ...media, allowSharedDisks: true }, dev: entry(4) }]) {
          writeClusters(clusters);
          assert.deepEqual([storageOf("media"), risks()], [["harvester-csi"], []]);
        }
      });
    });

    describe("and of its neighbor", () => {
      const both = (demo: object, second: object, addons = {}) =>
        write(management({}, { clusters: { demo: { id: 3, ...demo }, second: { id: 4, ...second } } }, addons));
      const apart = (name: string, more = {}) => ({
        resourcePool: name,
        addons: { "proxmox-csi": { settings: { tokenId: `${name}@pve!csi`, storageClasses: classes(name), ...more } } },
      });
      const script = () => tokenScript({ files: readStackFiles(folder), plans: { x: plan() } }, "orrery@pve!pulumi");
      const pathsOf = (token: string) =>
        [...script().matchAll(RegExp(`acl modify (\\S+) --tokens '${token}'`, "g"))].map(([, path]) => path);
      const pushes = (existing = {}) =>
        repositoryObjects(plan(existing).downstream)
          .filter(({ kind, metadata }) => kind === "PushSecret" && metadata.name.endsWith("proxmox-csi-plugin"))
          .map(({ spec }) => [
            /token_id":"([^"]+)/.exec(spec.template.data["config.yaml"])[1],
            spec.selector.secret.name,
          ]);

      it("gives each its own token, with roles on its own pool and storage only", () => {
        both(apart("a"), apart("b"));
        assert.deepEqual(risks(), []);
        assert.match(script(), /token add a@pve csi.*\n.*token add b@pve csi/);
        assert.deepEqual(pathsOf("a@pve!csi"), ["/pool/a", "/storage/a"]);
        assert.deepEqual(pathsOf("b@pve!csi"), ["/pool/b", "/storage/b"]);
        assert.deepEqual(pushes(), [
          ["a@pve!csi", "downstream-proxmox-csi-token-demo"],
          ["b@pve!csi", "downstream-proxmox-csi-token-second"],
        ]);
        assert.partialDeepStrictEqual(tokensOf(plan()), [
          { key: "downstreamProxmoxCsiToken-demo", account: "a@pve!csi" },
          { key: "downstreamProxmoxCsiToken-second", account: "b@pve!csi" },
        ]);
      });

      it("creates their machines in their pools, which Orrery and Cluster API can manage", () => {
        both(apart("a"), apart("b"));
        const pools = repositoryObjects(plan().downstream)
          .filter(({ kind }) => kind === "ProxmoxMachineTemplate")
          .map(({ metadata, spec }) => `${metadata.namespace} ${spec.template.spec.pool}`);
        assert.deepEqual([...new Set(pools)], ["demo a", "second b"]);
        assert.deepEqual(siteOf(readStackFiles(folder)).pools?.slice(-2), ["a", "b"]);
        for (const line of [
          "pool add b$",
          "modify /pool/b .*OrreryMachines",
          "modify /pool/b --users orrery@pve .*OrreryVMs",
        ])
          assert.match(script(), RegExp(line, "m"));
      });

      it("keeps the key of a cluster whose neighbor is deleted", () => {
        both(apart("a"), apart("b"));
        const { downstream } = plan();
        both({}, apart("b"));
        assert.deepEqual(pushes(), [["b@pve!csi", "downstream-proxmox-csi-token"]]);
        const secrets = downstream.services.secrets.map(({ name }) => ({ kind: "Secret", metadata: { name } }));
        for (const earlier of [repositoryObjects(downstream), secrets])
          assert.deepEqual(pushes({ delivered: () => earlier }), [
            ["b@pve!csi", "downstream-proxmox-csi-token-second"],
          ]);
      });

      it("separates them with one round of answers", () => {
        for (const [entry, addons] of [
          [withLabel, own],
          [on("tank"), {}],
        ]) {
          both(entry, entry, addons);
          answer("fix");
          assert.deepEqual(pathsOf("second-csi@pve!csi"), [
            "/pool/orrery-downstream-second",
            "/storage/second-volumes",
          ]);
          assert.equal(pathsOf("demo-csi@pve!csi")[0], "/pool/orrery-downstream-demo");
        }
      });

      it("asks about only what they share", () => {
        const inPool = (name: string, resourcePool?: string) => ({ ...apart(name), resourcePool });
        for (const [demo, second, shared, keys] of [
          [inPool("a"), inPool("b"), "a resource pool", ["resourcePool", "resourcePool"]],
          [inPool("a", "a"), inPool("b", "a/b"), "a resource pool", ["resourcePool", "resourcePool"]],
          [apart("a"), apart("b", { tokenId: "a@pve!csi" }), "a token", ["tokenId", "tokenId"]],
          [apart("a"), apart("b", { storageClasses: classes("a") }), "a storage", ["storageClasses", "content"]],
        ]) {
          both(demo, second);
          assert.match(risks().join(), RegExp(`share ${shared} for proxmox-csi`));
          assert.deepEqual(
            answer("fix").map((line) => /(\w+): /.exec(line)[1]),
            keys,
          );
        }
      });

      it("moves volumes off the storage of the neighbor's machines", () => {
        const clusters = { demo: { id: 3, ...apart("tank") }, second: { id: 4, ...apart("b") } };
        const storages = { ...site.proxmox.storages, tank: { content: ["images"] } };
        write(management({}, { clusters, proxmox: { url, storage: "tank" } }), {
          proxmox: { ...site.proxmox, storages },
        });
        assert.match(risks().join(), /clusters demo, second share a storage for proxmox-csi/);
        answer("fix");
        assert.deepEqual(pathsOf("tank@pve!csi"), ["/pool/tank", "/storage/demo-volumes"]);
      });

      describe("that has no token", () => {
        const pool = (name: string) => `downstream.clusters.${name}.resourcePool: orrery-downstream-${name}`;
        const engines = { crossplane: true };
        const withTenants = (demo: object, second: object) =>
          write(
            management(
              {},
              { ...engines, tenantIds: [], clusters: { demo: { id: 3, ...demo }, second: { id: 4, ...second } } },
              engines,
            ),
          );

        it("takes the cluster with the driver out of their pool", () => {
          for (const second of [{}, { createdBy: "tenant" }]) {
            withTenants(on("tank"), second);
            assert.match(
              risks().join(),
              /^proxmox-csi in the downstream cluster demo shares a resource pool with second,/,
            );
            assert.deepEqual(answer("fix"), [pool("demo")]);
            assert.deepEqual(grants().slice(1), ["/pool/orrery-downstream-demo", "/storage/tank"]);
          }
        });

        it("changes nothing if the risk is accepted", () => {
          both(on("tank"), {});
          const { downstream } = plan();
          assert.deepEqual(answer("accept"), ["acceptRisks.downstream-proxmox-csi: true"]);
          assert.deepEqual(repositoryObjects(plan().downstream), repositoryObjects(downstream));
        });

        it("only asks if the token's pool contains that of the neighbor", () => {
          for (const [demo, second, count] of [
            ["a", undefined, 0],
            [undefined, "b", 0],
            ["a/b", "a", 0],
            ["a", "ab", 0],
            ["a", "a/b", 1],
          ]) {
            both({ ...on("tank"), resourcePool: demo }, { resourcePool: second });
            assert.equal(risks().length, count, `${demo} and ${second}`);
          }
        });

        it("moves volumes off the storage of its volumes", () => {
          both(apart("a"), { addons: { "proxmox-csi": { ...on("a").addons["proxmox-csi"], existingSecrets: true } } });
          assert.match(risks().join(), /demo shares a storage with second,/);
          answer("fix");
          assert.deepEqual(pathsOf("a@pve!csi"), ["/pool/a", "/storage/demo-volumes"]);
        });

        it("separates the cluster from it and from the nodes with one round of answers", () => {
          both(withLabel, {}, own);
          answer("fix");
          assert.deepEqual(grants().slice(1), ["/pool/orrery-downstream-demo", "/storage/downstream-volumes"]);
        });

        it("moves the neighbor of a TenantCluster", () => {
          withTenants({ ...on("tank"), writeAs: "tenant-cluster" }, {});
          assert.deepEqual(answer("fix"), [pool("second")]);
        });
      });

      describe("that is a TenantCluster", () => {
        const written = { writeAs: "tenant-cluster" };
        const withDriver = { ...on("tank"), ...written };
        const [closed, open] = [{ crossplane: true, tenantIds: [] }, { crossplane: true }];
        const removal = (name: string) => `downstream.clusters.${name}.addons.proxmox-csi: false`;
        const withTank = {
          proxmox: { ...site.proxmox, storages: { ...site.proxmox.storages, tank: { content: ["images"] } } },
        };
        const define = (downstream: object, demo: object, second?: object, addons = {}) => {
          const clusters = { demo: { id: 3, ...demo }, ...(second && { second: { id: 4, ...second } }) };
          write(management({}, { ...downstream, clusters }, { crossplane: true, ...addons }));
        };
        const machines = () => {
          const { clusters, interfaces } = plan().downstream;
          const templates = clusters.flatMap(({ steps }) => steps.flat());
          const specs = clusters.map(({ tenant }) => tenant && { ...tenant.spec, labels: undefined });
          return [templates, specs, interfaces.filter(({ kind }) => kind === "Composition")];
        };

        for (const [title, downstream, second, neighbor] of [
          ["another one", closed, written, "second"],
          ["that of a tenant", closed, { createdBy: "tenant" }, "second"],
          ["any neighbor if the token has no pool", { ...closed, proxmox: { url, pool: false } }, {}, "second"],
          ["those without an entry", {}, undefined, "any cluster that a tenant creates without an entry"],
        ]) {
          it(`asks before a TenantCluster reaches ${title}, and changes no machine`, () => {
            for (const [choice, line] of [
              ["fix", removal("demo")],
              ["accept", "acceptRisks.downstream-proxmox-csi: true"],
            ]) {
              define(downstream, withDriver, second);
              assert.deepEqual(risks(), [
                `proxmox-csi in the downstream cluster demo shares a resource pool with ${neighbor}, so its admins can read and delete the disks of that cluster`,
              ]);
              const before = machines();
              assert.deepEqual(answer(choice), [line]);
              assert.deepEqual(machines(), before);
              assert.equal(grants().length > 0, choice === "accept");
            }
          });
        }

        it("needs one round of answers if the neighbor or the management cluster has the driver too", () => {
          define(closed, withDriver, withDriver);
          assert.deepEqual(answer("fix"), [removal("demo"), removal("second")]);
          define(open, withDriver, { ...apart("b"), resourcePool: undefined });
          assert.deepEqual(answer("fix"), [
            removal("demo"),
            "downstream.clusters.second.resourcePool: orrery-downstream-second",
          ]);
          define(closed, { ...withLabel, ...written }, written, own);
          assert.deepEqual(answer("fix"), [removal("demo")]);
        });

        it("still asks about the nodes' disks after the risk for the neighbors is accepted", () => {
          define(closed, { ...withLabel, ...written }, written, own);
          answerDecisions(folder, decisionsProblem("x", plan()), "accept");
          assert.match(risks().join(), /^proxmox-csi .* with your own clusters/);
        });

        it("separates a cluster that is written directly from those without an entry", () => {
          define(open, on("tank"));
          assert.deepEqual(answer("fix"), ["downstream.clusters.demo.resourcePool: orrery-downstream-demo"]);
        });

        it("keeps them out of the pool of the first cluster", () => {
          define(open, apart("a"));
          const composition = plan().downstream.interfaces.find(({ kind }) => kind === "Composition");
          const pools = [...JSON.stringify(composition).matchAll(/ pool: ([\w-]+)/g)].map(([, name]) => name);
          assert.deepEqual([...new Set(pools)], ["orrery-downstream"]);
        });

        it("moves volumes off a storage that a tenant can choose", () => {
          const demo = { id: 3, ...apart("tank"), workers: { wk: { count: 1, storage: "tank" } } };
          for (const [downstream, more] of [
            [open, {}],
            [closed, { second: { id: 4, createdBy: "tenant" } }],
          ]) {
            write(management({}, { ...downstream, clusters: { demo, ...more } }, { crossplane: true }), withTank);
            assert.match(risks().join(), /demo shares a storage with/);
            answer("fix");
            assert.deepEqual(pathsOf("tank@pve!csi"), ["/pool/tank", "/storage/demo-volumes"]);
          }
        });

        for (const [title, downstream, demo, second] of [
          ["the only cluster", closed, withDriver],
          ["a neighbor in its own pool", closed, withDriver, { resourcePool: "b" }],
          ["a cluster that is written directly, in its own pool", open, apart("a"), written],
          ["a site without the TenantCluster API", {}, on("tank")],
          ["free IDs that an entry has taken", { ...open, tenantIds: [3] }, on("tank")],
          ["clusters without the driver", open, written, written],
          [
            "a cluster with existingSecrets",
            open,
            { ...written, addons: { "proxmox-csi": { existingSecrets: true } } },
          ],
          ["a cluster with allowSharedDisks", open, { ...withDriver, allowSharedDisks: true }, written],
        ]) {
          it(`asks nothing of ${title}`, () => {
            define(downstream, demo, second);
            assert.deepEqual(risks(), []);
          });
        }
      });

      it("refuses the pool of the nodes, and a pool for a TenantCluster", () => {
        both({ resourcePool: "orrery" }, {});
        assert.throws(plan, /demo.resourcePool: would give the tokens of this cluster access to the nodes/);
        write(management({ resourcePool: "a", createdBy: "tenant" }, { crossplane: true }, { crossplane: true }));
        assert.throws(plan, /demo.resourcePool: only works on Proxmox VE, and not for a TenantCluster/);
      });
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

  describe("about the secrets of downstream add-ons", () => {
    const storage = { openebs: { settings: { defaultClass: true } }, "cert-manager": true };
    const [withBao, withZitadel] = [
      { openbao: { settings: { replicas: 1, selfSetUp: {} } } },
      { "cloudnative-pg": true, zitadel: true },
    ];
    const withToken = { "external-dns-cloudflare": true };
    const keys = [
      "downstreamOpenbaoUnsealKey",
      "downstreamOpenbaoAdminPassword",
      "downstreamZitadelMasterkey",
      "downstreamZitadelAdminPassword",
    ];
    function define(clusters: Record<string, object>, more = {}, shared = {}): void {
      const entries = Object.entries(clusters).map(([name, each], index) => [name, { id: index + 1, ...each }]);
      const downstream = { domain: "example.net", addons: storage, clusters: Object.fromEntries(entries), ...more };
      write(management({}, downstream, { crossplane: true }), shared);
    }
    const objects = (existing = {}) => repositoryObjects(plan(existing).downstream);
    const pushes = (cluster: string, existing = {}) =>
      objects(existing)
        .filter(({ kind, metadata }) => kind === "PushSecret" && metadata.name.startsWith(`${cluster}.`))
        .flatMap(({ spec }) => Object.values(spec.template.data).map((text) => [text, spec.updatePolicy]))
        .filter(([text]) => text.includes("{{"))
        .sort();
    const both = { addons: { ...withBao, ...withZitadel } };

    /** Returns what Orrery 1.8 has deployed for some clusters. */
    function earlier(...names: string[]) {
      define(Object.fromEntries(names.map((name) => [name, { ...both, sharedSecrets: keys }])));
      const deployed = objects();
      return { deployed, existing: { delivered: () => deployed } };
    }

    it("gives each new cluster its own values, without further secret keys, and never replaces them", () => {
      define({ a: both });
      const expected = expectedSecrets(plan());
      define({ a: both, b: both });
      for (const name of ["a", "b"]) {
        const digest = `printf "${name}:%s" .value | sha256sum`;
        const texts = [
          `Zz9-{{ ${digest} | trunc 32 }}`,
          ...Array(2).fill(`{{ ${digest} | trunc 32 }}`),
          `{{ ${digest} }}`,
        ];
        assert.deepEqual(
          pushes(name),
          texts.map((text) => [text, "IfNotExists"]),
        );
      }
      const keysIn = (list) => new Set(list.map(({ configKey }) => configKey));
      assert.deepEqual([risks(), keysIn(expectedSecrets(plan()))], [[], keysIn(expected)]);
      const first = objects();
      assert.deepEqual(objects({ delivered: () => first }), first);
    });

    it("keeps the values of deployed clusters before and after the risk is accepted", () => {
      const { deployed, existing } = earlier("a", "b");
      define({ a: both, b: both });
      assert.deepEqual([objects(existing), risks(existing).length], [deployed, 2]);
      assert.equal(answer("accept", existing).length, 2);
      assert.deepEqual([objects(existing), objects(), overrides().length], [deployed, deployed, 8]);
    });

    it("never overwrites a derived encryption key, and returns to it without sharedSecrets", () => {
      define({ a: both });
      const first = objects();
      define({ a: { ...both, sharedSecrets: keys } });
      const existing = { delivered: () => first };
      const policies = pushes("a", existing).map(([text, policy = "Replace"]) => `${text} ${policy}`);
      const each = (policy: string) => Array(2).fill(`{{ .value }} ${policy}`);
      assert.deepEqual(policies.sort(), [...each("IfNotExists"), ...each("Replace")]);
      const second = objects(existing);
      assert.deepEqual(objects({ delivered: () => second }), second);
      define({ a: both });
      assert.equal(pushes("a", { delivered: () => second }).filter(([text]) => text.includes("sha256sum")).length, 2);
    });

    it("refuses another value for a secret of the stack that encrypts their data", async () => {
      define({ a: both });
      const { downstream } = plan();
      const change = (name: string, value: string) =>
        callHook(
          () =>
            removalHooks("x", {
              downstream,
              addons: [],
              kubeconfig: pulumi.output(undefined),
              deployed: new DeployedStack(),
            }).encryptionKey.beforeUpdate[0],
          {
            oldInputs: { stringData: { value: "a".repeat(32) } },
            newInputs: {
              metadata: { name, namespace: "downstream-services" },
              stringData: { value: value.repeat(32) },
            },
          },
        );
      await assert.rejects(
        change("downstream-openbao-unseal-key", "b"),
        /cannot change orrery:downstreamOpenbaoUnsealKey/,
      );
      await assert.rejects(
        change("downstream-zitadel-masterkey", "b"),
        /cannot change orrery:downstreamZitadelMasterkey/,
      );
      await change("downstream-openbao-unseal-key", "a");
      await change("downstream-openbao-admin-password", "b");
    });

    it("keeps the values of an imported cluster, and asks about them", async () => {
      const { deployed } = earlier("a", "b");
      define({ a: both, b: both });
      const records = await formerPushes(async () => deployed, plan());
      const type = types.importedLabels;
      const resources = StoredResources.of(
        records.map((outputs) => ({ urn: `urn:pulumi:x::orrery::${type}::record`, type, outputs })),
      );
      const existing = { delivered: deliveredIn({ resources }) };
      assert.deepEqual(
        [pushes("a", existing), risks(existing).length],
        [Array(4).fill(["{{ .value }}", undefined]), 2],
      );
      assert.deepEqual(await formerPushes(async () => objects(), plan()), []);
    });

    it("reads legacy settings before the next up, if the import could not", async () => {
      const { deployed: plainKeys } = earlier("a");
      define({ a: both });
      const imported = async (read) => {
        const survey = { nodes: [], silent: [], credentials: await formerRecords(plan(), read) };
        const resources = runningCluster({ project: "orrery", stack: "x" }, plan(), survey, "v1.14");
        return deployedIn(StoredResources.of(resources));
      };
      const secret = (own) => ({
        kind: "Secret",
        metadata: { name: "a-proxmox", namespace: "a", labels: { [clusterLabel]: "a", ...own } },
      });
      const current = [secret(Object.fromEntries(Object.values(labels).map((label) => [label, "true"])))];
      const down = { isKnown: false, reason: "no answer" };
      const check = (deployed, secrets, pushes, { isRepair = false, nodes = known({}) } = {}) =>
        checkUnreadDownstream(
          "x",
          plan(),
          deployed,
          { isPreview: false, isRepair },
          {
            downstreamSecrets: async () => secrets,
            pushSecrets: async () => pushes,
            talosControlPlanes: async () => known([]),
            podRanges: async () => nodes,
          },
        );
      const kinds = async (...args) => (await check(...args)).map(({ kind }) => kind);
      const [unread, legacy] = [await imported(undefined), known([secret({})])];

      const [refusal] = await check(unread, legacy, known([]));
      assert.equal(refusal.kind, "refusal");
      assert.match(refusal.text, /stack rm x --force --preserve-config.*\n.*import x/);
      assert.deepEqual(await kinds(unread, known(current), known(plainKeys)), ["refusal"]);
      assert.deepEqual(await kinds(unread, known(current), known(objects())), []);
      assert.deepEqual(await kinds(unread, legacy, known([]), { isRepair: true }), ["warning"]);
      assert.deepEqual(await kinds(unread, down, down, { nodes: down }), ["warning"]);
      assert.deepEqual(await kinds(unread, known(current), down), ["unknown"]);

      // A run that has only warned stops before its first downstream object, once Kubernetes answers.
      const create = (secrets) => {
        const [downstreamSecrets, none] = [async () => secrets, async () => known([])];
        const live = { downstreamSecrets, pushSecrets: none, talosControlPlanes: none, podRanges: async () => down };
        const args = { addons: [], kubeconfig: pulumi.output(undefined), deployed: new DeployedStack() };
        return callHook(() => {
          const hooks = removalHooks("x", args, unreadDownstreamCheck("x", plan(), unread, live));
          const kinds = ["namespace", "secret", "object", "machines", "cluster", "tenant", "finish"];
          assert.equal(new Set(kinds.map((kind) => hooks[kind].beforeCreate[0])).size, 1);
          return hooks.namespace.beforeCreate[0];
        });
      };
      await assert.rejects(create(legacy), /downstream clusters were not changed: .*import it again/);
      await assert.rejects(create(down), /were not changed: cannot check/);
      await create(known(current));

      const again = await imported({
        secrets: async () => legacy.value,
        pushes: async () => plainKeys,
        controlPlanes: async () => [],
      });
      assert.deepEqual(await kinds(again, legacy, known(plainKeys)), []);
      assert.equal(again.downstreamAccess.hasMachineNames, true);
      write({});
      assert.deepEqual(await formerRecords(plan(), undefined), []);
    });

    it("keeps the Talos format and the installer of imported machines", async () => {
      const planes = (existing = {}) => objects(existing).filter(({ kind }) => kind === "TalosControlPlane");
      const configs = (found) => found.map(({ spec }) => spec.controlPlaneConfig);
      define({ a: {} }, { talosForm: "release" });
      const live = planes();
      define({ a: {} });
      const installer = installerIn(configs(live)[0].controlplane.strategicPatches[0]);
      const published = {
        releases: plan().shared.releases,
        images: { stable: { downstreamInstaller: `${installer}@sha256:${"a".repeat(64)}` } },
      };
      const current = planes({ published });
      assert.match(JSON.stringify(current), /@sha256:a{64}/);

      const none = async () => [];
      const imported = async (read) => {
        const survey = { nodes: [], silent: [], credentials: await formerRecords(plan(), read) };
        const resources = runningCluster({ project: "orrery", stack: "x" }, plan(), survey, "v1.14");
        return deployedIn(StoredResources.of(resources));
      };
      const afterImport = async (found) => {
        const deployed = await imported({ secrets: none, pushes: none, controlPlanes: async () => found });
        return planes({ published, delivered: deliveredIn(deployed), forms: () => deployedForms(deployed) });
      };
      assert.deepEqual(configs(await afterImport(live)), configs(live));
      assert.deepEqual(configs(await afterImport(current)), configs(current));
      // The objects of the first `up` take the place of the records.
      const unpinned = planes();
      assert.deepEqual(configs(planes({ published, delivered: () => unpinned })), configs(unpinned));

      const unread = await imported(undefined);
      const refusals = async (found, existing) => {
        const nothing = async () => known([]);
        const facts = {
          downstreamSecrets: nothing,
          pushSecrets: nothing,
          talosControlPlanes: async () => known(found),
        };
        return (await checkUnreadDownstream("x", plan(existing), unread, { isPreview: false }, facts)).length;
      };
      assert.deepEqual(
        [
          await refusals(live, {}),
          await refusals(unpinned, { published }),
          await refusals(unpinned, {}),
          await refusals(current, { published }),
        ],
        [1, 1, 0, 0],
      );
    });

    it("stops delivering them with the fix", () => {
      const { existing } = earlier("a", "b");
      define({ a: both, b: both });
      answer("fix", existing);
      assert.deepEqual([pushes("a", existing), pushes("b", existing)], [[], []]);
    });

    it("only asks about a single deployed cluster once another one needs the same key", () => {
      const { deployed, existing } = earlier("a");
      define({ a: both });
      assert.deepEqual([objects(existing), risks(existing)], [deployed, []]);
      define({ a: both, b: { addons: withBao } });
      assert.deepEqual(risks(existing), [
        "the admins of the downstream cluster a can read orrery:downstreamOpenbaoUnsealKey, orrery:downstreamOpenbaoAdminPassword, which are for all downstream clusters",
      ]);
      assert.match(pushes("b", existing).join(), /sha256sum/);
    });

    it("records the key of a single cluster's backups in the stack file", () => {
      const { existing } = earlier("a");
      const publicKey = "age13shpgp5rss8t4hujs5qmn0g2rrgjaezwnq898es984my6jkt795qm7nwvd";
      const backup = { endpoint: "https://s3.example.net", bucket: "backups", accessKeyId: "site", publicKey };
      define({ a: { addons: withZitadel, backup: { accessKeyId: "a" } } }, {}, { backup });
      assert.deepEqual(answer("accept", existing), [
        "downstream.clusters.a.sharedSecrets: [downstreamZitadelMasterkey]",
      ]);
    });

    it("keeps the values in the recovery of a cluster from 1.8, which only has its outputs", () => {
      define({ a: both });
      const recovered = (more) => ({
        deployed: {
          ...deployedIn(StoredResources.none),
          isRebuilt: true,
          outputs: () => ({ downstream: { clusters: ["a"] }, ...more }),
        },
      });
      assert.doesNotMatch(pushes("a", recovered({})).join(), /sha256sum/);
      assert.deepEqual(pushes("a", recovered({ orreryFixes: [] })), pushes("a"));
    });

    it("gives a tenant its own passwords, and a token of the site only if the stack file says so", () => {
      const tenant = (addons) =>
        define({ a: { addons: withToken }, b: { createdBy: "tenant", addons } }, { crossplane: true });
      tenant(withBao);
      assert.deepEqual(risks(), []);
      tenant(withToken);
      assert.deepEqual(answer("accept"), ["downstream.clusters.b.sharedSecrets: [downstreamCloudflareToken]"]);
      assert.deepEqual(pushes("b"), [["{{ .value }}", undefined]]);
      tenant(withToken);
      answer("fix");
      assert.deepEqual([pushes("a").length, pushes("b")], [1, []]);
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

    for (const key of ["allowAllNodes", "allowControlPlanes"]) {
      it(`keeps a deployed policy that has ${key} until the stack file decides`, () => {
        const path = `addons.network-policies.settings.${key}`;
        write({ addons: addonsWith({ [key]: true }) });
        const earlier = policies();
        const existing = { delivered: () => earlier };
        write({ addons: addonsWith() });
        const safe = policies();
        assert.deepEqual(policies(existing), earlier);
        assert.deepEqual(answer("accept", existing), [`${path}: true`]);
        assert.deepEqual([policies(existing), overrides()], [earlier, [path]]);
        write({ addons: addonsWith() });
        assert.deepEqual([answer("fix", existing), policies(existing), overrides()], [[`${path}: false`], safe, []]);
        write({ addons: addonsWith({ deny: ["egress"] }) });
        assert.deepEqual(risks(existing), []);
      });
    }

    it("asks about the nodes and the custom add-ons together, in a downstream cluster too", () => {
      const delivery = (existing = {}) => repositoryObjects(plan(existing).downstream);
      write(management({ addons: addonsWith({ trusted: ["shop"], allowAllNodes: true }) }));
      const earlier = delivery();
      const existing = { delivered: () => earlier };
      write(management({ addons: addonsWith() }));
      assert.deepEqual(delivery(existing), earlier);
      assert.deepEqual(answer("accept", existing), [
        "downstream.clusters.demo.addons.network-policies.settings.trusted: [shop]",
        "downstream.clusters.demo.addons.network-policies.settings.allowAllNodes: true",
      ]);
      assert.deepEqual(delivery(existing), earlier);
    });
  });

  describe("about the images that Spegel serves", () => {
    it("asks if its values remove the login", () => {
      const spegel = { values: { basicAuthSecretName: "" } };
      write({ addons: { spegel } });
      assert.match(risks().join(), /^Spegel serves the images on the nodes of x to every pod/);
      assert.deepEqual(answer("accept"), ["acceptRisks.spegel-shares-images: true"]);
      assert.deepEqual(overrides(), ["acceptRisks.spegel-shares-images"]);
      write(management({ addons: { spegel } }));
      assert.match(risks().join(), /on the nodes of demo to/);
      assert.deepEqual(answer("fix"), ["downstream.clusters.demo.addons.spegel: false"]);
    });

    const spegelIn = (existing = {}) => plan(existing).addons.find(({ name }) => name === "spegel");
    const installed = () => {
      const { values } = spegelIn();
      return { delivered: () => [{ name: "spegel", values }] };
    };

    it("keeps a deployed one without a login until the stack file decides", () => {
      for (const choice of ["fix", "accept"]) {
        write({ addons: { spegel: true }, acceptRisks: { "spegel-shares-images": true } });
        const [before, existing] = [spegelIn(), installed()];
        write({ addons: { spegel: true } });
        assert.deepEqual([spegelIn(existing), risks(existing).length], [before, 1]);
        answer(choice, existing);
        assert.equal(spegelIn(existing).values.basicAuthSecretName, choice === "fix" ? "spegel-login" : undefined);
      }
    });

    it("keeps a deployed login, even if the risk is accepted for another cluster", () => {
      write({ addons: { spegel: true } });
      const [before, existing] = [spegelIn(), installed()];
      write({ addons: { spegel: true }, acceptRisks: { "spegel-shares-images": true } });
      assert.deepEqual(spegelIn(existing), before);
    });

    it("keeps a downstream cluster's without a login, and offers what delivers the password", () => {
      const demo = { labels: { spegel: "true" } };
      write({ ...management(demo), acceptRisks: { "spegel-shares-images": true } });
      const earlier = repositoryObjects(plan().downstream);
      const existing = { delivered: () => earlier };
      write(management(demo));
      assert.deepEqual(repositoryObjects(plan(existing).downstream), earlier);
      assert.deepEqual(answer("fix", existing), ["downstream.clusters.demo.addons.spegel.settings.login: true"]);
      write(management(demo, {}, { "external-secrets": false }));
      assert.ok(answer("fix").includes("addons.external-secrets: true"));
    });

    it("asks a cluster with tenants, which keeps the login if it accepts", () => {
      const addons = { spegel: true, "cert-manager": true, capsule: true };
      write({ addons });
      assert.match(risks().join(), /^with Spegel, the tenants of x can run each other's private images/);
      assert.deepEqual(answer("accept"), ["acceptRisks.spegel-tenants-share-images: true"]);
      assert.ok(expectedSecrets(plan()).some(({ configKey }) => configKey === "spegelPassword"));
      write({ addons, acceptRisks: { "spegel-shares-images": true } });
      assert.deepEqual(risks(), []);
      write(management({ addons }, { domain: "example.net" }, { spegel: true }));
      assert.match(risks().join(), /the tenants of demo can/);
      assert.deepEqual(answer("fix"), ["downstream.clusters.demo.addons.spegel: false"]);
    });

    it("does not ask without the add-on, or with a login", () => {
      for (const spegel of [false, true, { values: { basicAuthSecretName: "login" } }]) {
        write({ addons: { spegel } });
        assert.deepEqual(risks(), []);
      }
    });
  });
});

import assert from "node:assert/strict";
import { join } from "node:path";
import { imageLocations } from "../../../../../../components/talos-image/locations.ts";
import { clusterSchema, describe as describeProblem, readStackFiles } from "../../../../../../src/config/index.ts";
import { sharedProblems } from "../../../../../../src/config/shared-rules.ts";
import { proxmoxProblems } from "../../../../../../src/features/downstream/infrastructure/cluster-api.ts";
import { StoredResources } from "../../../../../../src/model/stored-resources.ts";
import { credentialProblems } from "../../../../../../src/program/plan/credentials.ts";
import { checkCluster } from "../../../../../../src/program/plan/plan.ts";
import { deployedIn } from "../../../../../../src/program/read/deployed.ts";

describe("a plan for hosts with different endpoints", () => {
  const { shared, clusters } = readStackFiles(join(import.meta.dirname, "../../../../../lab/cases/standalone-hosts"));
  const text = (problems) => problems.map(describeProblem).join("\n");
  const problems = (changes, hosts = {}) => {
    const nodes = new Map(Object.entries(hosts).map(([name, host]) => [name, { host }]));
    const x = clusterSchema.parse({ ...clusters.x, ...changes });
    return text(
      checkCluster("x", { shared, clusters: { x } }, { deployed: { ...deployedIn(StoredResources.none), nodes } })
        .problems,
    );
  };

  it("refuses a migration, and plans none to spread control planes", () => {
    assert.match(
      problems({ overrides: { xwk01: { host: "pve2" } } }, { xwk01: "pve1" }),
      /xwk01 cannot migrate from pve1 to pve2/,
    );
    assert.equal(problems({ controlPlanes: { count: 3 } }, { xcp01: "pve1", xcp02: "pve1", xcp03: "pve1" }), "");
  });

  describe("with guests of two groups that have the ID of a node", () => {
    const guest = (name, host) => ({ kind: "VM", vmId: 50021, name, host });
    const check = (existing) => text(checkCluster("x", { shared, clusters }, existing).problems);

    it("judges the guest in the planned group, whatever their order is", () => {
      const deployed = { ...deployedIn(StoredResources.none), hasSecrets: true };
      for (const order of ["slice", "toReversed"]) {
        const own = { ...guest("xwk01", "pve1"), node: "xwk01" };
        assert.equal(check({ deployed, guests: [own, guest("db", "pve2")][order]() }), "");
        const guests = [guest("db", "pve1"), guest("xwk01", "pve2")][order]();
        assert.match(check({ deployed, guests }), /is used by the VM "db" on host pve1/);
      }
    });

    it("lets a destroy continue that has deleted the node's own VM", () => {
      assert.equal(check({ guests: [guest("db", "pve2")], destroying: true }), "");
    });
  });

  it("names what needs one Proxmox cluster", () => {
    assert.match(
      problems({ controlPlanes: { count: 1, ha: { replicated: true } } }),
      /ha: needs hosts of one Proxmox cluster/,
    );
    const addons = {
      "proxmox-csi": {
        settings: { url: "https://pve1.example.net:8006", storageClasses: [{ name: "zfs", storage: "local-zfs" }] },
      },
    };
    assert.equal(problems({ addons }), "");
    assert.match(problems({ addons, workers: { wk: { count: 2 } } }), /proxmox-csi: uses one endpoint/);
    assert.match(
      text(sharedProblems({ ...shared, sdn: { exitNodes: [] } })),
      /sdn: needs all hosts in one Proxmox cluster/,
    );
    assert.match(text(proxmoxProblems({}, shared)), /Cluster API uses one endpoint/);
  });

  it("stores an image once in each group with a shared storage", () => {
    const proxmox = { ...shared.proxmox, storages: { local: { shared: true } } };
    const groups = [
      { hosts: ["pve1"], suffix: "" },
      { hosts: ["pve2"], suffix: "-pve2" },
    ];
    assert.deepEqual(
      imageLocations(proxmox, groups).map(({ name }) => name),
      ["local", "local-shared-pve2"],
    );
  });

  it("names the missing token of a host, and needs no common endpoint", () => {
    const paths = (env) =>
      credentialProblems({ PROXMOX_VE_API_TOKEN_PVE1: "a@pve!b=c", ...env }, shared).map(({ path }) => path);
    assert.deepEqual(paths({}), ["PROXMOX_VE_API_TOKEN_PVE2"]);
    assert.deepEqual(paths({ "orrery:proxmoxToken-pve2": "no token" }), ["orrery:proxmoxToken-pve2"]);
    assert.deepEqual(paths({ "orrery:proxmoxToken-pve2": "a@pve!b=d" }), []);
  });
});

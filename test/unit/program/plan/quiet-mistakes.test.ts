import assert from "node:assert/strict";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { clusterFiles } from "../../../../src/cli/cluster-state/cluster-files.ts";
import { select } from "../../../../src/cli/cluster-state/stack-selection.ts";
import { foldersOf } from "../../../../src/cli/project/folders.ts";
import { checkCluster } from "../../../../src/config/check-value.ts";
import { StoredResources } from "../../../../src/model/stored-resources.ts";
import { planCluster } from "../../../../src/program/plan/plan.ts";
import { problemLines } from "../../../support/problem-lines.ts";
import { externalNetwork, sharedValue, testCluster, testShared } from "../../../support/site.ts";

const problems = (changes, existing = {}) =>
  problemLines(() => planCluster("sol", { shared: testShared(), clusters: { sol: testCluster(changes) } }, existing));

describe("mistakes that a schema alone accepts", () => {
  it("refuses a manifest for the namespace of another add-on, unless it is deployed", () => {
    const manifests = [{ apiVersion: "v1", kind: "Namespace", metadata: { name: "cert-manager" } }];
    const addons = { "cert-manager": true, labels: { manifests } };
    const state = (...urns) => ({
      deployed: { nodes: new Map(), clusterNames: [], hasSecrets: false, urns, resources: StoredResources.none },
    });
    assert.match(problems({ addons }, state()).join(), /labels: has a manifest for the namespace cert-manager, which/);
    assert.deepEqual(problems({ addons }, state("urn:pulumi:sol::orrery::x::sol-labels-namespace-cert-manager")), []);
    assert.deepEqual(problems({ addons: { labels: { manifests } } }, state()), []);
  });

  it("refuses a MAC address in the bonds of two machines", () => {
    const machine = (suffix, ...ends) => ({
      ...{ name: `rack${suffix}`, role: "worker", suffix, installDisk: "/dev/sda" },
      bond: { links: ends.map((end) => `bc:24:11:00:00:${end}`) },
    });
    const metal = (second) => ({ network: externalNetwork, metal: [machine(31, "01", "02"), second] });
    assert.match(problems(metal(machine(32, "03", "02"))).join(), /metal\[1\]\.bond\.links\[1\]: is already set for/);
    assert.doesNotMatch(problems(metal(machine(32, "03", "04"))).join(), /is already set/);
  });

  it("refuses a device twice in a mapping", () => {
    const device = { host: "pve01", id: "8086:46a6", path: "0000:00:02.0" };
    const shared = (...gpu) =>
      problemLines(() => testShared({ proxmox: { ...sharedValue().proxmox, pciMappings: { gpu } } }));
    assert.match(shared(device, device).join(), /gpu\[1\]: lists the device 0000:00:02\.0 of pve01 again/);
    assert.deepEqual(shared(device, { ...device, host: "pve02" }), []);
  });

  it("refuses shell characters in the image of an extension", () => {
    const { stable } = sharedValue().releases;
    for (const image of ["example.net/a:1; reboot", "example.net/$(id)", "example.net/a:`id`", "--privileged"]) {
      const releases = { stable: { ...stable, extensions: [{ name: "siderolabs/bird2", image }] } };
      assert.match(problemLines(() => testShared({ releases })).join(), /extensions\[0\]\.image: .*an image such as/);
    }
  });

  it("warns of an empty patch", () => {
    for (const text of ["", "# later\n", "---\n---\n", "{}\n---\n{}\n", "[]"]) {
      const value = { id: 101, release: "stable", nodes: { patches: ["@empty.yaml"] } };
      const { config } = checkCluster(value, "Pulumi.sol.yaml", "sol", undefined, () => ({ text }));
      assert.deepEqual(planCluster("sol", { shared: testShared(), clusters: { sol: config } }).patchWarnings, [
        "nodes.patches[0]: is empty and has no effect (add settings to the patch or its file, or remove it from the list)",
      ]);
    }
  });

  it("reports the ID of another cluster in the file that was changed, even if its cluster is deployed", () => {
    const folder = mkdtempSync(join(tmpdir(), "orrery-ids-"));
    try {
      cpSync(join(import.meta.dirname, "../../../../examples/fleet"), folder, { recursive: true });
      const { kubeconfig } = clusterFiles(foldersOf(folder, true), "luna");
      mkdirSync(dirname(kubeconfig), { recursive: true });
      writeFileSync(kubeconfig, "server: https://[fd00:102::10]:6443");
      const luna = join(folder, "Pulumi.luna.yaml");
      writeFileSync(luna, readFileSync(luna, "utf8").replace("id: 102", "id: 103"));
      utimesSync(join(folder, "Pulumi.terra.yaml"), 1000, 1000);
      const [first] = problemLines(() => select(folder, { verb: "up", stacks: ["luna"], lab: true }));
      assert.match(first ?? "", /^Pulumi\.luna\.yaml: orrery:cluster\.id: is also the ID of stack terra/);
    } finally {
      rmSync(folder, { recursive: true });
    }
  });
});

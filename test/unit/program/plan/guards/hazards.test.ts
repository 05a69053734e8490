import assert from "node:assert/strict";
import type { Access } from "../../../../../src/cli/doctor/access.ts";
import { checkClusters } from "../../../../../src/cli/doctor/clusters.ts";
import talosBackup from "../../../../../src/features/backups/addons/talos-backup/talos-backup.ts";
import type { Deployed } from "../../../../../src/model/facts.ts";
import { known } from "../../../../../src/model/observation.ts";
import { types } from "../../../../../src/model/resource-types.ts";
import { StoredResources } from "../../../../../src/model/stored-resources.ts";
import { urnOf } from "../../../../../src/model/urn.ts";
import { isMisnamedMachine, type LiveFacts } from "../../../../../src/operations/guards/live-facts.ts";
import { checkLiveHazards } from "../../../../../src/program/guards/live-hazards.ts";
import { hazardsOf } from "../../../../../src/program/plan/guards/hazards.ts";
import { decisionsProblem } from "../../../../../src/program/plan/guards/open-decisions.ts";
import { deployedIn } from "../../../../../src/program/read/deployed.ts";
import { ownBackupSettings } from "../../../../support/backup-settings.ts";
import { obey } from "../../../../support/findings.ts";
import { stateWithObjects } from "../../../../support/stored-state.ts";
import { check, deploy } from "../images/site.ts";

type Values = Record<string, unknown>;

function running(changes: Values): Deployed {
  const { addons } = check(changes).plan;
  return {
    ...deploy(changes),
    resources: stateWithObjects(addons.flatMap(({ objects }) => objects)),
    chartOf: (addon) => addons.find(({ name }) => name === addon),
  };
}

describe("harmful settings", () => {
  const verdict = (changes: Values, deployed: Deployed) => {
    const { problems, plan } = check(changes, {}, deployed);
    return [
      ...problems.map((text) => `refuses ${text.split(":")[0]}`),
      ...(plan.decisions ?? []).map(() => "asks"),
      ...(plan.tolerated ?? []).flatMap(({ onlyWarns }) => (onlyWarns ? "warns" : [])),
    ].join();
  };
  const sharing = { "spegel-shares-images": true };
  const backup = (settings: unknown) => ({ addons: { "talos-backup": { settings } } });

  it("include values with which an add-on does not start, unless the cluster already has them", () => {
    const spegel = (url: string) => ({ acceptRisks: sharing, addons: { spegel: { settings: { registries: [url] } } } });
    const [wrong, right] = [spegel("https://docker.io/v2"), spegel("https://docker.io")];
    for (const before of [deployedIn(StoredResources.none), running({}), running(right)]) {
      assert.equal(verdict(wrong, before), "refuses addons.spegel.settings.registries[0]");
    }
    assert.equal(verdict(wrong, running(wrong)), "asks");
    assert.equal(verdict(right, running(wrong)), "");
  });

  it("need a decision in a cluster that has them, and can be accepted by their path", () => {
    const changes = {
      acceptRisks: sharing,
      addons: { spegel: { settings: { registries: ["https://docker.io/v2"] } } },
    };
    assert.match(
      decisionsProblem("x", check(changes, {}, running(changes)).plan),
      /1\. addons.spegel.settings.registries\[0\]: .*\n {4}to fix it, .*\n.*\n {6}acceptRisks:\n {8}addons-spegel-settings-registries-0: true$/,
    );
    const accepted = { ...changes, acceptRisks: { ...sharing, "addons-spegel-settings-registries-0": true } };
    assert.equal(verdict(accepted, running(changes)), "");
    assert.equal(verdict(accepted, running({})), "refuses addons.spegel.settings.registries[0]");
  });

  it("include the ID of a token that Proxmox VE cannot have", () => {
    const settings = { url: "https://pve01.example.net:8006", storageClasses: [{ name: "fast", storage: "lvm" }] };
    const csi = (tokenId: string) => ({ addons: { "proxmox-csi": { settings: { ...settings, tokenId } } } });
    for (const id of ["csi@pve!c", "csi@pve!1st", "csi@p!csi", "a/b@pve!csi", `${"a".repeat(61)}@pve!csi`]) {
      assert.equal(verdict(csi(id), deployedIn(StoredResources.none)), "refuses addons.proxmox-csi.settings.tokenId");
      assert.equal(verdict(csi(id), running(csi(id))), "asks");
    }
    assert.equal(verdict(csi("c@pve!c1"), deployedIn(StoredResources.none)), "");
    const { plan } = check({});
    const config = { ...plan.config, downstream: { proxmox: { tokenId: "capmox@pve!c" } } };
    assert.equal(
      hazardsOf({ ...plan, config }, deployedIn(StoredResources.none), [])[0]?.problem.path,
      "downstream.proxmox.tokenId",
    );
  });

  it("of the stack shared are findings of the doctor", async () => {
    const { plan } = check({});
    const device = [{ host: "pve01", id: "046d:c52b" }];
    const shared = {
      ...plan.shared,
      proxmox: { ...plan.shared.proxmox, usbMappings: { one: device, two: device } },
      releases: { next: { extensions: [{ name: "siderolabs/crun" }, { name: "siderolabs/crun" }] } },
    };
    const report = async (guests: object[]) => {
      const planned = { files: { shared, clusters: { x: plan.config } }, plans: { x: plan } };
      const [{ findings }] = await checkClusters(planned, { api: { guests } } as Access);
      return findings.map(({ severity, message, fix }) => `${severity} ${message}; ${fix}`).join();
    };
    assert.match(
      await report([]),
      /^error Pulumi.shared.yaml: .*crun again; remove one of the two,warning .*also in the mapping one/,
    );
    assert.match(await report(plan.facts.nodes.map(({ name, vm }) => ({ name, ...vm }))), /^warning .*crun again/);
  });

  it("include an empty patch as a warning of the doctor", async () => {
    const { plan } = check({ nodes: { patches: [{}] } });
    const planned = { files: { shared: plan.shared, clusters: { x: plan.config } }, plans: { x: plan } };
    const [{ findings }] = await checkClusters(planned, { api: { guests: [] } } as Access);
    assert.deepEqual(
      findings.map(({ severity, message }) => `${severity} ${message}`).filter((text) => text.includes("Pulumi.x")),
      ["warning Pulumi.x.yaml: orrery:cluster.nodes.patches[0]: is empty and has no effect"],
    );
  });

  it("include an extension twice in a list, and a discovery document as issuer", () => {
    const oidc = { issuerUrl: "https://id.example.net/.well-known/openid-configuration", clientId: "k8s" };
    const changes = { nodes: { extensions: ["siderolabs/crun", "siderolabs/crun"] }, machine: { oidc } };
    assert.equal(
      verdict(changes, deployedIn(StoredResources.none)),
      "refuses machine.oidc.issuerUrl,refuses nodes.extensions[1]",
    );
    assert.equal(verdict(changes, running(changes)), "asks,warns");
  });

  it("include the example key, unless the cluster already uses it", () => {
    const [example, own] = [backup(talosBackup.example), backup(ownBackupSettings)];
    for (const before of [deployedIn(StoredResources.none), running({}), running(own)]) {
      assert.equal(verdict(example, before), "refuses addons.talos-backup.settings.publicKey");
    }
    assert.equal(verdict(example, running(example)), "asks");
    assert.equal(verdict(own, running(example)), "");
  });

  it("do not stop an import, whose state only has the nodes so far", () => {
    const importing = { ...deploy({}), urns: [`urn:pulumi:x::orrery::${types.unfinishedImport}::import`] };
    const spegel = { acceptRisks: sharing, addons: { spegel: { settings: { registries: ["https://docker.io/v2"] } } } };
    for (const changes of [backup(talosBackup.example), spegel]) {
      assert.match(verdict(changes, { ...importing, urns: [] }), /^refuses/);
      assert.equal(verdict(changes, importing), "");
    }
  });

  it("include a patch that stacks VLANs, unless it is for a node that runs", () => {
    const interfaces = [{ deviceSelector: { hardwareAddr: "02:*" }, vlans: [{ vlanId: 20 }] }];
    const pool = (count: number) => ({
      workers: { wk: { count, patches: [{ machine: { network: { interfaces } } }] } },
    });
    for (const before of [deployedIn(StoredResources.none), running({})]) {
      assert.equal(
        verdict(pool(2), before),
        "refuses workers.wk.patches[0].machine.network.interfaces[0].deviceSelector",
      );
    }
    assert.equal(verdict(pool(2), running(pool(1))), "");
  });

  it("include the example key of downstream clusters", () => {
    const downstream = { ...backup(talosBackup.example), clusters: { media: { id: 1 } } };
    assert.match(
      verdict({ downstream }, deployedIn(StoredResources.none)),
      /refuses downstream.addons.talos-backup.settings.publicKey/,
    );
  });

  it("do not include the cores of a VM that has migrated with them", () => {
    const { plan } = check({});
    const { host, cores } = plan.facts.nodes[0]?.vm ?? assert.fail();
    Object.assign(plan.shared.proxmox.hosts[host] ?? {}, { threads: 1 });
    const urn = urnOf({ project: "orrery", stack: "x" }, [types.talosCluster, types.vm], "xcp01");
    const resources = StoredResources.of([{ urn, type: types.vm, outputs: { nodeName: "old", cpu: { cores } } }]);
    const isRefused = (now: string) => {
      const nodes = new Map([["xcp01", { live: { host: now } }]]) as Deployed["nodes"];
      return hazardsOf(plan, { ...deploy({}), nodes, resources }, [])[0]?.isNew;
    };
    assert.deepEqual([isRefused("old"), isRefused(host)], [true, false]);
  });

  it("are errors of `doctor` until the cluster is deployed", async () => {
    const { plan } = check({ rollout: { healthChecks: [{ resource: "deployments", condition: "Available=True" }] } });
    const planned = { files: { shared: plan.shared, clusters: {} }, plans: { x: plan } };
    const report = async (guests: object[]) => {
      const results = await checkClusters(planned, { api: { guests } } as Access);
      return results
        .flatMap(({ findings }) => findings.map(({ severity, message }) => `${severity} ${message}`))
        .join();
    };
    assert.match(await report([]), /^error Pulumi.x.yaml: .*Available=True/);
    assert.match(await report(plan.facts.nodes.map(({ name, vm }) => ({ name, ...vm }))), /^warning .*Available=True/);
  });

  it("are not suggested for a missing key", () => {
    const text = check(backup({})).problems.join();
    assert.match(text, /create one with `age-keygen/);
    assert.doesNotMatch(text, /age1\w/);
  });

  it("include a condition with a status, unless the cluster is deployed", () => {
    const rollout = (condition: string) => ({ rollout: { healthChecks: [{ resource: "deployments", condition }] } });
    assert.equal(
      verdict(rollout("Available=True"), deployedIn(StoredResources.none)),
      "refuses rollout.healthChecks[0].condition",
    );
    assert.equal(verdict(rollout("Available=True"), running({})), "asks");
    assert.equal(verdict(rollout("example.net/Available"), deployedIn(StoredResources.none)), "");
  });
});

describe("changes that depend on the running cluster", () => {
  const findingsOf = (before: Values, next: Values, live: Partial<LiveFacts>) =>
    checkLiveHazards("x", check(next).plan, running(before), false, live as LiveFacts);
  const up = (...args: Parameters<typeof findingsOf>) => findingsOf(...args).then(obey);
  const lists = {
    ipv4: ["192.168.7.0/24", "192.168.7.1", "10.244.0.0/16", "10.96.0.0/16"],
    ipv6: ["fd00:7::/64", "fd00:7::1", "fd00:244::/56", "fd00:96::/112"],
  } as const;
  const withFamilies = (...families: (keyof typeof lists)[]) => {
    const [nodeSubnets, gateways, podSubnets, serviceSubnets] = [0, 1, 2, 3].map((index) =>
      families.map((family) => lists[family][index]),
    );
    return {
      network: { mode: "external", primaryFamily: families[0], nodeSubnets, gateways, podSubnets, serviceSubnets },
    };
  };

  for (const [first, second] of [
    ["ipv4", "ipv6"],
    ["ipv6", "ipv4"],
  ] as const) {
    const [single, dual] = [withFamilies(first), withFamilies(first, second)];
    const held = { ...dual, addons: { cilium: { values: { [second]: { enabled: false } } } } };
    const old = { podRanges: async () => known({ xcp01: [lists[first][2]] }) };

    it(`give Cilium ${second} only when all nodes have a range`, async () => {
      for (const before of [single, held])
        await assert.rejects(up(before, dual, old), new RegExp(`values.${second}.enabled to false`));
      assert.deepEqual(await up(single, held, old), []);
      assert.deepEqual(
        await up(held, dual, { podRanges: async () => known({ xcp01: [lists[first][2], lists[second][2]] }) }),
        [],
      );
    });

    it(`warn if Cilium has got ${second} too early, and allow the repair`, async () => {
      assert.match((await up(dual, dual, old)).join(), /Cilium cannot start on xcp01/);
      assert.deepEqual(await up(dual, held, old), []);
    });

    it(`need the cluster only in the \`up\` that adds ${second}`, async () => {
      const down = { podRanges: async () => ({ isKnown: false, reason: "no route" }) };
      await assert.rejects(up(single, dual, down), /cannot check the pod ranges.*no route/);
      assert.equal((await findingsOf(single, dual, down))[0].kind, "unknown");
      assert.deepEqual(await up(dual, dual, down), []);
    });

    it(`need a confirmation to give another plugin ${second}`, async () => {
      const other = { provided: ["cni"], addons: { cilium: false } };
      const live = { podSubnets: async () => known([lists[first][2]]) };
      const add = (more = {}) => up({ ...single, ...other }, { ...dual, ...other, ...more }, live);
      await assert.rejects(add(), /set allowNetworkPluginChange/);
      assert.deepEqual(await add({ allowNetworkPluginChange: true }), []);
    });
  }

  it("do not strand the volumes of control planes when the first workers join", async () => {
    const single = withFamilies("ipv4");
    const add = (claims: string[], machine = {}) =>
      up(
        single,
        { ...single, workers: { wk: { count: 1 } }, machine },
        { claimsOnControlPlanes: async () => known(claims) },
      );
    await assert.rejects(add(["shop/data"]), /the pods of shop\/data could not start again/);
    assert.deepEqual(await add([]), []);
    for (const scheduleOnControlPlanes of [true, false])
      assert.deepEqual(await add(["shop/data"], { scheduleOnControlPlanes }), []);
  });

  it("rename downstream control planes only after the provider knows their names", async () => {
    const single = withFamilies("ipv4");
    const downstream = { proxmox: { url: "https://pve.example.net:8006", controlPlaneNames: "vm" }, clusters: {} };
    const deployed = { ...running(single), downstreamAccess: { hasMachineNames: true } };
    const rename = (address: string) => {
      const isMisnamed = isMisnamedMachine({
        metadata: { name: "one", labels: { "cluster.x-k8s.io/control-plane": "" } },
        spec: { infrastructureRef: { kind: "ProxmoxMachine" } },
        status: { nodeRef: { name: "one" }, addresses: [{ type: "Hostname", address }] },
      });
      const live = { misnamedMachines: async () => known(isMisnamed ? ["one"] : []) } as LiveFacts;
      return checkLiveHazards("x", check({ ...single, downstream }).plan, deployed, false, live).then(obey);
    };
    await assert.rejects(rename("vm"), /remove one from etcd too early/);
    assert.deepEqual(await rename("one"), []);
  });
});

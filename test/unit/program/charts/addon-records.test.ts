import assert from "node:assert/strict";
import { engineObjectsOf } from "../../../../src/addons/delivery/engine-objects.ts";
import { deployedAddon, unprovenSettingWarnings } from "../../../../src/addons/plan/fixed-settings.ts";
import { newestDefaults } from "../../../../src/config/defaults.ts";
import { readStackFiles } from "../../../../src/config/load.ts";
import { repositoryObjects } from "../../../../src/features/downstream/resources/cluster-plan.ts";
import { downstreamToRecord } from "../../../../src/features/downstream/resources/records.ts";
import { harmfulCommitProblems } from "../../../../src/features/gitops/cli/render/harmful-commits.ts";
import { manifestText } from "../../../../src/features/gitops/delivery/manifests.ts";
import { types } from "../../../../src/model/resource-types.ts";
import { chartsToRecord } from "../../../../src/program/charts/addon-records.ts";
import { chartRecords } from "../../../../src/program/charts/changed-releases.ts";
import { checkCluster } from "../../../../src/program/plan/plan.ts";
import { deployedIn } from "../../../../src/program/read/deployed.ts";
import { fleet } from "../../../support/fleet.ts";
import { platformConfig } from "../../../support/platform.ts";
import { testCluster, testShared } from "../../../support/site.ts";
import { stateOf } from "../../../support/stored-state.ts";

type State = Record<string, { type: string; outputs: Record<string, unknown> }>;

// The states of these tests record no defaults, so a deployed cluster would otherwise get older ones than a new cluster.
const releases = Object.entries(readStackFiles(fleet).shared.releases).map(([name, release]) => [
  name,
  { ...release, defaults: newestDefaults },
]);
const shared = { ...testShared(), releases: Object.fromEntries(releases) };
const prefix = "urn:pulumi:sol::orrery::";
const [component, stack] = [`${prefix}${types.platformAddons}::sol`, `${prefix}${types.stack}::orrery-sol`];
const isResource = (urn: string): boolean => urn.includes("$kubernetes:");

function check(settings: object, state: State = {}) {
  const deployed = deployedIn(stateOf(state));
  const { plan, problems } = checkCluster("sol", { shared, clusters: { sol: testCluster(settings) } }, { deployed });
  return { plan, deployed, problems };
}
const refused = (settings: object, state: State): string[] =>
  check(settings, state).problems.map(({ path }) => path.replace("orrery:cluster.", ""));

/** Returns the state after a run that fails as soon as it has registered the outputs of the component. */
function begin(settings: object, state: State = {}): State {
  const { plan, deployed, problems } = check(settings, state);
  assert.deepEqual(problems, []);
  const { addons, values } = chartsToRecord(plan, deployed);
  const outputs = {
    ...chartRecords(plan, deployed),
    addonRecords: addons,
    addonValues: JSON.stringify(values),
    downstreamRecords: downstreamToRecord(plan, deployed),
  };
  return { ...state, [component]: { type: types.platformAddons, outputs } };
}

/** Returns the state after a successful run. */
function up(settings: object, state: State = {}): State {
  const { addons, facts, downstream } = check(settings, state).plan;
  const handed = engineObjectsOf(addons, facts);
  const own = addons.flatMap(({ name, namespace, values, chart, fromGit }): object[] =>
    fromGit || !chart
      ? []
      : (handed.get(name)?.objects ?? [{ name, namespace: namespace.name, values, __inputs: { values } }]),
  );
  const type = "kubernetes:core/v1:Object";
  const entries = (parent: string, objects: object[]) =>
    objects.map((outputs, index) => [`${prefix}${parent}$${type}::${index}`, { type, outputs }]);
  const outputs = {
    nodes: [],
    addons: addons.map(({ name }) => ({ name, version: "1.0.0" })),
    downstream: { clusters: downstream?.clusters.map(({ name }) => name) },
  };
  return {
    [stack]: { type: types.stack, outputs },
    [component]: begin(settings, state)[component],
    ...Object.fromEntries(entries(types.platformAddons, own)),
    ...Object.fromEntries(entries(types.downstreamClusters, downstream ? repositoryObjects(downstream) : [])),
  };
}

function mapped(state: State, change: (outputs: Record<string, unknown>) => object | undefined): State {
  const entries = Object.entries(state).flatMap(([urn, each]) => {
    const outputs = isResource(urn) ? change(each.outputs) : each.outputs;
    return outputs ? [[urn, { ...each, outputs }]] : [];
  });
  return Object.fromEntries(entries);
}

/** Returns the state after a user has replaced a text with `helm` or `kubectl`, and has run a refresh. */
function edited(state: State, from: string, to: string): State {
  return mapped(state, (outputs) => {
    if (!JSON.stringify(outputs).includes(from)) return outputs;
    const found = JSON.parse(JSON.stringify(outputs).replaceAll(from, to));
    if (!found.kind) return { ...found, __inputs: outputs.__inputs };
    const managedFields = [{ manager: "kubectl-edit", fieldsV1: { "f:spec": {}, "f:data": {} } }];
    return { ...found, metadata: { ...found.metadata, managedFields } };
  });
}

/** Returns the state after a refresh that has not found the resources with a text. */
const dropped = (state: State, text: string): State =>
  mapped(state, (outputs) => (JSON.stringify(outputs).includes(text) ? undefined : outputs));

/** Returns the state as version 1.7 has stored it. */
const unrecorded = (state: State): State => ({
  ...state,
  [component]: { type: types.platformAddons, outputs: { gitCharts: state[component].outputs.gitCharts } },
});
const recordOf = (state: State, key: string): unknown => deployedIn(stateOf(state)).records?.().addons[key]?.fixed;

const repository = { url: "https://git.example.net/clusters.git" };
const [oldPath, path] = [{ "localpv.basePath": "/var/old" }, "addons.openebs.settings.path"];

for (const [delivery, takesOver] of [["direct"], ["argocd"], ["flux"], ["sveltos"], ["flux", true]] as const) {
  describe(`a fixed setting with the delivery ${delivery}${takesOver ? ", from Git" : ""}`, () => {
    const engines = {
      argocd: { settings: { repository } },
      flux: { settings: { repository: { ...repository, takesOver } } },
    };
    const others = { ...(takesOver ? { flux: engines.flux } : { argocd: engines.argocd, flux: true }), sveltos: true };
    const at = (folder?: string) => ({
      addons: { ...others, ...(folder && { openebs: { delivery, settings: { path: `/var/${folder}` } } }) },
    });
    let state: State;
    before(() => (state = up(at("old"))));

    it("stays as deployed after a manual edit and a refresh", () => {
      const refreshed = edited(state, "/var/old", "/var/new");
      assert.deepEqual(refused(at("new"), refreshed), [path]);
      assert.deepEqual(recordOf(begin(at("old"), refreshed), "openebs"), oldPath);
    });

    it("stays as deployed after a refresh has dropped the resource, and after a failed run", () => {
      const refreshed = dropped(state, "/var/old");
      assert.deepEqual(refused(at("new"), refreshed), [path]);
      assert.deepEqual(refused(at("new"), begin(at("old"), refreshed)), [path]);
    });

    it("stays after a failed removal, and can change after a successful one", () => {
      assert.deepEqual(refused(at("new"), begin(at(), dropped(state, "/var/old"))), [path]);
      assert.deepEqual(recordOf(up(at("new"), up(at(), state)), "openebs"), { "localpv.basePath": "/var/new" });
    });

    it("can change after a run that has failed before the installation", () => {
      assert.deepEqual(refused(at("new"), begin(at("old"), up(at()))), []);
    });

    it("is recorded for a cluster that has no record yet", () => {
      assert.deepEqual(recordOf(begin(at("old"), unrecorded(state)), "openebs"), oldPath);
    });

    const wrong = () => edited(unrecorded(state), "/var/old", "/var/new");
    if (delivery === "direct") {
      it("comes from the inputs of the release if a refresh has already changed its outputs", () => {
        assert.deepEqual(refused(at("new"), wrong()), [path]);
        assert.deepEqual(recordOf(begin(at("old"), wrong()), "openebs"), oldPath);
      });
    } else if (takesOver) {
      it("is not recorded by the run that changes the values", () => {
        assert.equal(recordOf(begin(at("new"), unrecorded(state)), "openebs"), undefined);
      });
    } else {
      it("is not recorded from an object that another tool has edited", () => {
        assert.equal(recordOf(begin(at("new"), wrong()), "openebs"), undefined);
        const { plan, deployed } = check(at("new"), wrong());
        const openebs = plan.addons.find(({ name }) => name === "openebs");
        const [warning] = unprovenSettingWarnings(openebs, deployedAddon(deployed, "openebs"));
        assert.match(warning, /^addons.openebs.settings.path: another tool has set this value in the \w+ \S+\/openebs/);
        assert.match(check(at("old"), wrong()).problems[0].hint, /^another tool has set the value in the /);
      });
    }

    if (delivery === "direct") return;
    it("cannot change in a commit", () => {
      const { addons, facts } = check(at("old")).plan;
      const planned = addons.map((addon) => ({ ...addon, fromGit: undefined }));
      const files = { "sol/openebs.yaml": manifestText(engineObjectsOf(planned, facts).get("openebs").objects) };
      const problems = (folder: string) => harmfulCommitProblems("sol", check(at(folder)).plan, files, {});
      assert.match(problems("new").map((each) => each.path)[0], /addons\.openebs\.settings\.path$/);
      assert.deepEqual(problems("old"), []);
    });
  });
}

describe("a Helm release that a refresh has dropped", () => {
  const openebs = { settings: { defaultClass: true } };
  const without = (settings: object, name: string): State => dropped(up(settings), `"name":"${name}"`);

  it("keeps its namespace", () => {
    const state = without({ addons: { openebs } }, "openebs");
    assert.deepEqual(refused({ addons: { openebs: { ...openebs, namespace: "disks" } } }, state), [
      "addons.openebs.namespace",
    ]);
    assert.deepEqual(refused({ addons: { openebs } }, state), []);
  });

  it("keeps the datapath mode of Cilium", () => {
    const cilium = { values: { bpf: { datapathMode: "netkit" } } };
    assert.deepEqual(refused({ addons: { cilium } }, without({}, "cilium")), ["addons.cilium.values.bpf.datapathMode"]);
  });

  it("keeps the servers that vote", () => {
    const servers = (replicas: number) => ({
      addons: { openebs, "cert-manager": true, openbao: { settings: { replicas } } },
    });
    const state = without(servers(3), "openbao");
    assert.deepEqual(refused(servers(1), state), ["addons.openbao"]);
    assert.deepEqual(refused(servers(3), state), []);
  });
});

for (const settings of [{}, { platform: "argocd" }, { crossplane: true, writeAs: "tenant-cluster" }]) {
  describe(`records of a downstream cluster, with ${JSON.stringify(settings)}`, () => {
    const at = (folder?: string, id = 1) => {
      const addons = folder ? { openebs: { settings: { path: `/var/${folder}` } } } : {};
      return platformConfig({ ...settings, clusters: { media: { id } }, addons }, { crossplane: true });
    };
    let state: State;
    before(() => (state = up(at("old"))));

    it("keep a fixed setting after a refresh has changed or dropped its object", () => {
      for (const refreshed of [edited(state, "/var/old", "/var/new"), dropped(state, "/var/old")]) {
        assert.deepEqual(refused(at("new"), refreshed), ["downstream.addons.openebs.settings.path"]);
        assert.deepEqual(recordOf(begin(at("old"), refreshed), "media/openebs"), oldPath);
      }
    });

    it("end when the add-on is disabled", () => {
      assert.deepEqual(refused(at("new"), up(at(), state)), []);
    });

    it("are only added with proof", () => {
      assert.deepEqual(recordOf(begin(at("old"), unrecorded(state)), "media/openebs"), oldPath);
      const wrong = edited(unrecorded(state), "/var/old", "/var/new");
      assert.equal(recordOf(begin(at("new"), wrong), "media/openebs"), undefined);
    });

    it("keep its addresses", () => {
      const { pods } = deployedIn(stateOf(state)).downstream.get("media");
      const podsIn = (each: State): unknown => deployedIn(stateOf(each)).records?.().downstream.media?.pods;
      assert.deepEqual(refused(at("old"), edited(state, pods, "10.77.0.0/16")), []);
      assert.notDeepEqual(refused(at("old"), edited(unrecorded(state), pods, "10.77.0.0/16")), []);
      assert.equal(podsIn(begin(at("old"), unrecorded(state))), pods);
      assert.equal(podsIn(begin(at("old"), edited(unrecorded(state), '"media"', '"media"'))), undefined);
    });
  });
}

import assert from "node:assert/strict";
import { mock } from "node:test";
import { setImmediate } from "node:timers/promises";
import { engineReports, expectedAddon } from "../../../../../src/addons/delivery/expected-addons.ts";
import { rawList } from "../../../../../src/lab/tools/kubectl/raw-lists.ts";
import { lastingFailures } from "../../../../../src/operations/addons/changed-addons.ts";
import { WaitCauses } from "../../../../../src/operations/addons/wait-causes.ts";
import { causeLine } from "../../../../../src/operations/observed/platform/causes.ts";
import { foreignText } from "../../../../../src/operations/observed/platform/foreign-text.ts";
import { isCustom } from "../../../../../src/operations/observed/platform/lists.ts";
import { observePlatform } from "../../../../../src/operations/observed/platform/read.ts";
import { withTalosCauses } from "../../../../../src/operations/observed/platform/talos-causes.ts";
import type { Cause, ExpectedAddon } from "../../../../../src/operations/observed/platform/types.ts";
import { pauses } from "../../../../../src/util/clock.ts";

// biome-ignore lint/suspicious/noExplicitAny: Kubernetes objects
type Open = any;

const object = (apiVersion: string, kind: string, name: string, rest: Open = {}): Open => ({
  apiVersion,
  kind,
  ...rest,
  metadata: { name, namespace: "n", ...rest.metadata },
});
const node = (name: string, ...conditions: object[]): Open =>
  object("v1", "Node", name, { metadata: { namespace: undefined }, status: { conditions } });
const workload = (name: string, status: object = {}, kind = "Deployment"): Open =>
  object("apps/v1", kind, name, { spec: { selector: { matchLabels: { app: name } } }, status });
const pod = (app: string, status: object, spec: object = {}): Open =>
  object("v1", "Pod", `${app}-1`, { metadata: { labels: { app } }, spec: { nodeName: "a", ...spec }, status });
const addon = (name: string, rest: Partial<ExpectedAddon> = {}): ExpectedAddon => ({
  ...{ name, delivery: "direct", objects: [], workloads: [workload(name)] },
  ...rest,
});
const waiting = (reason: string, message?: string): object => ({
  containerStatuses: [
    {
      name: "main",
      state: { waiting: { reason, message } },
      lastState: { terminated: { exitCode: 1, reason: "Error" } },
    },
  ],
});
const crashing = waiting("CrashLoopBackOff");
const running = { replicas: 1, readyReplicas: 1, updatedReplicas: 1 };
const silent = { type: "Ready", status: "Unknown", reason: "NodeStatusUnknown" };

async function observe(
  addons: ExpectedAddon[],
  objects: Open[],
  { absentNodes = [], fails = /^$/, ...rest }: Open = {},
) {
  const requests: string[] = [];
  const kubectl = async (...args: string[]): Promise<string> => {
    requests.push(args.join(" "));
    if (fails.test(args.join(" "))) throw new Error("forbidden");
    const itemsOf = (kind: string): string => JSON.stringify({ items: objects.filter((each) => each.kind === kind) });
    if (args[1].startsWith("apiservices")) return itemsOf("APIService");
    if (args.join().includes("status!=deployed")) return itemsOf("Secret");
    if (args.join().includes("status=deployed")) return rest.deployed ?? "";
    if (args[1] === "secrets") return JSON.stringify({ data: { a: btoa("of-the-pod") } });
    if (args[2].includes("/log?")) return "\x1b[31mcannot use of-the-pod or of-the-stack\n";
    const list = (type: string): Open[] => objects.filter(({ kind }) => `${kind.toLowerCase()}s` === type);
    return rawList(args[2], list) ?? JSON.stringify({ items: objects.filter(isCustom) });
  };
  const health = await observePlatform(kubectl, { addons, absentNodes, ...rest }, async () => ["of-the-stack"]);
  return {
    ...health,
    requests,
    lines: health.causes.map(causeLine),
    objects: health.causes.map((each) => each.object),
  };
}

describe("the reader of a platform", () => {
  it("reads no pod of a healthy cluster, and as few for 5,000 broken pods as for 50", async () => {
    const healthy = await observe([addon("a")], [workload("a", running)]);
    assert.deepEqual([healthy.state, healthy.requests.filter((each) => each.includes("pods"))], ["healthy", []]);
    const count = async (pods: number): Promise<number> => {
      const names = Array.from({ length: pods }, (_, index) => `app${index % 400}`);
      const objects = [
        ...[...new Set(names)].map((name) => workload(name)),
        ...names.map((name) => pod(name, crashing)),
      ];
      return (await observe([addon("app0")], objects)).requests.length;
    };
    assert.equal(await count(5000), await count(50));
  });

  it("finds an add-on on a later page", async () => {
    const objects = Array.from({ length: 1001 }, (_, index) => workload(`app${index}`, running));
    assert.equal((await observe([addon("app1000")], objects)).state, "healthy");
  });

  it("takes a failed request for unknown", async () => {
    const { state, addons } = await observe([addon("a")], [], { fails: /deployments/ });
    assert.deepEqual([state, addons[0].state], ["unknown", "unknown"]);
  });

  it("shows a log without secrets, and none if it cannot read the pod's Secrets", async () => {
    const objects = [workload("a"), pod("a", crashing, { containers: [{ envFrom: [{ secretRef: { name: "s" } }] }] })];
    assert.deepEqual((await observe([addon("a")], objects)).causes[0].log, ["cannot use [secret] or [secret]"]);
    const [{ log, state }] = (await observe([addon("a")], objects, { fails: /secrets/ })).causes;
    assert.deepEqual([log, state], [undefined, "failed"]);
  });

  it("only mentions a crashing application, and does not read its log", async () => {
    const { state, applications, requests } = await observe([], [workload("shop"), pod("shop", crashing)]);
    assert.deepEqual([state, applications[0].state, requests.join().includes("/log")], ["healthy", "failed", false]);
  });

  it("does not take an old pod for a finished rollout, and names a pull limit", async () => {
    const objects = [
      workload("a", { ...running, replicas: 2 }),
      pod("a", waiting("ErrImagePull", "429 Too Many Requests")),
    ];
    assert.match((await observe([addon("a")], objects)).causes[0].next, /pull limit/);
  });

  it("reports a chart without workloads and without a record of Helm", async () => {
    const { lines } = await observe([addon("a", { workloads: [], chart: { version: "1.0.0" } })], []);
    assert.deepEqual(lines, ["add-on a: Helm release a: it is not deployed"]);
  });

  it("only counts the last job of a CronJob", async () => {
    const cron = object("batch/v1", "CronJob", "backup");
    const job = (creationTimestamp: string, type: string): Open =>
      object("batch/v1", "Job", type, {
        metadata: { creationTimestamp, ownerReferences: [{ kind: "CronJob", name: "backup" }] },
        status: { conditions: [{ type, status: "True" }] },
      });
    const addons = [addon("a", { workloads: [], objects: [cron] })];
    assert.equal((await observe(addons, [cron, job("1", "Failed"), job("2", "Complete")])).state, "healthy");
    assert.deepEqual((await observe(addons, [cron, job("2", "Failed"), job("1", "Complete")])).objects, [
      "Job n/Failed",
    ]);
  });
});

describe("a platform", () => {
  const failing = (type: string, message = "broken"): Open => ({ conditions: [{ type, status: "False", message }] });

  it("is degraded by a crashing pod of a DaemonSet that no longer counts an offline node", async () => {
    const agent = workload("a", { desiredNumberScheduled: 2, updatedNumberScheduled: 2, numberReady: 1 }, "DaemonSet");
    const objects = [node("a", silent), agent, pod("a", {}), pod("a", crashing, { nodeName: "b" })];
    const { lines } = await observe([addon("a", { workloads: [agent] })], objects, { absentNodes: ["a"] });
    assert.match(lines.join(), /has crashed/);
  });

  it("is degraded by a crashing scheduler, unless its node is offline", async () => {
    const metadata = { name: "scheduler", namespace: "kube-system", labels: { tier: "control-plane" } };
    const objects = [{ ...pod("a", { ...crashing, ...failing("Ready") }), metadata }];
    const { lines, causes } = await observe([], objects, { withControlPlane: true });
    assert.match(`${lines} ${causes[0]?.log}`, /^Pod kube-system.scheduler: .*has crashed.* cannot use/);
    assert.equal((await observe([], objects, { withControlPlane: true, absentNodes: ["a"] })).state, "healthy");
  });

  it("stays degraded by a failed job while the next one runs, but not with a suspended CronJob", async () => {
    const cron = object("batch/v1", "CronJob", "backup");
    const jobs = [[{ type: "Failed", status: "True" }], []].map((conditions, index) =>
      object("batch/v1", "Job", `${index}`, {
        metadata: { creationTimestamp: `${index}`, ownerReferences: [{ kind: "CronJob", name: "backup" }] },
        status: { conditions },
      }),
    );
    const addons = [addon("a", { workloads: [], objects: [cron] })];
    assert.deepEqual((await observe(addons, [cron, ...jobs])).objects, ["Job n/0"]);
    assert.equal((await observe(addons, [{ ...cron, spec: { suspend: true } }, jobs[0]])).state, "healthy");
  });

  it("includes workloads without an owner that have the priority class of an add-on", async () => {
    const stateWith = async (priorityClassName: string): Promise<string> => {
      const spec = { template: { spec: { priorityClassName } } };
      const objects = [workload("a", running), workload("csi")].map((each) => ({ ...each, spec }));
      return (await observe([addon("a")], objects)).state;
    };
    assert.deepEqual([await stateWith("a-critical"), await stateWith("high")], ["degraded", "healthy"]);
  });

  it("is degraded by a deleted main workload that Sveltos does not notice", async () => {
    const addons = [addon("a", { delivery: "sveltos", workloads: [workload("a"), workload("b")] })];
    assert.deepEqual((await observe(addons, [workload("b", running)])).objects, ["Deployment n/a"]);
    assert.equal((await observe(addons, [workload("a", running)])).state, "healthy");
  });

  it("is degraded by an unhealthy package, and by an add-on's objects that Flux cannot apply", async () => {
    for (const each of [
      object("pkg.crossplane.io/v1", "Provider", "helm", { status: failing("Healthy") }),
      object("kustomize.toolkit.fluxcd.io/v1", "Kustomization", "a-objects", { status: failing("Ready") }),
    ]) {
      assert.equal((await observe([addon("a", { workloads: [], optional: [each] })], [each])).state, "degraded");
    }
  });

  it("is healthy if Argo CD cannot build the user's files", async () => {
    const conditions = [{ type: "ComparisonError", message: "desc = `kustomize build apps` failed exit status 1" }];
    const objects = [object("argoproj.io/v1alpha1", "Application", "apps", { status: { conditions } })];
    assert.equal((await observe([addon("argocd", { workloads: [], objects })], objects)).state, "healthy");
  });

  it("is healthy if Git delivers the version of the stack file before the next up", async () => {
    const objects = [workload("a", running)];
    objects[0].metadata.labels = { "helm.sh/chart": "a-2.0.0" };
    const stored = addon("a", { fromGit: true, delivery: "flux", chart: { version: "1.0.0" } });
    assert.equal((await observe([stored], objects)).state, "degraded");
    assert.equal((await observe([{ ...stored, plannedVersion: "2.0.0" }], objects)).state, "healthy");
  });

  it("does not need the default workload of a site's add-on", () => {
    const plan: Open = { chart: {}, namespace: {}, provides: [], objects: [], objectsBefore: [] };
    const count = (name: string) =>
      expectedAddon({ ...plan, name, workloads: [{ kind: "Deployment", name }] }).workloads?.length;
    assert.deepEqual(["my-definitions", "coredns"].map(count), [0, 1]);
  });

  it("is degraded by the last revision of a Helm release, but not by an earlier one", async () => {
    const record = object("v1", "Secret", "a", { metadata: { labels: { name: "a", status: "failed", version: "9" } } });
    const addons = [addon("a", { namespace: "n", chart: { version: "1.0.0" } })];
    const linesWith = async (namespace: string, revision: number): Promise<string[]> => {
      const deployed = `${namespace}   sh.helm.release.v1.a.v${revision}   1d`;
      return (await observe(addons, [workload("a", running), record], { withCharts: true, deployed })).lines;
    };
    const failed = ["add-on a: Helm release a: its last revision has the status failed"];
    assert.deepEqual(
      [await linesWith("n", 8), await linesWith("other", 10), await linesWith("n", 10)],
      [failed, failed, []],
    );
  });

  it("is degraded by the APIService and the storage of a chart", async () => {
    const metadata = {
      annotations: { "meta.helm.sh/release-name": "longhorn", "meta.helm.sh/release-namespace": "n" },
    };
    const objects = [
      workload("longhorn", running),
      object("apiregistration.k8s.io/v1", "APIService", "own", { metadata, status: failing("Available") }),
      object("apiregistration.k8s.io/v1", "APIService", "foreign", { status: failing("Available") }),
      ...["faulted", "degraded"].map((robustness) =>
        object("longhorn.io/v1beta2", "Volume", robustness, { status: { robustness } }),
      ),
    ];
    const addons = [addon("longhorn", { namespace: "n", chart: { version: "1.0.0" } })];
    assert.deepEqual((await observe(addons, objects, { withCharts: true })).objects, [
      "APIService n/own",
      "Volume n/faulted",
    ]);
    assert.equal(
      (await observe(addons, [objects[0]], { withCharts: true, fails: /volume.longhorn/ })).state,
      "unknown",
    );
  });

  it("is degraded by one of Orrery's own Deployments without a pod, but not by the user's", async () => {
    const objects = [{ ...workload("a"), spec: { replicas: 0 } }];
    const linesOf = async (isBuiltIn: boolean) =>
      (await observe([addon("a", { workloads: [], objects, isBuiltIn })], objects)).lines;
    assert.deepEqual(
      [await linesOf(true), await linesOf(false)],
      [["add-on a: Deployment n/a: it is scaled to 0 pods"], []],
    );
  });

  it("is delivered although its Gateway does not work", async () => {
    const objects = [object("gateway.networking.k8s.io/v1", "Gateway", "a", { status: failing("Programmed") })];
    const stateOf = async (isDelivery: boolean) =>
      (await observe([addon("a", { workloads: [], objects })], objects, { isDelivery })).state;
    assert.deepEqual([await stateOf(false), await stateOf(true)], ["degraded", "healthy"]);
  });

  it("needs a refresh for an uninstalled release", async () => {
    assert.match((await observe([addon("a", { chart: { version: "1.0.0" } })], [])).causes[0].next, /--refresh/);
  });

  it("names a crash although custom resources cannot be listed, and is otherwise unknown", async () => {
    const [addons, fails] = [[addon("a", { objects: [object("example.net/v1", "Tenant", "t")] })], /tenant/];
    const { objects } = await observe(addons, [workload("a"), pod("a", crashing)], { fails });
    assert.deepEqual(objects, ["Deployment n/a"]);
    assert.equal((await observe(addons, [workload("a", running)], { fails })).state, "unknown");
  });

  it("shows the output of a probe without the pod's secrets, and none of an application", async () => {
    const containers = [{ envFrom: [{ secretRef: { name: "s" } }], env: [{ name: "DB_PASS", value: "in-the-spec" }] }];
    const message = "Readiness probe failed: of-the-pod in-the-spec";
    const event = { type: "Warning", reason: "Unhealthy", message, involvedObject: { name: "a-1" } };
    const objects = [workload("a"), pod("a", {}, { containers }), object("v1", "Event", "e", event)];
    assert.match((await observe([addon("a")], objects)).lines.join(), /failed: \[secret] \[secret]$/);
    assert.equal((await observe([], objects)).applications[0].reason, "Unhealthy: Readiness probe failed");
  });
});

describe("the first cause", () => {
  it("is a node that is down, and none if the node is offline", async () => {
    const agent = workload("a", { desiredNumberScheduled: 2, updatedNumberScheduled: 2, numberReady: 1 }, "DaemonSet");
    const [addons, objects] = [[addon("a", { workloads: [agent] })], [node("a", silent), agent, pod("a", {})]];
    const down = await observe(addons, objects);
    assert.deepEqual(down.objects, ["Node a"]);
    assert.equal((await observe(addons, objects, { absentNodes: ["a"] })).state, "healthy");
    const time: Cause = { object: "Node a", reason: "it has no time", next: "", state: "failed", addons: [] };
    assert.deepEqual(withTalosCauses(down, [time]).causes, [time]);
  });

  it("is the pressure of all nodes, once", async () => {
    const conditions = ["Ready", "DiskPressure"].map((type) => ({ type, status: "True" }));
    const nodes = ["a", "b", "c"].map((name) => node(name, ...conditions));
    const { lines } = await observe([addon("a")], [...nodes, workload("a"), pod("a", { reason: "Evicted" })]);
    assert.deepEqual(lines, ["Node a and 2 more: DiskPressure"]);
  });

  it("is the network plugin, which hides no independent fault", async () => {
    const names = ["cni", "a", "b"];
    const { objects, addons } = await observe(
      names.map((name) => addon(name, { isBase: name === "cni" })),
      [
        node("a", { type: "Ready", status: "False", message: "NetworkPluginNotReady" }),
        ...names.flatMap((name) => [workload(name), pod(name, name === "b" ? waiting("InvalidImageName") : crashing)]),
      ],
    );
    assert.deepEqual([objects, addons[1].state], [["Deployment n/cni", "Deployment n/b"], "failed"]);
  });

  const failures = {
    argocd: { sync: { status: "Unknown" }, conditions: [{ type: "ComparisonError", message: "no chart" }] },
    flux: { conditions: [{ type: "Ready", status: "False", message: "no chart" }] },
    sveltos: { featureSummaries: [{ status: "Failed", failureMessage: "no chart" }] },
  };
  for (const [delivery, status] of Object.entries(failures)) {
    it(`is the error of ${delivery}, unless a pod has one`, async () => {
      const objects = engineReports("a", delivery);
      const report = { ...objects[0], spec: { source: { chart: "a" } }, status };
      const addons = [addon("a", { delivery, objects })];
      assert.match((await observe(addons, [report])).lines.join("\n"), /^add-on a: .*no chart$/);
      assert.deepEqual((await observe(addons, [report, workload("a"), pod("a", crashing)])).objects, [
        "Deployment n/a",
      ]);
    });
  }

  it("is one Application if both cannot reach their repository", async () => {
    const status = { conditions: [{ type: "ComparisonError", message: "unexpected status 502" }] };
    const objects = Object.entries({ apps: "exclude", "orrery-platform": "include" }).map(([name, key]) =>
      object("argoproj.io/v1alpha1", "Application", name, { spec: { source: { directory: { [key]: "a" } } }, status }),
    );
    const found = await observe([addon("argocd", { workloads: [], objects })], objects);
    assert.deepEqual([found.state, found.objects], ["degraded", ["Application n/apps"]]);
  });

  it("is an error in the user's files only if add-ons wait for them", async () => {
    const root = (message: string): Open =>
      object("argoproj.io/v1alpha1", "Application", "apps", {
        status: { conditions: [{ type: "SyncError", message }] },
      });
    const engine = addon("argocd", { workloads: [], objects: [root("")] });
    const all = [
      engine,
      ...["a", "b"].map((name) => addon(name, { fromGit: true, objects: engineReports(name, "argocd") })),
    ];
    assert.equal((await observe([engine], [root("no such kind")])).state, "healthy");
    assert.deepEqual((await observe(all, [root("no such kind")])).objects, ["Application n/apps"]);
    const withoutPlatform = { ...root("no such kind"), spec: { source: { directory: { exclude: "platform/*" } } } };
    assert.match(
      (await observe(all, [withoutPlatform])).lines.join(),
      /^Application argocd\/a .* not arrived from Git$/,
    );
    assert.deepEqual((await observe(all, [root("app path does not exist")])).lines, [
      "Application argocd/a and Application argocd/b: it has not arrived from Git",
    ]);
    const engineState = async (message: string) => (await observe(all, [root(message)])).addons[0]?.state;
    assert.equal(await engineState("app path does not exist"), "pending");
    assert.equal(await engineState("no such kind"), "failed");
  });
});

describe("foreign text", () => {
  it("has no commands for terminals, no secrets, and a limited length", () => {
    const { line, log } = foreignText(["hunter2hunter2"]);
    assert.equal(line("a\x1b[2J\r\u202e\nb hunter2\x00hunter2 <{%fg 1%}>"), "a b [secret] <{ %fg 1%}>");
    assert.doesNotMatch(line(`${"a ".repeat(170)}hunter2hunter2${" b".repeat(900)}`), /hunter|.{710}/);
    assert.deepEqual(log(["password: abc", "postgres://u:abc@db"]), ["password: [secret]", "postgres://u:[secret]@db"]);
  });
});

describe("an add-on that a run has changed", () => {
  beforeEach(() => {
    mock.timers.enable({ apis: ["Date"] });
    mock.method(pauses, "sleep", async () => mock.timers.tick(5000));
  });
  afterEach(() => mock.reset());

  const broken = [workload("a"), pod("a", crashing)];
  const failures = async (at: (seconds: number) => Open[], rest: Open = {}): Promise<string[]> => {
    const changed = { name: "a", isNew: false, timeoutSeconds: 600, unawaited: [], applied: [], ...rest };
    const startMs = Date.now();
    const read = () => {
      const objects = at((Date.now() - startMs) / 1000);
      return observe([addon("a", { optional: objects }), addon("b")], objects, { isInstalling: true, ...rest });
    };
    return (await lastingFailures([changed], read, () => {}, "absentNodes" in rest)).map((each) => each.object);
  };

  it("fails if its fault only shows after Helm has finished", async () => {
    assert.deepEqual(await failures((seconds) => (seconds < 30 ? [workload("a")] : broken)), ["Deployment n/a"]);
  });

  it("is awaited if it is the CNI, although its node is not ready without it", async () => {
    const withoutCni = { type: "Ready", status: "False", message: "NetworkPluginNotReady" };
    const crashesLater = (condition: object, spec: object) =>
      failures((seconds) => [
        ...[node("a", condition), workload("a")],
        pod("a", seconds < 30 ? waiting("PodInitializing") : crashing, spec),
      ]);
    assert.deepEqual(await crashesLater(withoutCni, { hostNetwork: true }), ["Deployment n/a"]);
    assert.deepEqual(await crashesLater(withoutCni, {}), []);
    assert.deepEqual(await crashesLater(silent, { hostNetwork: true }), []);

    const onDeadNode = pod("a", {}, { hostNetwork: true, nodeName: "dead" });
    const besideDeadNode = (seconds: number): Open[] => [
      ...[node("dead", silent), node("a", withoutCni), workload("a"), onDeadNode],
      pod("a", seconds < 30 ? waiting("PodInitializing") : crashing, { hostNetwork: true }),
    ];
    assert.deepEqual(await failures(besideDeadNode), ["Deployment n/a"]);
  });

  it("has its whole timeout to pull the image of a new DaemonSet, whose crash then fails it", async () => {
    const agents = workload("a", { desiredNumberScheduled: 1 }, "DaemonSet");
    const at = (seconds: number): Open[] => [agents, pod("a", seconds < 300 ? waiting("PodInitializing") : crashing)];
    assert.deepEqual([await failures(at), await failures(at, { isNew: true })], [[], ["DaemonSet n/a"]]);
  });

  it("has its whole timeout to recover if it is new", async () => {
    const at = (seconds: number): Open[] => (seconds < 300 ? broken : [workload("a", running)]);
    assert.deepEqual([await failures(at), await failures(at, { isNew: true })], [["Deployment n/a"], []]);
  });

  it("does not fail for another add-on, a slow start, a failed request, `skipAwait` or an old Job", async () => {
    const job = object("batch/v1", "Job", "backup", { status: { conditions: [{ type: "Failed", status: "True" }] } });
    for (const objects of [[workload("a")], [job]]) assert.deepEqual(await failures(() => objects), []);
    for (const rest of [{ name: "b" }, { fails: /deployments/ }, { unawaited: ["Deployment n/a"] }]) {
      assert.deepEqual(await failures(() => broken, rest), []);
    }
  });

  it("fails for a custom resource, unless that can still wait for the user", async () => {
    const status = { conditions: [{ type: "Ready", status: "False" }] };
    const at = (): Open[] => [object("external-secrets.io/v1", "SecretStore", "s", { status })];
    const applied = ["SecretStore n/s"];
    assert.deepEqual([await failures(at, { applied }), await failures(at, { applied, isNew: true })], [applied, []]);
  });

  it("does not fail for an unchanged store or certificate, whose controller retries much later", async () => {
    const status = { conditions: [{ type: "Ready", status: "False" }] };
    const objects = [
      object("external-secrets.io/v1", "ClusterSecretStore", "s", { status }),
      object("cert-manager.io/v1", "Certificate", "c", { status }),
    ];
    assert.deepEqual(await failures(() => objects), []);
  });

  it("does not fail for an object whose pods are still starting", async () => {
    const status = { conditions: [{ type: "Healthy", status: "False", reason: "UnhealthyPackageRevision" }] };
    const provider = object("pkg.crossplane.io/v1", "Provider", "p", { status });
    assert.deepEqual(await failures(() => [provider, workload("a")]), []);
    assert.deepEqual(await failures(() => [provider, workload("a", running)]), ["Provider n/p"]);
  });

  it("does not fail for a pod that waits for a node that is offline, down or cordoned", async () => {
    const unplaced = (why: string): Open[] => {
      const message = `0/3 nodes are available: 1 node(s) ${why}, 2 node(s) didn't match pod anti-affinity rules.`;
      const conditions = [{ type: "PodScheduled", status: "False", reason: "Unschedulable", message }];
      return [workload("a"), pod("a", { conditions }, { nodeName: undefined })];
    };
    const tainted = unplaced("had untolerated taint(s)");
    const withNode = (): Open[] => [...tainted, node("c", silent)];
    assert.deepEqual(await failures(withNode, { absentNodes: ["c"] }), []);
    assert.deepEqual(await failures(withNode), []);
    assert.deepEqual(await failures(() => unplaced("were unschedulable")), []);
    assert.deepEqual(await failures(() => tainted), ["Deployment n/a"]);
    assert.deepEqual(await failures(() => broken, { absentNodes: ["c"] }), ["Deployment n/a"]);
  });
});

describe("waits for add-ons", () => {
  afterEach(() => mock.timers.reset());

  it("keep the log of a hook whose Job or pod is gone, unless the hook has succeeded", async () => {
    const job = { ...workload("hook"), apiVersion: "batch/v1", kind: "Job" };
    const ended = {
      ...job,
      status: { conditions: [{ type: "Failed", status: "True", reason: "BackoffLimitExceeded" }] },
    };
    mock.timers.enable({ apis: ["setTimeout"] });
    const causesAfter = async (left: Open[], error: string): Promise<string> => {
      let objects = [job, pod("hook", crashing)];
      const waits = new WaitCauses(
        () => observe([addon("a", { optional: [job] })], objects, { isInstalling: true }),
        () => {},
      );
      waits.begin("urn", ["a"]);
      await setImmediate(mock.timers.tick(20_000));
      objects = left;
      await setImmediate(mock.timers.tick(20_000));
      return (await waits.fail("urn", error)).join();
    };
    for (const left of [[], [ended]]) {
      assert.match(
        await causesAfter(left, "post-upgrade hooks failed"),
        /^add-on a: Job n.hook: .*\n\| cannot use .*\nnext: .*$/,
      );
    }
    assert.equal(await causesAfter([], "context deadline exceeded"), "");
  });

  it("share one reading, show each cause once, and read nothing after their end", async () => {
    const health = await observe([addon("a"), addon("b")], [workload("a"), pod("a", crashing), workload("b", running)]);
    const read = mock.fn(async () => health);
    const shown: string[] = [];
    const waits = new WaitCauses(read, (text, urn) => shown.push(`${urn}: ${text}`));
    mock.timers.enable({ apis: ["setTimeout"] });
    const pass = (): Promise<void> => setImmediate(mock.timers.tick(20_000));
    waits.begin("urn-a", ["a"]);
    waits.begin("urn-b", ["b"]);
    await pass();
    await pass();
    assert.match(shown.join("\n"), /^urn-a: add-on a: .*exit code 1 \(Error\); last line: cannot use .*$/);
    const [ofA, ofB] = await Promise.all([waits.fail("urn-a"), waits.fail("urn-b")]);
    assert.deepEqual(ofB, []);
    assert.match(ofA.join(), /\n\| cannot use .*\nnext: /);
    await pass();
    assert.equal(read.mock.callCount(), 3);
  });
});

import assert from "node:assert/strict";
import { rawList } from "../../../../../src/lab/tools/kubectl/raw-lists.ts";
import { causeLine } from "../../../../../src/operations/observed/platform/causes.ts";
import { typeOf } from "../../../../../src/operations/observed/platform/lists.ts";
import { observePlatform } from "../../../../../src/operations/observed/platform/read.ts";
import type { ExpectedAddon } from "../../../../../src/operations/observed/platform/types.ts";

// biome-ignore lint/suspicious/noExplicitAny: Kubernetes objects
type Open = any;

let startMs = Date.now();
const ago = (hours: number): string => `${new Date(startMs - hours * 3_600_000).toISOString().slice(0, 19)}Z`;
const object = (apiVersion: string, kind: string, name: string, rest: Open = {}): Open => ({
  ...{ apiVersion, kind, ...rest },
  metadata: { name, namespace: "n", ...rest.metadata },
});
const ownedBy = ({ kind, metadata: { name } }: Open) => ({ ownerReferences: [{ kind, name }] });
const has = (type: string, status: string, reason?: string, message?: string, hours = 0) => ({
  ...{ type, status, reason, message },
  lastTransitionTime: ago(hours),
});
const running = { replicas: 1, readyReplicas: 1, updatedReplicas: 1 };
const deployment = (name: string, rest: Open = {}): Open =>
  object("apps/v1", "Deployment", name, { status: running, ...rest });
const addon = (name: string, ...objects: Open[]): ExpectedAddon => ({
  ...{ name, delivery: "direct", objects, isBuiltIn: true },
  workloads: [deployment(name)],
});

/** Each add-on has a running Deployment, unless the objects have another one with its name. */
async function observe(addons: ExpectedAddon[], given: Open[], { fails, error, log = "", ...rest }: Open = {}) {
  const isGiven = (name: string) => given.some((each) => each.kind === "Deployment" && each.metadata.name === name);
  const objects = [...addons.flatMap(({ name }) => (isGiven(name) ? [] : deployment(name))), ...given];
  const requests: string[] = [];
  const kubectl = async (...args: string[]): Promise<string> => {
    const [verb, types = "", path = ""] = args;
    requests.push(args.join(" "));
    if (fails?.test(args.join(" "))) throw new Error(error ?? "forbidden");
    if (verb === "logs") return log;
    if (types.startsWith("deployment/"))
      return JSON.stringify({
        spec: { template: { spec: { containers: [{ envFrom: [{ secretRef: { name: "s" } }] }] } } },
      });
    if (types === "secrets" && path === "s") return JSON.stringify({ data: { token: btoa("of-the-pod") } });
    const list = (type: string): Open[] => objects.filter(({ kind }) => `${kind.toLowerCase()}s` === type);
    const wanted = types.replace(".certificates.k8s.io", "").split(",");
    const items = objects.filter((each) => wanted.includes(typeOf(each)));
    return rawList(path, list) ?? JSON.stringify({ items });
  };
  const health = await observePlatform(kubectl, { addons, withCharts: true, ...rest });
  const lines = health.causes.map((cause) => `${cause.state} ${causeLine(cause)}`);
  return { ...health, requests, lines, notes: health.applications.map(causeLine), next: health.causes[0]?.next ?? "" };
}

describe("a certificate that cert-manager derives from a Gateway", () => {
  const gateway = (...conditions: object[]): Open =>
    object("gateway.networking.k8s.io/v1", "Gateway", "public", {
      status: { conditions: [has("Programmed", "True")], listeners: [{ name: "https", conditions }] },
    });
  const waiting = (hours: number): Open =>
    gateway(has("ResolvedRefs", "False", "InvalidCertificateRef", "Secret n/tls does not exist.", hours));
  const addons = [addon("cert-manager"), addon("envoy-gateway", gateway())];
  const certificate = (status: object): Open =>
    object("cert-manager.io/v1", "Certificate", "tls", {
      ...{ metadata: ownedBy(gateway()), spec: { secretName: "tls" }, status },
    });
  const first = (hours: number): Open =>
    certificate({ conditions: [has("Ready", "False", "DoesNotExist"), has("Issuing", "True", "", "", hours)] });
  const valid = (dueHours: number, rest: object = {}): Open =>
    certificate({
      conditions: [has("Ready", "True")],
      revision: 1,
      renewalTime: ago(dueHours),
      notAfter: ago(-240),
      ...rest,
    });
  const timeout = "Waiting for DNS-01 challenge propagation: i/o timeout";

  function attempt(revision: number, ...statuses: [object?, object?]): Open[] {
    const request = object("cert-manager.io/v1", "CertificateRequest", `tls-${revision}`, {
      metadata: { ...ownedBy(first(0)), annotations: { "cert-manager.io/certificate-revision": `${revision}` } },
      status: { conditions: [has("Approved", "True"), has("Ready", "False", "Pending", "waits for the order")] },
    });
    const child = (owner: Open, kind: string, status?: object): Open =>
      object("acme.cert-manager.io/v1", kind, `${owner.metadata.name}-1`, { metadata: ownedBy(owner), status });
    const order = child(request, "Order", statuses[0]);
    return [request, order, child(order, "Challenge", statuses[1])];
  }
  const blocked = (revision: number): Open[] => attempt(revision, {}, { state: "pending", reason: timeout });
  const ofChallenge = `add-on envoy-gateway: Certificate n/tls: DoesNotExist; Challenge n/tls-1-1-1: ${timeout}`;

  it("is the only cause, with the reason of its Challenge and the setting for DNS servers", async () => {
    const { lines, next } = await observe(addons, [waiting(0), first(0), ...blocked(1)]);
    assert.deepEqual(lines, [`pending ${ofChallenge}`]);
    assert.match(next, /set `addons.cert-manager.settings.dnsServers`$/);
  });

  it("has failed after an hour", async () => {
    const { lines, addons: states } = await observe(addons, [waiting(24), first(24), ...blocked(1)]);
    assert.deepEqual([lines, states[1]?.state], [[`failed ${ofChallenge} (waiting since ${ago(24)})`], "failed"]);
  });

  it("has the reason of its Order or request if no Challenge has one, and none of an earlier revision", async () => {
    const reasonOf = async (...objects: Open[]) =>
      (await observe(addons, [waiting(0), first(0), ...objects])).causes[0];
    const limited = await reasonOf(
      ...attempt(1, { state: "errored", reason: "429" }, { state: "valid", reason: "ok" }),
    );
    assert.equal(limited?.reason, "DoesNotExist; Order n/tls-1-1: 429");
    assert.match(`${limited?.next}`, /describe order.acme.cert-manager.io tls-1-1 --namespace n/);
    assert.equal(
      (await reasonOf(...attempt(1)))?.reason,
      "DoesNotExist; CertificateRequest n/tls-1: Pending: waits for the order",
    );
    assert.equal((await reasonOf(...blocked(0)))?.reason, "DoesNotExist");
  });

  it("is reported while it is still valid if its renewal is overdue", async () => {
    const overdue = `failed add-on envoy-gateway: Certificate n/tls: its renewal has been due since ${ago(48)}, and it expires at ${ago(-240)}`;
    const { lines } = await observe(addons, [gateway(), valid(48), ...blocked(2)]);
    assert.deepEqual(lines, [`${overdue}; Challenge n/tls-2-1-1: ${timeout}`]);
    const conditions = [has("Ready", "True"), has("Issuing", "False", "Failed", "sealed")];
    const between = await observe(addons, [gateway(), valid(48, { conditions, lastFailureTime: ago(1) })]);
    assert.deepEqual(between.lines, [`${overdue}; Failed: sealed`]);
  });

  it("costs no request while it is healthy or being renewed", async () => {
    const without = await observe([addon("envoy-gateway", gateway())], [gateway()]);
    for (const dueHours of [-100, 0.5]) {
      const { state, requests } = await observe(addons, [gateway(), valid(dueHours)]);
      assert.deepEqual([state, requests.length], ["healthy", without.requests.length]);
    }
  });

  it("does not count during an installation", async () => {
    const own = [addon("cert-manager", valid(48))];
    assert.equal((await observe(own, [valid(48)], { isInstalling: true })).state, "healthy");
    assert.equal((await observe(own, [valid(48)])).state, "degraded");
  });

  it("keeps the other reasons if Challenges cannot be listed", async () => {
    const { causes } = await observe(addons, [waiting(0), first(0), ...blocked(1)], { fails: /challenge/ });
    assert.match(`${causes[0]?.reason}`, /CertificateRequest n.tls-1: .*; further details cannot be read: forbidden$/);
  });

  it("leaves the listener as the cause if it does not exist", async () => {
    assert.deepEqual((await observe(addons, [waiting(24)])).lines, [
      `failed add-on envoy-gateway: Gateway n/public: listener https: InvalidCertificateRef: Secret n/tls does not exist. (waiting since ${ago(24)})`,
    ]);
  });
});

describe("what has stopped syncing", () => {
  const failing = (apiVersion: string, kind: string, type = "Ready", name = "own"): Open =>
    object(apiVersion, kind, name, { status: { conditions: [has(type, "False", "Denied")] } });
  const secret = failing("external-secrets.io/v1", "ExternalSecret");
  const kinds: [string, Open][] = [
    ["cert-manager", failing("cert-manager.io/v1", "Issuer")],
    ["trust-manager", failing("trust.cert-manager.io/v1alpha1", "Bundle", "Synced")],
    ["external-secrets", secret],
    ["external-secrets", failing("external-secrets.io/v1alpha1", "PushSecret")],
    ["flux", failing("source.toolkit.fluxcd.io/v1", "OCIRepository")],
    ["argocd", failing("argoproj.io/v1alpha1", "ApplicationSet", "ResourcesUpToDate")],
  ];
  for (const [name, broken] of kinds) {
    it(`is mentioned for the user's ${broken.kind}, without affecting the health`, async () => {
      const { state, notes } = await observe([addon(name)], [broken]);
      assert.deepEqual([state, notes], ["healthy", [`${broken.kind} n/own: Denied`]]);
    });
  }

  const release = object("helm.toolkit.fluxcd.io/v2", "HelmRelease", "a");

  it("degrades an add-on if it is the source of its chart", async () => {
    const source = failing("source.toolkit.fluxcd.io/v1", "HelmRepository", "Ready", "a");
    const { lines } = await observe([addon("flux"), addon("a", release)], [release, source]);
    assert.deepEqual(lines, ["failed add-on a: HelmRepository n/a: Denied"]);
  });

  it("is mentioned if Flux is suspended for an add-on", async () => {
    const { state, notes } = await observe([addon("a", release)], [{ ...release, spec: { suspend: true } }]);
    assert.deepEqual([state, notes], ["healthy", ["HelmRelease n/a: it is suspended, so Flux applies no changes"]]);
  });

  it("is the cause of a pod that lacks its Secret", async () => {
    const waiting = { reason: "CreateContainerConfigError", message: 'secret "own" not found' };
    const pod = object("v1", "Pod", "a-1", {
      ...{ metadata: { labels: { app: "a" } }, spec: {} },
      status: { containerStatuses: [{ name: "main", state: { waiting } }] },
    });
    const stopped = deployment("a", { spec: { selector: { matchLabels: { app: "a" } } }, status: {} });
    const { lines } = await observe([addon("a", secret)], [stopped, pod, secret]);
    assert.deepEqual(lines, ["failed add-on a: ExternalSecret n/own: Denied"]);
  });

  it("is found although another type is missing or cannot be listed", async () => {
    const addons = [addon("cert-manager"), addon("external-secrets", secret)];
    const error = `the server doesn't have a resource type "pushsecret"`;
    const found = "failed add-on external-secrets: ExternalSecret n/own: Denied";
    assert.deepEqual((await observe(addons, [secret], { fails: /pushsecret/, error })).lines, [found]);
    assert.deepEqual((await observe(addons, [secret], { fails: /clusterissuer/ })).lines, [
      found,
      "unknown add-on cert-manager: cannot read the custom resources: forbidden",
    ]);
  });

  it("is not listed type by type if the cluster does not answer", async () => {
    const { state, requests } = await observe([addon("flux")], [], { fails: /./ });
    await new Promise(setImmediate);
    assert.deepEqual([state, requests.filter((each) => each.includes("fluxcd")).length], ["unknown", 1]);
  });
});

describe("a wait", () => {
  const store = (rest: Open): Open => object("external-secrets.io/v1", "SecretStore", "s", rest);
  const linesOf = async (each: Open): Promise<string[]> => (await observe([addon("a", each)], [each])).lines;
  const unread = "add-on a: SecretStore n/s: its controller has not read the last change";

  it("fails if no controller has read an object for an hour, but not for a new change of an old one", async () => {
    const metadata = { creationTimestamp: ago(2), generation: 2 };
    assert.deepEqual(await linesOf(store({ metadata })), [`failed ${unread} (waiting since ${ago(2)})`]);
    const status = { observedGeneration: 1, conditions: [has("Ready", "True", "", "", 2)] };
    assert.deepEqual(await linesOf(store({ metadata, status })), [`pending ${unread}`]);
  });

  it("names the finalizer that blocks a deletion", async () => {
    const metadata = { deletionTimestamp: ago(2), finalizers: ["example.net/keep"] };
    assert.deepEqual(await linesOf(store({ metadata, status: { conditions: [has("Ready", "True")] } })), [
      `failed add-on a: SecretStore n/s: it is being deleted, and waits for the finalizer example.net/keep (waiting since ${ago(2)})`,
    ]);
  });
});

describe("a running external-dns", () => {
  const addons = [addon("external-dns-powerdns")];
  const failure = (count: number): string =>
    `level=error msg="Failed to do run once: soft error\\nunable to list zones: \\"of-the-pod\\" is invalid (consecutive soft errors: ${count})"\n`;

  it("has failed if its updates keep failing, and its error has no secret", async () => {
    assert.deepEqual((await observe(addons, [], { log: failure(1) + failure(2) })).lines, [
      'failed add-on external-dns-powerdns: Deployment n/external-dns-powerdns: it cannot update its DNS records: unable to list zones: "[secret]" is invalid',
    ]);
  });

  it("is healthy after a single failure or a recovery, with one more request", async () => {
    const recovered = `${failure(9)}level=info msg="Reconciliation succeeded after 9 consecutive soft errors"\n`;
    const others = (await observe([addon("a")], [])).requests.length;
    for (const log of ["", failure(1), recovered]) {
      const { state, requests } = await observe(addons, [], { log });
      assert.deepEqual([state, requests.length], ["healthy", others + 1]);
    }
  });

  it("is also checked if the management cluster runs it for a downstream cluster", async () => {
    const objects = [deployment("media-dns"), deployment("media-machines")];
    const services = { name: "downstream-services", delivery: "direct", objects, isBuiltIn: true };
    const { lines } = await observe([services], objects, { log: failure(2) });
    assert.match(
      lines.join("\n"),
      /^failed add-on downstream-services: Deployment n\/media-dns: it cannot update[^\n]*$/,
    );
  });

  it("is unknown if its log or its Secrets cannot be read", async () => {
    for (const fails of [/^logs/, /^get secrets s /]) {
      const { state, lines } = await observe(addons, [], { log: failure(2), fails });
      assert.deepEqual([state, lines.join().includes("of-the-pod")], ["unknown", false]);
    }
  });
});

describe("a kubelet's requests for a serving certificate", () => {
  // A request only counts as new for minutes, and Mocha can load this file long before it runs it.
  before(() => {
    startMs = Date.now();
  });
  const addons = [addon("kubelet-csr-approver")];
  const node = {
    apiVersion: "v1",
    kind: "Node",
    metadata: { name: "a" },
    status: { conditions: [has("Ready", "True")] },
  };
  const request = (hours: number, decision?: string, spec = {}): Open =>
    object("certificates.k8s.io/v1", "CertificateSigningRequest", "csr", {
      metadata: { namespace: undefined, creationTimestamp: ago(hours) },
      spec: { signerName: "kubernetes.io/kubelet-serving", username: "system:node:a", ...spec },
      status: decision ? { conditions: [has(decision, "True", "", "wrong address")] } : {},
    });
  const start =
    "failed add-on kubelet-csr-approver: CertificateSigningRequest csr: the kubelet of a gets no serving certificate";

  it("are reported if they are denied, or stay pending", async () => {
    const denied = await observe(addons, [node, request(0.5, "Approved"), request(0.1, "Denied"), request(0)]);
    assert.deepEqual(denied.lines, [`${start}: wrong address`]);
    assert.match(denied.next, /providerIpPrefixes/);
    const { lines, next } = await observe(addons, [node, request(0.25), request(0)]);
    assert.deepEqual(lines, [`${start}: it has not been approved`]);
    assert.match(next, /describe certificatesigningrequest\S* csr`/);
  });

  it("don't count if they are new, abandoned, followed by an approved one, or not those of a node", async () => {
    for (const requests of [
      [request(0.01)],
      [request(5)],
      [request(0.5), request(0.4, "Denied"), request(0.3, "Approved")],
      [request(0.5, "Denied", { username: "system:node:removed" }), request(0.5, "Denied", { signerName: "other" })],
    ])
      assert.deepEqual((await observe(addons, [node, ...requests])).lines, []);
  });

  it("don't count during an installation, or for a node that is off on purpose", async () => {
    for (const expected of [{ isInstalling: true }, { absentNodes: ["a"] }])
      assert.deepEqual((await observe(addons, [node, request(0.5, "Denied")], expected)).lines, []);
  });
});

describe("a backup target of Longhorn", () => {
  const addons = [{ ...addon("longhorn", deployment("longhorn")), namespace: "n", chart: { version: "1.13.1" } }];
  const linesOf = async (backupTargetURL: string, unavailable: string): Promise<string[]> => {
    const status = { conditions: [has("Unavailable", unavailable, "Unavailable", "AccessDenied")] };
    const target = object("longhorn.io/v1beta2", "BackupTarget", "default", { spec: { backupTargetURL }, status });
    return (await observe(addons, [target])).lines;
  };

  it("is reported if it is unavailable, unless it has no URL", async () => {
    assert.deepEqual(await linesOf("s3://backups@eu/", "True"), [
      "failed add-on longhorn: BackupTarget n/default: Longhorn cannot store backups there: AccessDenied",
    ]);
    assert.deepEqual([await linesOf("s3://backups@eu/", "False"), await linesOf("", "True")], [[], []]);
  });
});

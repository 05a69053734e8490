/**
 * Breaks add-ons on one node, checks that `up` and `status` name each cause, and follows each hint.
 * - `ORRERY_TEST_GIT=https://<user>:<token>@<host>/<path>` names a private repository. Without it, Flux is left out.
 * - `ORRERY_TEST_RECORD=1` saves the replies of Kubernetes for test/unit/operations/observed/platform.
 * @needs kubernetes-provider
 * @driver docker
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import type { StackOutcome } from "../../../cli/summary/outcome.ts";
import { writeAtomically } from "../../../machines/tools/write-atomically.ts";
import { describeCause } from "../../../operations/observed/platform/causes.ts";
import type { PlatformHealth } from "../../../operations/observed/platform/types.ts";
import { addProgram } from "../../support/add-program.ts";
import { plainSettings } from "./support/helm-releases.ts";
import { vendorLocalCharts } from "./support/local-charts.ts";
import { busybox } from "./support/pods.ts";
import { recordReplies } from "./support/recorded-replies.ts";
import { deployForSuite, realCluster } from "./support/suite.ts";
import { within } from "./support/wait.ts";

const cluster = await realCluster({ ...plainSettings, workers: {} }, "v1.13.9", ["addons"]);
cluster.editRelease((release) => {
  release.kubernetes = cluster.driver.kubernetes[1];
});
const git = URL.parse(process.env.ORRERY_TEST_GIT ?? "");
const password = "only-in-the-secret";
const missingImage = busybox.replace(/:.*/, ":no-such-tag");

function deployment(container: object = {}, pod: object = {}): object {
  const labels = { app: "web" };
  const containers = [{ name: "main", image: busybox, command: ["sleep", "86400"], ...container }];
  const template = { metadata: { labels }, spec: { containers, terminationGracePeriodSeconds: 1, ...pod } };
  const metadata = { name: "web", annotations: { "pulumi.com/timeoutSeconds": "75" } };
  return { apiVersion: "apps/v1", kind: "Deployment", metadata, spec: { selector: { matchLabels: labels }, template } };
}

const chart = (...objects: object[]): object => ({
  chart: { path: "charts/any" },
  values: { objects },
  timeoutSeconds: 75,
});
const named = (kind: string, name: string, rest: object): object => ({
  apiVersion: "v1",
  kind,
  metadata: { name },
  ...rest,
});
const envFrom = [{ secretRef: { name: "login" } }];
/** Without a probe, a container is ready for a moment before each crash, which Helm can take for a success. */
const readinessProbe = { tcpSocket: { port: 80 } };
const storage = { accessModes: ["ReadWriteOnce"], storageClassName: "fast" };

const faults: Record<string, [addon: object, cause: RegExp]> = {
  image: [chart(deployment({ image: missingImage })), /no-such-tag.*not found\nnext: correct the name and the tag/],
  secret: [
    chart(deployment({ envFrom })),
    /secret "login" not found\nnext: create the Secret login in the namespace secret/,
  ],
  mount: [
    {
      manifests: [
        deployment(
          { volumeMounts: [{ name: "a", mountPath: "/a" }] },
          { volumes: [{ name: "a", secret: { secretName: "login" } }] },
        ),
      ],
    },
    /FailedMount.*\nnext: create the Secret login in the namespace mount/,
  ],
  crash: [
    chart(
      named("Secret", "login", { stringData: { WORD: password } }),
      deployment({ envFrom, readinessProbe, command: ["sh", "-c", 'echo "cannot log in with $WORD"; exit 3'] }),
    ),
    /exit code 3 \(Error\)\n\| cannot log in with \[secret\]\nnext: fix the error/,
  ],
  security: [chart(deployment({}, { hostNetwork: true })), /violates PodSecurity.*hostNetwork.*\nnext: .*podSecurity/],
  claim: [
    chart(
      named("PersistentVolumeClaim", "data", { spec: { ...storage, resources: { requests: { storage: "1Mi" } } } }),
      deployment({}, { volumes: [{ name: "a", persistentVolumeClaim: { claimName: "data" } }] }),
    ),
    /PVC data is pending.*"fast" not found\nnext: create the storage class/,
  ],
  large: [
    chart(deployment({ resources: { requests: { cpu: "900" } } })),
    /Insufficient cpu.*\nnext: lower the requests/,
  ],
};

const kubectl = (line: string): Promise<string> => cluster.kubectl(...line.split(" "));
const setAddons = (addons: object): void => cluster.edit((config) => Object.assign(config.addons, addons));
const textOf = ({ causes }: PlatformHealth): string => causes.map(describeCause).join("\n");

function platformOf({ summary }: StackOutcome): PlatformHealth {
  return (summary?.kind === "cluster" && summary.platform) || assert.fail("the result has no platform");
}

/** Waits until `status` has exactly these causes. */
async function shows(...causes: RegExp[]): Promise<PlatformHealth> {
  let platform!: PlatformHealth;
  await within(180, async () => {
    platform = platformOf(await cluster.succeed("status luna"));
    for (const cause of causes) assert.match(textOf(platform), cause);
    assert.equal(platform.causes.length, causes.length, textOf(platform));
  });
  console.log(textOf(platform));
  return platform;
}

async function becomesHealthy(): Promise<void> {
  assert.ok((await cluster.dataCenter.command("status luna --wait --strict --timeout 400")).ok);
}

describe("the causes of broken add-ons on real Talos", () => {
  deployForSuite(cluster, [], async () => {
    await vendorLocalCharts(cluster);
    await cluster.succeed("up luna");
  });

  it("are named by up", async () => {
    const write = (file: string, text: string): void =>
      writeAtomically(join(cluster.site.folder, "charts/any", file), text);
    write("Chart.yaml", "apiVersion: v2\nname: any\nversion: 1.0.0\n");
    write("values.yaml", "objects: []\n");
    write("templates/all.yaml", "{{- range .Values.objects }}\n---\n{{ toYaml . }}\n{{- end }}\n");
    for (const [name, [addon]] of Object.entries(faults)) setAddons({ [name]: addon });
    const errors = await cluster.fail("up luna --only");
    console.log(errors);
    for (const [, cause] of Object.values(faults)) assert.match(errors, cause);
    assert.ok(!errors.includes(password));
  });

  it("are named by status, which only fails with --strict", async () => {
    await cluster.create([deployment({ readinessProbe, command: ["sh", "-c", "exit 1"] })], "apply");
    const { applications } = await shows(...Object.values(faults).map(([, cause]) => cause));
    assert.deepEqual(
      applications.map(({ object }) => object),
      ["Deployment default/web"],
    );
    assert.equal((await cluster.dataCenter.command("status luna --strict")).ok, false);
    await recordReplies(cluster, "workloads");
  });

  it("end if the user follows the hints", async () => {
    const fast = { apiVersion: "storage.k8s.io/v1", provisioner: "kubernetes.io/no-provisioner" };
    const volume = { spec: { ...storage, capacity: { storage: "1Mi" }, hostPath: { path: "/var/fast" } } };
    const logins = ["secret", "mount"].map((namespace) =>
      named("Secret", "login", { metadata: { name: "login", namespace } }),
    );
    await cluster.create(
      [...logins, named("StorageClass", "fast", fast), named("PersistentVolume", "fast", volume)],
      "apply",
    );
    const working = chart(deployment());
    setAddons({
      image: working,
      crash: chart(deployment({ readinessProbe, command: ["httpd", "-f"] })),
      large: working,
      security: { ...faults.security?.[0], podSecurity: "privileged" },
    });
    // Kubernetes waits longer after each failed attempt.
    cluster.edit((config) => Object.assign(config.addons.security, { timeoutSeconds: 600 }));
    assert.equal(textOf(platformOf(await cluster.succeed("up luna --only"))), "");
    await becomesHealthy();
  });

  it("include a failed login to Git", async function () {
    if (!git) this.skip();
    const deployWith = async (token: string): Promise<void> => {
      assert.ok(
        (await cluster.dataCenter.pulumi(`config set --stack luna --secret orrery:fluxRepositoryToken ${token}`)).ok,
      );
      await cluster.succeed("up luna --only");
    };
    setAddons({ flux: { settings: { repository: { url: git.origin + git.pathname, username: git.username } } } });
    await vendorLocalCharts(cluster);
    await deployWith("wrong-token");
    await shows(/GitRepository .*authentication required.*\nnext: correct the URL/);
    await recordReplies(cluster, "git");
    await deployWith(git.password);
    await becomesHealthy();
  });

  it("include a node without DNS, also under plain pulumi", async () => {
    const [node, file] = ["lunacp01", join(cluster.site.folder, "configuration.yaml")];
    const apply = async (text: string): Promise<void> => {
      writeAtomically(file, text);
      await cluster.talosctl(node, "apply-config", "--mode=no-reboot", "--file", file);
    };
    const working = await cluster.configurationOf(node);
    // In a container, Talos keeps the name servers of the container runtime, so this cuts the routes to them.
    const servers = [
      await cluster.talosctl(node, "read", "/etc/resolv.conf"),
      await cluster.talosctl(node, "get", "resolvers"),
    ];
    const addresses = new Set(servers.join().match(/(?<=nameserver |")(?!127\.)\d+(\.\d+){3}/g));
    const routes = [...addresses].map(
      (address) => `apiVersion: v1alpha1\nkind: BlackholeRouteConfig\nname: ${address}/32`,
    );
    await apply([working, ...routes].join("\n---\n"));
    try {
      setAddons({ image: chart(deployment({ imagePullPolicy: "Always" })) });
      addProgram(cluster.site.folder);
      const { output } = await cluster.dataCenter.pulumi("up --yes --skip-preview --stack luna");
      assert.match(output, /lookup .*; check that the nodes reach their DNS servers/, "while it waits");
      assert.match(output, /error: .*lookup .*\n *next: .*DNS servers/);
      assert.match(textOf(platformOf(await cluster.succeed("status luna"))), /lookup .*\nnext: .*DNS servers/);
      await recordReplies(cluster, "dns");
    } finally {
      await apply(working);
    }
    await becomesHealthy();
    await cluster.succeed("up luna --only");
  });

  it("include a deleted workload", async () => {
    await kubectl("delete deployment web --namespace=large");
    await shows(/large\/web: it does not exist\nnext: .*up luna --refresh/);
    await cluster.succeed("up luna --only --refresh");
    await shows();
  });

  it("include the deleted DNS server of Talos", async () => {
    await kubectl("delete deployment coredns --namespace=kube-system");
    await shows(/kube-system\/coredns: it does not exist.*\nnext: .*coredns: true/);
    setAddons({ coredns: true });
    await vendorLocalCharts(cluster);
    await cluster.succeed("up luna --only");
    await becomesHealthy();
  });
});

import assert from "node:assert/strict";
import type { AddonPlan, Values } from "../../../../src/addons/addon.ts";
import { referenceTo } from "../../../../src/config/secret-text.ts";
import { StoredResources } from "../../../../src/model/stored-resources.ts";
import { planCluster } from "../../../../src/program/plan/plan.ts";
import { deployedIn } from "../../../../src/program/read/deployed.ts";
import { settingAt } from "../../../../src/talos/config/patches/stack-patches.ts";
import { testCluster, testShared } from "../../../support/site.ts";
import { check, deploy } from "../../program/plan/images/site.ts";

const endpoints = ["https://mirror.example.net"];
const hub = { registryMirrors: { "docker.io": endpoints } };
const patch = (registries: Values): Values => ({ machine: { registries } });
const document = (kind: string, name: string, rest: Values): Values => ({
  apiVersion: "v1alpha1",
  kind,
  name,
  ...rest,
});
const cluster = (machine: Values, spegel: unknown = true): Values => ({
  network: { mode: "vlan" },
  workers: { wk: { count: 1 } },
  machine,
  addons: { spegel },
});

function valueIn(addons: readonly AddonPlan[] | undefined, path: string, addon = "spegel"): unknown {
  return settingAt(addons?.find(({ name }) => name === addon)?.values, path);
}

function accepted(changes: Values, path = "spegel.mirroredRegistries", addon?: string): unknown {
  const { plan, problems } = check(changes, {}, deployedIn(StoredResources.none));
  assert.deepEqual(problems, []);
  return valueIn(plan.addons, path, addon);
}

describe("Spegel beside registries with a login", () => {
  const login = { username: "robot", password: referenceTo("registryPassword") };
  const registryCredentials = { "registry.example.net:5000": login, "registry-1.docker.io": login };
  const images = [
    "registry.example.net:5000/a:1",
    "registryxexample.net:5000/a:1",
    "docker.io/a/b",
    "ghcr.io/docker.io/a",
  ];
  const hidden = (machine: Values, spegel?: unknown) => {
    const filters = (accepted(cluster(machine, spegel), "spegel.registryFilters") ?? []) as string[];
    return images.filter((image) => filters.some((filter) => new RegExp(filter).test(image)));
  };

  it("does not share their images, with or without mirrors", () => {
    for (const more of [{}, hub])
      assert.deepEqual(hidden({ registryCredentials, ...more }), ["registry.example.net:5000/a:1", "docker.io/a/b"]);
    assert.deepEqual(hidden({}), []);
  });

  it("finds the logins in patches", () => {
    for (const each of [
      patch({ config: { "ghcr.io": { auth: login } } }),
      document("RegistryAuthConfig", "ghcr.io", login),
    ])
      assert.deepEqual(hidden({ workerPatches: [each] }), ["ghcr.io/docker.io/a"]);
  });

  it("shares those that the stack file lists, and keeps its filters", () => {
    assert.deepEqual(hidden({ registryCredentials }, { settings: { registries: ["https://docker.io"] } }), []);
    const spegel = { mirroredRegistries: ["*", "https://docker.io"], registryFilters: ["^ghcr"] };
    assert.deepEqual(hidden({ registryCredentials }, { values: { spegel } }), [images[0], images[3]]);
  });
});

describe("Spegel beside registry mirrors", () => {
  it("lists the registries with mirrors, and still shares all others", () => {
    assert.deepEqual(accepted(cluster({})), []);
    assert.deepEqual(accepted(cluster(hub)), ["*", "https://docker.io"]);
    assert.deepEqual(accepted(cluster({ registryMirrors: { "*": endpoints } })), ["*"]);
  });

  it("reads patches in both forms, and their deletions", () => {
    const patches = [patch({ mirrors: { "ghcr.io": { endpoints }, "docker.io": { $patch: "delete" } } })];
    const workerPatches = [document("RegistryMirrorConfig", "quay.io", { endpoints: [{ url: endpoints[0] }] })];
    assert.deepEqual(accepted(cluster({ ...hub, patches, workerPatches })), [
      "*",
      "https://ghcr.io",
      "https://quay.io",
    ]);
  });

  it("keeps the mirror of a registry that it does not share", () => {
    const changes = cluster(hub, { settings: { registries: ["https://ghcr.io"] } });
    assert.deepEqual(accepted(changes), ["https://ghcr.io", "https://docker.io"]);
    assert.deepEqual(accepted(changes, "spegel.registryFilters"), ["^docker\\.io/"]);
  });

  it("restarts for another mirror, but not for another node", () => {
    const before = accepted(cluster(hub), "podAnnotations");
    const moved = cluster({ registryMirrors: { "docker.io": ["https://other.example.net"] } });
    assert.notDeepEqual(accepted(moved, "podAnnotations"), before);
    assert.deepEqual(accepted({ ...cluster(hub), workers: { wk: { count: 2 } } }, "podAnnotations"), before);
  });

  it("gets one target with IPv6 first, which needs Kubernetes 1.34", () => {
    assert.equal(accepted(cluster(hub), "service.registry.usePreferSameNodeTrafficDistribution"), true);
    assert.equal(accepted(cluster(hub), "loadBalancer.serviceTopology", "cilium"), true);
    const { problems } = check(cluster({}), { kubernetes: "1.33.5" }, deployedIn(StoredResources.none));
    assert.match(problems.join(), /^addons.spegel: writes registry files that containerd rejects/);
  });

  it("warns about a single node", () => {
    const warningsOf = (changes: Values) => check(changes).plan.addons.find(({ name }) => name === "spegel")?.warnings;
    assert.match(String(warningsOf({ ...cluster({}), workers: {} })), /second node/);
    assert.equal(warningsOf(cluster({})), undefined);
  });

  const tls = { insecureSkipVerify: true };
  const everything = { registryMirrors: { "*": endpoints } };
  const onWorkers = { workerPatches: [patch({ mirrors: { "docker.io": { endpoints } } })] };
  for (const { title, wrong, right, listed } of [
    {
      title: "a patch sets skipFallback",
      wrong: cluster({ ...hub, patches: [patch({ mirrors: { "docker.io": { skipFallback: true } } })] }),
      right: cluster(hub),
      listed: ["https://docker.io"],
    },
    ...[patch({ config: { "own.test": { tls } } }), document("RegistryTLSConfig", "own.test", tls)].map((each) => ({
      title: "removes the TLS settings",
      wrong: cluster({ patches: [each] }),
      right: cluster({ patches: [each], registryMirrors: { "own.test": ["https://own.test"] } }),
      listed: ["https://own.test"],
    })),
    {
      title: "its name has a port",
      wrong: cluster({ registryMirrors: { "own.test:5000": endpoints } }),
      right: cluster({ registryMirrors: { "own.test:5000": [...endpoints, "https://own.test:5000"] } }),
      listed: ["https://own.test_5000_"],
    },
    {
      title: "it only shares some registries",
      wrong: cluster(everything, { settings: { registries: ["https://ghcr.io"] } }),
      right: cluster(everything),
      listed: [],
    },
    {
      title: "would bypass the mirror",
      wrong: cluster({ ...everything, ...onWorkers }),
      right: cluster({ registryMirrors: { "*": endpoints, "docker.io": endpoints }, ...onWorkers }),
      listed: ["https://docker.io"],
    },
  ]) {
    it(`is refused unless it already runs: ${title}`, () => {
      for (const before of [deployedIn(StoredResources.none), deploy(wrong)]) {
        assert.match(check(wrong, {}, before).problems.join("\n"), new RegExp(`^addons.spegel: .*${title}.*$`));
      }
      const running = check(wrong, {}, { ...deploy(wrong), chartOf: () => ({ delivery: "direct", values: {} }) });
      assert.deepEqual([running.problems, running.plan.tolerated?.length], [[], 1]);
      assert.deepEqual(accepted(right), ["*", ...listed]);
    });
  }

  it("keeps the mirrors of the site and of patches in each downstream cluster", () => {
    const labels = { spegel: "true" };
    const patches = [patch({ mirrors: { "quay.io": { endpoints } } })];
    const clusters = { media: { id: 1, labels }, dev: { id: 3, labels, patches } };
    const sol = testCluster({
      addons: { "cert-manager": true, "cluster-api-operator": true, sveltos: true },
      downstream: { proxmox: { url: "https://pve01.example.net:8006" }, clusters },
    });
    const { downstream } = planCluster("sol", { shared: testShared(hub), clusters: { sol } });
    assert.deepEqual(valueIn(downstream?.addons.media, "spegel.mirroredRegistries"), ["*", "https://docker.io"]);
    assert.deepEqual(valueIn(downstream?.addons.media, "service"), { registry: { hostPort: 20_020 } });
    assert.match(JSON.stringify(downstream?.platform), /- https:\/\/quay\.io/);
  });
});

import assert from "node:assert/strict";
import { deployedNamespaces, withNamespaces } from "../../../../src/addons/plan/addon-namespaces.ts";
import { planAddons } from "../../../../src/addons/plan/addon-plan.ts";
import { dataProblems } from "../../../../src/addons/plan/fixed-settings.ts";
import { namespacesOf } from "../../../../src/addons/plan/namespaces.ts";
import { catalogue } from "../../../../src/catalogue/index.ts";
import { leavesOf } from "../../../../src/config/leaf-values.ts";
import { movedAddonProblem } from "../../../../src/features/gitops/cli/render/removed-files.ts";
import { addonWarnings } from "../../../../src/program/plan/guards/upgrades/version-changes.ts";
import { deployedIn } from "../../../../src/program/read/deployed.ts";
import { variations } from "../../../../tools/charts/variations.ts";
import { stateOf } from "../../../support/stored-state.ts";
import { planned, refused, storage } from "../../catalogue/planned.ts";
import { configOf, factsOf } from "../facts.ts";

const gateway = { "cert-manager": true, "envoy-gateway": { namespace: "network", settings: { gateway: {} } } };
const tunnel = (service: string) => ({
  settings: {
    account: "a",
    tunnelId: "6ff42ae2-765d-4adf-8112-31c55c1551ef",
    ingress: [{ hostname: "a.example.net", service, originRequest: { noTLSVerify: true } }],
  },
});

describe("namespaces of add-ons", () => {
  it("move objects, Secrets and capabilities", () => {
    const addons = {
      ...gateway,
      "external-dns-cloudflare": { namespace: "network" },
      spegel: { namespace: "kube-system" },
    };
    const plan = planAddons(configOf({ addons }), factsOf("sol"));
    assert.deepEqual(plan.problems, []);
    assert.doesNotMatch(JSON.stringify(plan.addons), /envoy-gateway-system|"namespace":"external-dns"/);
    assert.ok(plan.addons.some(({ provides }) => provides.includes("gateway:network/public")));
    assert.deepEqual(
      namespacesOf(plan.addons).map(({ name }) => name),
      ["cert-manager", "network"],
    );
  });

  for (const [addons, message] of [
    [
      { "cert-manager": { namespace: "pki" } },
      /^addons.cert-manager.namespace: cannot be set, because other add-ons read its certificate authorities there; cert-manager$/,
    ],
    [
      {
        ...storage,
        "cloudnative-pg": true,
        powerdns: { namespace: "dns" },
        "external-dns-powerdns": { settings: { url: "http://powerdns.powerdns:8081" } },
      },
      /^addons.external-dns-powerdns.settings.url: refers to the namespace powerdns, but powerdns is in dns$/,
    ],
    [{ spegel: { namespace: "default" } }, /^addons.spegel.namespace: is a namespace of Kubernetes/],
    [{ ...gateway, cloudflared: tunnel("https://public.envoy-gateway-system.svc") }, /but envoy-gateway is in network/],
    [
      { ...gateway, cloudflared: tunnel("https://public.network.svc") },
      /ingress\[0\].originRequest.originServerName: is needed/,
    ],
    [
      { ...gateway, ...storage, seaweedfs: { settings: { gateway: { name: "public", namespace: "network" } } } },
      /^addons.seaweedfs.settings.gateway.sectionName: is needed/,
    ],
  ] as const) {
    it(`are refused: ${message.source}`, () => {
      const problems = refused("sol", addons);
      assert.equal(problems.length, 1, problems.join("\n"));
      assert.match(problems.join(), message);
    });
  }

  describe("of all movable add-ons", () => {
    const movable = catalogue().filter((addon) => addon.movable);
    const contentOf = (variation: number) => {
      const addons = movable.map(({ name, example }) => [
        name,
        { namespace: "moved", settings: variations[name]?.[variation] ?? example ?? {} },
      ]);
      // Unmet needs do not matter here.
      const plan = planAddons(configOf({ addons: Object.fromEntries(addons) }), factsOf("sol"));
      return plan.addons.filter(({ namespace }) => namespace.name === "moved");
    };
    const plans = () => [-1, 0, 1, 2, 3].map(contentOf);

    it("leave no reference to their usual namespace", () => {
      for (const addons of plans()) {
        assert.equal(addons.length, movable.length);
        const left = addons.flatMap(({ name, values, objects, objectsBefore, secrets, machine, provides }) => {
          const usual = movable.find((addon) => addon.name === name)?.namespace.name;
          const inText = new RegExp(`\\.${usual}(\\.svc|:)|:${usual}[/:]|namespace[=:] ?"?${usual}\\b`);
          return leavesOf({ values, objects, objectsBefore, secrets, machine, provides }, [name])
            .filter(
              ({ path, leaf }) =>
                (leaf === usual && /namespace/i.test(path.slice(-2).join())) || inText.test(String(leaf)),
            )
            .map(({ path }) => path.join("."));
        });
        // Its sources stay with cert-manager.
        assert.deepEqual(left, ["trust-manager.values.app.trust.namespace"]);
      }
    });

    it("can be the same", () => {
      for (const addons of plans()) {
        const objects = addons.flatMap((addon) => [...addon.objectsBefore, ...addon.objects]);
        const names = objects.map(({ kind, metadata }) => `${kind} ${metadata.namespace}/${metadata.name}`);
        assert.deepEqual(
          names.filter((name, index) => names.indexOf(name) !== index),
          [],
        );
        assert.deepEqual(namespacesOf(addons), [
          { name: "moved", labels: { "pod-security.kubernetes.io/enforce": "privileged" } },
        ]);
      }
    });
  });

  it("are created for an add-on that leaves kube-system", () => {
    const plan = planned("sol", "snapshot-controller", { namespace: "storage" });
    assert.deepEqual(plan.namespace, { name: "storage", podSecurity: "baseline" });
  });

  it("are refused where downstream clusters depend on them", () => {
    const addons = { seaweedfs: { namespace: "s3" }, reloader: { namespace: "tools" } };
    const messages = (changes, isDownstream) =>
      withNamespaces(configOf({ addons, ...changes }), catalogue(), isDownstream).problems.map(
        ({ message }) => message,
      );
    assert.deepEqual(messages({}, false), []);
    assert.deepEqual(messages({ downstream: { clusters: {} } }, false), [
      "cannot be set, because the services for downstream clusters use it there",
    ]);
    assert.deepEqual(messages({}, true), [
      "cannot be set, because no guard protects its volumes in a downstream cluster",
    ]);
  });

  it("cannot change in a Git repository", () => {
    const application = {
      kind: "Application",
      metadata: { name: "reloader" },
      spec: { destination: { namespace: "tools" } },
    };
    const before = { "clusters/sol/platform/reloader.yaml": JSON.stringify(application) };
    assert.equal(movedAddonProblem(before, [planned("sol", "reloader", { namespace: "tools" })]), undefined);
    assert.match(
      movedAddonProblem(before, [planned("sol", "reloader")]),
      /cannot move reloader from the namespace tools to reloader/,
    );
  });

  it("cannot change while the add-on is deployed", () => {
    const urn = "urn:pulumi:sol::orrery::orrery:index:PlatformAddons$kubernetes:helm.sh/v3:Release::sol-openebs";
    const outputs = { name: "openebs", namespace: "openebs" };
    const deployed = deployedIn(stateOf({ [urn]: { type: "kubernetes:helm.sh/v3:Release", outputs } }));
    const problems = (configured: unknown) => dataProblems(deployed, [planned("sol", "openebs", configured)]);
    assert.deepEqual(problems(true), []);
    assert.deepEqual(
      problems({ namespace: "openebs-system" }).map(({ path, allowed }) => [path, allowed]),
      [["addons.openebs.namespace", "openebs"]],
    );
  });

  it("are read from the objects of all engines", () => {
    const found = deployedNamespaces([
      { metadata: { name: "flux" }, spec: { targetNamespace: "a" } },
      { metadata: { name: "argo" }, spec: { destination: { namespace: "b" } } },
      { metadata: { name: "sveltos" }, spec: { helmCharts: [{ releaseNamespace: "c" }] } },
      { metadata: { name: "flux" } },
    ]);
    assert.deepEqual(Object.fromEntries(found), { flux: "a", argo: "b", sveltos: "c" });
  });
});

describe("warnings of add-ons", () => {
  const warnings = (name: string, configured: unknown = true) =>
    addonWarnings([planned("sol", name, configured, { ...storage, "snapshot-controller": true })]).join();

  it("name software that is no longer maintained", () => {
    for (const name of ["minio", "ingress-nginx", "envoy-gateway", "volsync-kopia"]) {
      assert.match(warnings(name), new RegExp(`^add-on ${name}: .*(no security fixes|no longer developed)[;,] `));
    }
    assert.equal(warnings("seaweedfs"), "");
  });

  it("name a filter that excludes the zone at Cloudflare", () => {
    const name = "external-dns-cloudflare";
    assert.match(warnings(name), /creates no records unless \S+ is a zone at Cloudflare/);
    const settings = { zoneIds: ["0".repeat(32)], labels: { public: "true", team: "a" } };
    assert.equal(warnings(name, { settings }), "");
    const { labelFilter, extraArgs } = planned("sol", name, { settings }).values;
    assert.equal(labelFilter, "public=true,team=a");
    assert.deepEqual(extraArgs, { "cloudflare-proxied": false, "zone-id-filter": settings.zoneIds });
  });
});

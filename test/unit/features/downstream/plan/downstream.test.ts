import assert from "node:assert/strict";
import type { Release, StackFiles } from "../../../../../src/config/index.ts";
import { ConfigError, describe as sentence } from "../../../../../src/config/problems.ts";
import { StoredResources } from "../../../../../src/model/stored-resources.ts";
import { planCluster } from "../../../../../src/program/plan/plan.ts";
import { expectedSecrets } from "../../../../../src/program/plan/secrets.ts";
import { deployedIn } from "../../../../../src/program/read/deployed.ts";
import { problemLines } from "../../../../support/problem-lines.ts";
import { testCluster, testShared } from "../../../../support/site.ts";

const proxmox = { url: "https://pve01.example.net:8006" };
const addons = { "cert-manager": true, "cluster-api-operator": true, sveltos: true };

function filesOf(downstream: unknown, changes: Record<string, unknown> = {}): StackFiles {
  return {
    shared: testShared(),
    clusters: { sol: testCluster({ addons, downstream, ...changes }), luna: testCluster({ id: 2 }, "luna") },
  };
}

function problemsOf(downstream: unknown, changes: Record<string, unknown> = {}): string[] {
  try {
    planCluster("sol", filesOf(downstream, changes));
    return [];
  } catch (error) {
    assert.ok(error instanceof ConfigError);
    return error.problems.map(sentence).map((text) => text.replace("Pulumi.sol.yaml: orrery:cluster.", ""));
  }
}

describe("downstream clusters of a stack", () => {
  it("have a warning for a misspelled label of an add-on that is enabled anyway", () => {
    const media = { id: 1, labels: { "cert-manger": "true" }, addons: { "cert-manager": true } };
    const { downstream } = planCluster("sol", filesOf({ proxmox, clusters: { media } }));
    assert.match(String(downstream?.warnings), /downstream\.clusters\.media\.labels\.cert-manger: selects no add-on/);
  });

  it("have the problems of their labels at their own path", () => {
    const withLabels = (labels: object, more = {}) =>
      problemsOf({ proxmox, clusters: { media: { id: 1, labels, ...more } } });
    assert.deepEqual(withLabels({ "cert-manger": "true" }), [
      'downstream.clusters.media.labels.cert-manger: does not select the add-on cert-manager (found "true"; write cert-manager: "true"; to keep the label without the add-on, set downstream.clusters.media.addons.cert-manager to false)',
    ]);
    assert.deepEqual(withLabels({ "cert-manger": "true" }, { addons: { "cert-manager": false } }), []);
    assert.match(withLabels({ "cert-manager": "yes" }).join(), /^downstream\.clusters\.media\.labels\.cert-manager: /);
  });

  it("have their own place in the line of a hint", () => {
    const media = { id: 1, addons: { volsync: true, "volsync-kopia": true } };
    assert.match(
      problemsOf({ proxmox, clusters: { media } }).join(),
      /set `volsync-kopia: false` under `downstream\.clusters\.media\.addons`/,
    );
  });

  it("have one problem for a wrong range", () => {
    const clusters = { media: { id: 1 }, dev: { id: 3 } };
    for (const clusterRange of ["10.0.0.0/8", "172.16.0.0/16"]) {
      const problems = problemsOf({ proxmox, clusters, network: { clusterRange } });
      assert.equal(problems.length, 1, problems.join("\n"));
    }
  });

  it("have the hazards of their add-ons at their own path", () => {
    const spegel = { settings: { registries: ["https://docker.io/"] } };
    const { tolerated } = planCluster("sol", filesOf({ proxmox, clusters: { media: { id: 1, addons: { spegel } } } }));
    assert.equal(tolerated?.[0]?.path, "downstream.clusters.media.addons.spegel.settings.registries[0]");
  });

  for (const { kubeRoute, made, provided, problem } of [
    {
      kubeRoute: "ingress",
      made: { "ingress-nginx": true },
      provided: "ingress-class:nginx",
      problem:
        'creates Ingresses of the class nginx, but there is no controller for them in the management cluster (found "ingress"; name a Gateway as in docs/downstream-clusters.md#expose-the-kubernetes-api-with-capsule, enable addons.ingress-nginx, add ingress-class:nginx to provided if it is installed by other means, or set it to none)',
    },
    {
      kubeRoute: "envoy-gateway-system/public",
      made: { "envoy-gateway": { settings: { gateway: {} } } },
      provided: "gateway:envoy-gateway-system/public",
      problem:
        'refers to a Gateway that does not exist in the management cluster (found "envoy-gateway-system/public"; set addons.envoy-gateway.settings.gateway, add gateway:envoy-gateway-system/public to provided if it is installed by other means, or set it to none)',
    },
  ]) {
    it(`need the add-on for their access: ${kubeRoute}`, () => {
      const clusters = { media: { id: 1, labels: { "cert-manager": "true", capsule: "true" } } };
      const configured = { proxmox, domain: "example.net", clusters, kubeRoute };
      assert.deepEqual(problemsOf(configured), [`downstream.kubeRoute: ${problem}`]);
      assert.deepEqual(problemsOf(configured, { addons: { ...addons, ...made } }), []);
      assert.deepEqual(problemsOf(configured, { provided: [provided] }), []);
      assert.deepEqual(problemsOf({ ...configured, kubeRoute: "none" }), []);
      assert.deepEqual(problemsOf({ ...configured, clusters: { media: { id: 1 } } }), []);
    });
  }

  it("need a listener for a route that forwards TLS connections", () => {
    const clusters = { media: { id: 1, labels: { "cert-manager": "true", capsule: "true" } } };
    const problems = (gateway: object, cilium = "1.20.5", kubeRoute = "envoy-gateway-system/public") => {
      const configured = { proxmox, domain: "example.net", clusters, kubeRoute, kubeRoutePassthrough: true };
      const all = { ...addons, "envoy-gateway": { settings: { gateway } } };
      const files = filesOf(configured, { addons: all, provided: ["ingress-class:nginx"] });
      Object.assign(files.shared.releases.stable as Release, { cilium });
      return problemLines(() => planCluster("sol", files)).map((line) => line.split("kubeRoutePassthrough: ")[1]);
    };
    const missing =
      "has no listener that forwards kube.media.example.net (add it to addons.envoy-gateway.settings.gateway.passthrough)";
    assert.deepEqual(problems({ passthrough: ["*.example.net"] }), []);
    assert.deepEqual(problems({ passthrough: ["kube.media.example.net"], hostnames: ["*.example.net"] }), []);
    assert.deepEqual(problems({ passthrough: ["*.example.net"], hostnames: ["*.media.example.net"] }), [missing]);
    assert.deepEqual(problems({}), [missing]);
    assert.deepEqual(problems({}, "1.19.11"), [
      "needs the kind TLSRoute of a newer Gateway API (set Cilium 1.20 and gatewayApi: 1.6.1 in the release stable)",
    ]);
    assert.deepEqual(problems({}, "1.20.5", "ingress"), [
      "needs a Gateway (set downstream.kubeRoute to its namespace/name)",
    ]);
  });

  describe("with an issuer for the certificate of their Ingress", () => {
    const clusters = { media: { id: 1, labels: { "cert-manager": "true", capsule: "true" } } };
    const configured = { proxmox, domain: "example.net", clusters, kubeRouteIssuer: "cluster-ca" };
    const withIngress = { ...addons, "ingress-nginx": true };
    const certManager = (settings: object) => ({ addons: { ...withIngress, "cert-manager": { settings } } });
    const acme = (zone: string) =>
      certManager({ acme: { email: "ops@example.net", solver: { type: "cloudflare", zones: [zone] } } });

    it("accept an issuer of the add-on cert-manager or of another tool", () => {
      assert.deepEqual(problemsOf(configured, { addons: withIngress }), []);
      const corporate = { ...configured, kubeRouteIssuer: "corporate" };
      assert.deepEqual(problemsOf(corporate, { addons: withIngress, provided: ["cluster-issuer:corporate"] }), []);
    });

    it("reject an unknown issuer", () => {
      assert.deepEqual(problemsOf({ ...configured, kubeRouteIssuer: "clusterca" }, { addons: withIngress }), [
        'downstream.kubeRouteIssuer: names a ClusterIssuer that no enabled add-on creates (found "clusterca", expected cluster-ca or self-signed; did you mean "cluster-ca"?, or add cluster-issuer:clusterca to provided if another tool creates it)',
      ]);
      assert.deepEqual(problemsOf(configured, certManager({ clusterCa: false })), [
        'downstream.kubeRouteIssuer: names a ClusterIssuer that no enabled add-on creates (found "cluster-ca"; set addons.cert-manager.settings.clusterCa, or add cluster-issuer:cluster-ca to provided if another tool creates it)',
      ]);
      const { "cert-manager": _, ...without } = withIngress;
      const found = problemsOf(configured, { addons: { ...without, "cluster-api-operator": true }, provided: [] });
      assert.ok(
        found.includes(
          'downstream.kubeRouteIssuer: names a ClusterIssuer that no enabled add-on creates (found "cluster-ca"; enable cert-manager, or set addons.cert-manager.settings.clusterCa, or add cluster-issuer:cluster-ca to provided if another tool creates it)',
        ),
        found.join("\n"),
      );
    });

    it("reject acme for a name outside its zones", () => {
      const byAcme = { ...configured, kubeRouteIssuer: "acme" };
      assert.deepEqual(problemsOf(byAcme, acme("example.net")), []);
      assert.deepEqual(problemsOf(byAcme, acme("example.org")), [
        "downstream.kubeRouteIssuer: requests a certificate for kube.media.example.net from the issuer acme, which has no matching zone (expected names in example.org; add the zone to addons.cert-manager.settings.acme.solver.zones)",
      ]);
    });

    it("report errors in the settings of acme separately, even if another tool provides it", () => {
      const unsolved = certManager({ acme: { email: "ops@example.net" } });
      const found = problemsOf(
        { ...configured, kubeRouteIssuer: "acme" },
        { ...unsolved, provided: ["cluster-issuer:acme"] },
      );
      assert.deepEqual(found, [
        "addons.cert-manager.settings.acme.solver: is missing (expected keys and values; for example { type: cloudflare })",
      ]);
    });

    it("reject an issuer with a Gateway, which has its own certificates", () => {
      const byGateway = { ...configured, kubeRoute: "edge/public" };
      assert.deepEqual(problemsOf(byGateway, { provided: ["gateway:edge/public"] }), [
        'downstream.kubeRouteIssuer: is for an Ingress, and an HTTPRoute uses the certificate of its Gateway (found "cluster-ca"; remove it, or set downstream.kubeRoute to ingress)',
      ]);
    });
  });

  it("use the release of the management cluster by default", () => {
    const { downstream } = planCluster("sol", filesOf({ proxmox, clusters: { media: { id: 1 }, dev: { id: 3 } } }));
    assert.deepEqual(
      downstream?.clusters.map(({ name }) => name),
      ["media", "dev"],
    );
    assert.equal(downstream?.templates.length, 1, "both run the same image");
    assert.match(String(downstream?.templates[0]?.name), /^v1\.12\.0-[0-9a-f]{12}$/);
  });

  it("have VM templates for all releases if tenants can request clusters", () => {
    const templates = (crossplane: boolean) => {
      const configured = { proxmox, clusters: { media: { id: 1 } }, crossplane };
      const files = filesOf(configured, { addons: { ...addons, crossplane: true } });
      files.shared.releases.next = { ...(files.shared.releases.stable as Release), talos: "v1.12.1" };
      return planCluster("sol", files).downstream?.templates.map(({ release }) => release.talos);
    };
    assert.deepEqual(templates(false), ["v1.12.0"]);
    assert.deepEqual(templates(true), ["v1.12.0", "v1.12.1"]);
  });

  it("have the same interface for tenants in any order of the releases", () => {
    const interfaces = (...names: string[]) => {
      const configured = { proxmox, clusters: { media: { id: 1 } }, crossplane: true };
      const files = filesOf(configured, { addons: { ...addons, crossplane: true } });
      const release = files.shared.releases.stable as Release;
      files.shared.releases = Object.fromEntries(names.map((name) => [name, release]));
      return planCluster("sol", files).downstream?.interfaces ?? assert.fail();
    };
    assert.deepEqual(interfaces("stable", "plain"), interfaces("plain", "stable"));
  });

  it("have a router that also accepts the addresses of tenants' clusters", () => {
    const accepted = (crossplane: boolean) => {
      const configured = { proxmox, clusters: { media: { id: 1 } }, crossplane };
      const { downstream } = planCluster("sol", filesOf(configured, { addons: { ...addons, crossplane: true } }));
      return [...(downstream?.router ?? "").matchAll(/rule \d+ prefix '(\S+)'/g)].map(([, cidr]) => cidr).sort();
    };
    assert.deepEqual(accepted(false), ["10.10.50.16/28"]);
    assert.equal(new Set(accepted(true)).size, 14);
    assert.equal(accepted(true).length, 14);
  });

  it("are required for those of tenants", () => {
    assert.deepEqual(problemsOf({ proxmox, crossplane: true }, { addons: { ...addons, crossplane: true } }), [
      "downstream.crossplane: requires a downstream cluster in the stack file, because tenants get their add-ons from its profiles (found true; add a cluster below downstream.clusters, or remove this setting)",
    ]);
  });

  it("are created as TenantCluster objects if the stack file selects it, for all or for one", () => {
    const clusters = { media: { id: 1 }, dev: { id: 3, writeAs: "tenant-cluster" } };
    const withCrossplane = { addons: { ...addons, crossplane: true } };
    const tenants = (configured: Record<string, unknown>) => {
      const { downstream } = planCluster("sol", filesOf({ proxmox, clusters, ...configured }, withCrossplane));
      const names = downstream?.clusters.filter(({ tenant }) => tenant).map(({ name }) => name);
      return [names, downstream?.interfaces.filter(({ kind }) => kind === "CompositeResourceDefinition").length];
    };
    assert.deepEqual(tenants({}), [["dev"], 2]);
    assert.deepEqual(tenants({ writeAs: "tenant-cluster" }), [["media", "dev"], 2]);
    assert.deepEqual(tenants({ clusters: { media: { id: 1 } } }), [[], 0]);
    assert.deepEqual(tenants({ clusters: { media: { id: 1 } }, crossplane: true }), [[], 2]);
  });

  it("require Crossplane for that, and suggest the alternative", () => {
    assert.deepEqual(problemsOf({ proxmox, clusters: { dev: { id: 3, writeAs: "tenant-cluster" } } }), [
      'downstream.clusters.dev.writeAs: requires Crossplane in the management cluster, which creates the clusters of TenantCluster objects (dev) (found "tenant-cluster"; enable addons.crossplane, or set it to cluster-api)',
    ]);
    const clusters = { media: { id: 1 }, dev: { id: 3 } };
    assert.deepEqual(problemsOf({ proxmox, writeAs: "tenant-cluster", clusters }), [
      'downstream.writeAs: requires Crossplane in the management cluster, which creates the clusters of TenantCluster objects (media, dev) (found "tenant-cluster"; enable addons.crossplane, or set it to cluster-api)',
    ]);
    assert.deepEqual(problemsOf({ proxmox, clusters, crossplane: true }), [
      "downstream.crossplane: requires Crossplane in the management cluster (found true; enable addons.crossplane)",
    ]);
  });

  it("are empty by default", () => {
    assert.equal(planCluster("sol", filesOf(undefined)).downstream, undefined);
  });

  it("configure their router if the stack file names it, and require its key", () => {
    const configured = { proxmox, network: { router: "vyos01" }, clusters: { media: { id: 1 } } };
    const problems = (routers: Record<string, unknown>, network: object = configured.network) => {
      const shared = testShared({ routers });
      try {
        const plan = planCluster("sol", { ...filesOf({ ...configured, network }), shared });
        assert.match(
          plan.downstream?.router ?? "",
          /^set interfaces ethernet eth1 vif 40 address '10\.10\.40\.1\/24'$/m,
        );
        return expectedSecrets(plan).map(({ neededBy, configKey }) => `${neededBy}: ${configKey}`);
      } catch (error) {
        assert.ok(error instanceof ConfigError);
        return error.problems.map(sentence);
      }
    };
    const router = { host: "10.0.0.1", hostKey: "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIHk", interface: "eth1" };
    assert.deepEqual(problems({ vyos01: router }), [
      "the router vyos01: routerKey",
      "the downstream cluster media: downstreamProxmoxToken",
    ]);
    assert.deepEqual(problems({}), [
      'Pulumi.sol.yaml: orrery:cluster.downstream.network.router: router does not exist (found "vyos01", expected none, because there is no router; configure it under routers in orrery:shared)',
    ]);
    assert.deepEqual(problems({ vyos01: { ...router, asn: 65000 } }), [
      "Pulumi.sol.yaml: orrery:cluster.downstream.network.routerAsn: is not the ASN of vyos01 (found 4200001000, expected 65000, the router's own ASN in orrery:shared)",
    ]);
    assert.equal(problems({ vyos01: { ...router, asn: 65000 } }, { router: "vyos01", routerAsn: 65000 }).length, 2);
  });

  describe("next to other stacks", () => {
    const clusters = { media: { id: 1 } };
    const problems = (luna: Record<string, unknown>, network: object = {}, own: Record<string, unknown> = {}) => {
      const files = filesOf({ proxmox, clusters, network });
      files.clusters.sol = testCluster({ addons, downstream: { proxmox, clusters, network }, ...own });
      files.clusters.luna = testCluster({ id: 2, ...luna }, "luna");
      files.shared = testShared({
        routers: { vyos01: { host: "10.0.0.1", hostKey: "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIHk" } },
      });
      try {
        planCluster("sol", files);
        return [];
      } catch (error) {
        assert.ok(error instanceof ConfigError);
        return error.problems.map(sentence).map((text) => text.replace("Pulumi.sol.yaml: orrery:cluster.", ""));
      }
    };
    const downstream = (id: number, network: object = {}) => ({
      addons,
      downstream: { proxmox, clusters: { lab: { id } }, network },
    });

    it("have separate addresses", () => {
      assert.deepEqual(problems(downstream(1)), [
        "downstream.clusters.media.id: the API address of media (10.10.40.16) and the API address of lab (10.10.40.16) in stack luna overlap (found 1; use another ID, or set downstream.clusters.media.network.vip)",
      ]);
      assert.deepEqual(problems(downstream(2)), [], "in one network, with other IDs");
      const elsewhere = {
        vlanId: 41,
        nodeSubnet: "10.11.40.0/24",
        gateway: "10.11.40.1",
        loadBalancerRange: "10.11.50.0/24",
      };
      assert.deepEqual(problems(downstream(1, elsewhere)), []);
      assert.equal(problems(downstream(1, { ...elsewhere, loadBalancerRange: "10.10.50.0/24" })).length, 1);
    });

    it("have separate VM templates, because Cluster API finds them by their tags", () => {
      const files = filesOf({ proxmox, clusters });
      files.clusters.luna = testCluster({ id: 200, ...downstream(2) }, "luna");
      const tags = ["sol", "luna"].map((stack) => {
        const planned = planCluster(stack, files).downstream;
        const [own = []] = planned?.templates.map((template) => template.tags) ?? [];
        assert.ok(JSON.stringify(planned?.clusters).includes(JSON.stringify({ matchTags: own })));
        return own[0];
      });
      assert.deepEqual(tags, ["orrery-template", "orrery-template-200"]);
      const lab = { talos: "v1.12", kubernetes: "1.32.1", templateTag: "orrery-template" };
      const deployed = { ...deployedIn(StoredResources.none), downstream: new Map([["lab", lab]]) };
      assert.equal(planCluster("luna", files, { deployed }).downstream?.templates[0]?.tags[0], lab.templateTag);
    });

    it("have separate ranges", () => {
      assert.deepEqual(problems({}, { nodeSubnet: "10.2.27.0/24", gateway: "10.2.27.1" }), [
        'downstream.network.nodeSubnet: overlaps load balancers 10.2.27.0/24 of stack luna (found "10.2.27.0/24", expected a range that nothing else uses)',
      ]);
      assert.deepEqual(problems({}, { loadBalancerRange: "10.101.27.0/24" }), [
        'downstream.network.loadBalancerRange: overlaps load balancers 10.101.27.0/24 of stack sol (found "10.101.27.0/24", expected a range that nothing else uses)',
      ]);
    });

    it("have a separate VLAN, and one for each management cluster on a router", () => {
      assert.deepEqual(problems({ network: { mode: "vlan", vlanId: 40 } }), [
        "downstream.network.vlanId: is already used on bridge vmbr0 by stack luna (found 40, expected another VLAN ID)",
      ]);
      assert.deepEqual(problems({ network: { mode: "vlan", vlanId: 40, bridge: "vmbr1" } }), []);
      const atRouter = { mode: "vlan", vlanId: 40, bridge: "vmbr1", router: "vyos01" };
      assert.deepEqual(problems({ network: atRouter }, { router: "vyos01" }), [
        "downstream.network.vlanId: is already used on router vyos01 by stack luna (found 40, expected another VLAN ID)",
      ]);
      assert.deepEqual(problems({ network: atRouter }), []);
      assert.deepEqual(problems(downstream(2, { router: "vyos01" }), { router: "vyos01" }), [
        "downstream.network.vlanId: is already used on router vyos01 by downstream clusters of stack luna (found 40, expected another VLAN ID)",
      ]);
    });
  });

  it("have a template on each host if disks or images are on local storage", () => {
    const storages = (files: boolean, disks: boolean) => ({
      proxmox: {
        hosts: { pve01: { addresses: ["10.255.0.1"] }, pve02: {}, pve03: {} },
        storages: { files: { shared: files, content: ["iso"] }, disks: { shared: disks, content: ["images"] } },
        diskStorage: "disks",
        imageStorage: "files",
      },
    });
    const hostsWith = (shared: Record<string, unknown>, more: object = {}) => {
      const files = filesOf({ proxmox: { ...proxmox, ...more }, clusters: { media: { id: 1 } } });
      return planCluster("sol", { ...files, shared: testShared(shared) }).downstream?.templates.map(({ host }) => host);
    };
    assert.deepEqual(hostsWith(storages(true, true)), ["pve01"]);
    assert.deepEqual(hostsWith(storages(false, true)), ["pve01", "pve02", "pve03"]);
    assert.deepEqual(hostsWith(storages(true, false)), ["pve01", "pve02", "pve03"]);
    assert.deepEqual(hostsWith(storages(false, false), { hosts: ["pve02"] }), ["pve02"]);
  });

  it("require one secret each, with a single key", () => {
    const plan = planCluster("sol", filesOf({ proxmox, clusters: { media: { id: 1 }, dev: { id: 3 } } }));
    assert.deepEqual(
      expectedSecrets(plan).map(({ neededBy, configKey }) => `${neededBy}: ${configKey}`),
      ["the downstream cluster media: downstreamProxmoxToken", "the downstream cluster dev: downstreamProxmoxToken"],
    );
  });

  it("approve kubelet certificates for the names of Cluster API's machines", () => {
    const clusters = { media: { id: 1, labels: { "metrics-server": "true" } } };
    const { downstream } = planCluster("sol", filesOf({ proxmox, clusters }));
    const values = (downstream?.platform ?? [])
      .filter(({ kind }) => kind === "ConfigMap")
      .flatMap(({ data }) => Object.values(data as Record<string, string>));
    const [, rule = ""] = /providerRegex: "(.*)"/.exec(values.join("\n")) ?? [];
    const regex = new RegExp(rule.replaceAll("{{ $name }}", "media"));
    const groups = (downstream?.clusters[0]?.steps ?? [])
      .flat()
      .filter(({ kind }) => kind === "TalosControlPlane" || kind === "MachineDeployment")
      .map(({ metadata }) => metadata.name);
    assert.equal(groups.length, 2);
    for (const group of groups) assert.match(`${group}-x7k2p-9fj4d`, regex);
    for (const name of ["mediacp01", "dev-workers-x7k2p", "media-workers-x7k2p.example.net"]) {
      assert.doesNotMatch(name, regex);
    }
  });

  it("use the registry mirrors of all clusters, and keep layers for Spegel", () => {
    const clusters = { media: { id: 1 }, dev: { id: 3, labels: { spegel: "true" } } };
    const counts = (shared: Record<string, unknown>) => {
      const { downstream } = planCluster("sol", { ...filesOf({ proxmox, clusters }), shared: testShared(shared) });
      const configurations = (downstream?.clusters ?? []).map(({ steps }) =>
        JSON.stringify(steps.flat().filter(({ kind }) => /^Talos(ControlPlane|ConfigTemplate)$/.test(kind))),
      );
      return ["https://mirror.example.net", "discard_unpacked_layers = false"].map((text) =>
        configurations.map((configuration) => configuration.split(text).length - 1),
      );
    };
    const registryMirrors = { "docker.io": ["https://mirror.example.net"] };
    // Once for control planes and once for workers.
    assert.deepEqual(counts({ registryMirrors }), [
      [2, 2],
      [0, 2],
    ]);
    assert.deepEqual(counts({}), [
      [0, 0],
      [0, 2],
    ]);
  });

  it("get add-ons by labels, with one profile for clusters with the same configuration", () => {
    const clusters = {
      media: { id: 1, labels: { "metrics-server": "true", "cert-manager": "true" } },
      dev: { id: 3, labels: { "cert-manager": "true" } },
    };
    const { downstream } = planCluster("sol", filesOf({ proxmox, clusters }));
    const profiles = (downstream?.platform ?? []).filter(({ kind }) => kind === "ClusterProfile");
    const selectors = Object.fromEntries(
      profiles.map(({ metadata, spec }) => [
        metadata.name,
        (spec as { clusterSelector: { matchLabels: Record<string, string> } }).clusterSelector.matchLabels,
      ]),
    );
    assert.deepEqual(selectors["downstream-cilium"], { cni: "cilium" });
    assert.deepEqual(selectors["downstream-cilium-objects"], { cni: "cilium" });
    assert.deepEqual(selectors["downstream-cert-manager"], { "cert-manager": "true" });
    for (const { name, cluster } of downstream?.clusters ?? []) {
      const labels = cluster.metadata.labels ?? {};
      assert.equal(labels.cni, "cilium", `${name} has the label of what it gets without being asked`);
      assert.equal(labels["cert-manager"], "true");
    }
  });

  it("use their own addresses in shared profiles", () => {
    const { downstream } = planCluster("sol", filesOf({ proxmox, clusters: { media: { id: 1 }, dev: { id: 3 } } }));
    const annotations = downstream?.clusters.map(({ cluster }) => cluster.metadata.annotations);
    assert.deepEqual(annotations, [
      { "orrery/id": "1", "orrery/load-balancers": "10.10.50.16/28", "orrery/asn": "4220101001" },
      { "orrery/id": "3", "orrery/load-balancers": "10.10.50.48/28", "orrery/asn": "4220101003" },
    ]);
    const objects = downstream?.platform.find(({ metadata }) => metadata.name === "downstream-cilium-objects");
    const text = (objects as unknown as { data: Record<string, string> }).data["objects.yaml"] ?? "";
    assert.match(text, /cidr: \{\{ index \.Cluster\.metadata\.annotations "orrery\/load-balancers" \}\}/);
    assert.match(text, /allowFirstLastIPs: "No"/, "without quotes, Kubernetes would read false");
    assert.match(text, /localASN: \{\{ index \.Cluster\.metadata\.annotations "orrery\/asn" \}\}/);
    assert.match(text, /peerASN: 4200001000\n\s+peerAddress: 10\.10\.40\.1\n/);
    assert.doesNotMatch(JSON.stringify(downstream?.platform), /990415|4199904150|240\.77|stand-in/);
  });

  it("are upgraded by one minor version at a time, and not downgraded", () => {
    const files = filesOf({ proxmox, clusters: { media: { id: 1, release: "next" } } });
    const { stable } = files.shared.releases;
    assert.ok(stable);
    files.shared.releases.next = stable;
    const [talos, kubernetes] = [stable.talos, stable.kubernetes].map((version) => Number(version.split(".")[1]));
    assert.ok(talos && kubernetes);
    const change = (talosSteps: number, kubernetesSteps: number) => {
      const running = { talos: `v1.${talos - talosSteps}`, kubernetes: `1.${kubernetes - kubernetesSteps}.1` };
      const deployed = { ...deployedIn(StoredResources.none), downstream: new Map([["media", running]]) };
      return problemLines(() => planCluster("sol", files, { deployed })).map((text) =>
        text.replace("Pulumi.sol.yaml: orrery:cluster.", ""),
      );
    };
    assert.deepEqual([change(0, 0), change(1, 1), change(0, 1)], [[], [], []]);
    const path = "downstream.clusters.media.release: cluster media runs";
    assert.deepEqual(change(0, 2), [
      `${path} Kubernetes 1.${kubernetes - 2}.1, which is upgraded one minor version at a time ` +
        `(found "next, with Kubernetes ${stable.kubernetes}", expected 1.${kubernetes - 2} or 1.${kubernetes - 1}; upgrade it to a release between them first)`,
    ]);
    assert.deepEqual(change(-1, 0), [
      `${path} Talos v1.${talos + 1}, which cannot be downgraded (found "next, with Talos ${stable.talos}", expected 1.${talos + 1} or 1.${talos + 2})`,
    ]);
  });

  it("keep their addresses, which no other cluster gets before they are deleted", () => {
    const [talos, kubernetes] = ["v1.12", "1.35.1"];
    const media = { talos, kubernetes, vip: "10.10.40.16", pods: "172.17.0.0/17" };
    const change = (clusters: object, network = {}) => {
      const deployed = { ...deployedIn(StoredResources.none), downstream: new Map([["media", media]]) };
      const lines = problemLines(() => planCluster("sol", filesOf({ proxmox, clusters, network }), { deployed }));
      return lines
        .filter((text) => text.includes("address"))
        .map((text) => text.replace("Pulumi.sol.yaml: orrery:cluster.downstream.clusters.", ""));
    };
    assert.deepEqual(change({ media: { id: 1 }, films: { id: 2 } }), []);
    const moved =
      /^media\.id: media would lose its API, .* \(found \d, expected the previous values, with 10\.10\.40\.16 /;
    assert.match(change({ media: { id: 2 } }).join("\n"), moved);
    assert.match(change({ media: { id: 1 } }, { clusterRange: "10.64.0.0/12" }).join("\n"), moved);
    assert.match(change({ films: { id: 1 } }).join("\n"), /^films\.id: media still has the addresses of this ID, /);
  });

  it("keep their VLAN and their gateway, because machines would lose their connections", () => {
    const gateway = "10.10.40.1";
    const media = { talos: "v1.12", kubernetes: "1.35.1", infrastructure: "proxmox", vlanId: 40, gateway };
    const change = (network: object) => {
      const deployed = { ...deployedIn(StoredResources.none), downstream: new Map([["media", media]]) };
      const files = filesOf({ proxmox, clusters: { media: { id: 1 }, dev: { id: 2 } }, network });
      return problemLines(() => planCluster("sol", files, { deployed })).filter((text) => text.includes("while media"));
    };
    assert.deepEqual(change({ vlanId: 41 }), [
      "Pulumi.sol.yaml: orrery:cluster.downstream.network.vlanId: cannot change while media exists, because its new machines could not reach the others (found 41, expected 40; to use another VLAN, remove the downstream clusters first)",
    ]);
    assert.deepEqual(change({ bridge: "vmbr1" }), []);
    assert.deepEqual(change({ gateway: "10.10.40.254" }), [
      'Pulumi.sol.yaml: orrery:cluster.downstream.network.gateway: cannot change while media exists, because its machines keep their gateway and would lose their connections (found "10.10.40.254", expected 10.10.40.1; to use another gateway, remove the downstream clusters first)',
    ]);
  });

  it("keep their VM network on Harvester for the same reason", () => {
    const games = { talos: "v1.12", kubernetes: "1.35.1", infrastructure: "harvester", vmNetwork: "default/vlan40" };
    const change = (network: string) => {
      const deployed = { ...deployedIn(StoredResources.none), downstream: new Map([["games", games]]) };
      const harvester = { server: "https://h.example.net", network, images: {}, sshKeyPair: "default/x" };
      const files = filesOf({ harvester, clusters: { games: { id: 1, infrastructure: "harvester" } } });
      return problemLines(() => planCluster("sol", files, { deployed })).filter((text) => text.includes("reach"));
    };
    assert.deepEqual(change("default/vlan41"), [
      'Pulumi.sol.yaml: orrery:cluster.downstream.harvester.network: cannot change while games exists, because its new machines could not reach the others (found "default/vlan41", expected default/vlan40; to use another network, remove the downstream clusters first)',
    ]);
    assert.deepEqual(change("default/vlan40"), []);
  });

  it("stay on their infrastructure, because the object with their addresses cannot be replaced", () => {
    const media = { talos: "v1.12", kubernetes: "1.35.1", infrastructure: "harvester" };
    const deployed = { ...deployedIn(StoredResources.none), downstream: new Map([["media", media]]) };
    const lines = problemLines(() =>
      planCluster("sol", filesOf({ proxmox, clusters: { media: { id: 1 } } }), { deployed }),
    );
    const place = "Pulumi.sol.yaml: orrery:cluster.downstream.clusters.media.infrastructure";
    assert.ok(
      lines.includes(
        `${place}: the machines of media cannot move while the cluster exists (found "proxmox", expected harvester; add another cluster, move the workloads, then remove this one)`,
      ),
      lines.join("\n"),
    );
  });

  it("have separate profiles for a different configuration, and for add-ons that depend on it", () => {
    const files = filesOf({ proxmox, clusters: { media: { id: 1 }, dev: { id: 3, release: "next" } } });
    const next = { ...files.shared.releases.stable, cilium: "1.18.5" } as (typeof files.shared.releases)[string];
    files.shared.releases.next = next;
    const { downstream } = planCluster("sol", files);
    const names = (downstream?.platform ?? [])
      .filter(({ kind }) => kind === "ClusterProfile")
      .map(({ metadata, spec }) => [metadata.name, (spec as { dependsOn?: string[] }).dependsOn ?? []]);
    assert.deepEqual(Object.fromEntries(names)["dev-cilium-objects"], ["dev-cilium"]);
    assert.deepEqual(Object.fromEntries(names)["downstream-cilium-objects"], ["downstream-cilium"]);
    assert.ok("downstream-gateway-api" in Object.fromEntries(names), "equal parts are still shared");
  });

  it("reject add-ons with a Secret that no tool provides", () => {
    const clusters = { media: { id: 1, labels: { "external-dns-cloudflare": "true" } } };
    const problems = (configured: object) =>
      problemsOf({ proxmox, clusters, addons: { "external-dns-cloudflare": configured } });
    assert.deepEqual(problems({}), [
      "downstream.clusters.media.labels: the add-on external-dns-cloudflare expects a Secret in media, which external-secrets in the management cluster creates (enable addons.external-secrets, or create the Secret yourself and set downstream.addons.external-dns-cloudflare.existingSecrets to true)",
    ]);
    assert.deepEqual(problems({ existingSecrets: true }), []);
  });

  it("report missing capabilities with the setting that applies to them", () => {
    const problems = (more: object) =>
      problemsOf({ proxmox, clusters: { media: { id: 1 } }, addons: { minio: { existingSecrets: true } }, ...more });
    const [storage] = problems({});
    assert.equal(
      storage,
      "downstream.addons.minio: needs default-storage-class, which no enabled add-on provides (enable harvester-csi, longhorn, openebs with defaultClass, proxmox-csi with storageClasses[0].default or rook-ceph-cluster, or name a class: downstream.addons.minio.settings.storageClass)",
    );
    assert.deepEqual(problems({ addons: { minio: { existingSecrets: true, settings: { storageClass: "nfs" } } } }), [
      'downstream.addons.minio.settings.storageClass: names a StorageClass that no enabled add-on creates (found "nfs"; add storage-class:nfs to downstream.provided if another tool creates it)',
    ]);
    assert.deepEqual(problems({ provided: ["default-storage-class"] }), []);
  });

  describe("with their own add-ons", () => {
    const clusters = {
      media: { id: 1, labels: { "cert-manager": "true", "metrics-server": "true" } },
      dev: { id: 3, addons: { "kubelet-csr-approver": true } },
      games: { id: 4, labels: { "cert-manager": "true" }, addons: { "cert-manager": false } },
    };
    const planned = (configured: Record<string, unknown>, changes: Record<string, unknown> = {}) =>
      planCluster("sol", filesOf({ proxmox, provided: ["default-storage-class"], ...configured }, changes))
        .downstream ?? assert.fail();
    const git = { repository: { url: "https://git.example.net/clusters.git" } };
    const byArgo = { addons: { ...addons, argocd: { settings: git }, "external-secrets": true } };
    const namesOf = (addons: readonly { name: string }[] = []) => addons.map(({ name }) => name);
    const selectorsOf = ({ platform }: ReturnType<typeof planned>) =>
      Object.fromEntries(
        platform.flatMap(({ kind, metadata, spec }) => {
          const { clusterSelector, generators } = (spec ?? {}) as {
            clusterSelector?: object;
            generators?: { clusters: { selector: object } }[];
          };
          const selector = kind === "ApplicationSet" ? generators?.[0]?.clusters.selector : clusterSelector;
          return selector ? [[metadata.name, selector]] : [];
        }),
      );

    it("do not affect other clusters, and can disable add-ons regardless of their labels", () => {
      const { addons: addonNames } = planned({ clusters });
      assert.deepEqual(
        Object.entries(addonNames).map(([name, each]) => [
          name,
          namesOf(each).filter((addon) => /cert-manager|csr-approver|metrics-server/.test(addon)),
        ]),
        [
          ["media", ["cert-manager", "kubelet-csr-approver", "metrics-server"]],
          ["dev", ["kubelet-csr-approver"]],
          ["games", []],
        ],
      );
    });

    it("have an installer with a digest if it was published for them", () => {
      const files = filesOf({ proxmox, provided: ["default-storage-class"], clusters: { dev: { id: 1 } } }, {});
      const installerOf = (installers?: string[]) => {
        const { downstream } = planCluster("sol", files, installers ? { installers } : {});
        return JSON.stringify(downstream?.clusters).match(/image: ([^\\]+)/)?.[1] ?? "";
      };
      const plain = installerOf();
      assert.match(plain, /:v[\d.]+$/);
      assert.equal(installerOf([`${plain}@sha256:${"0".repeat(64)}`]), `${plain}@sha256:${"0".repeat(64)}`);
      assert.equal(installerOf([`${plain}-other@sha256:${"0".repeat(64)}`]), plain);
    });

    for (const [engine, configured, changes] of [
      ["Sveltos", {}, {}],
      ["Argo CD", { platform: "argocd" }, byArgo],
    ] as const) {
      // The management cluster can have the same labels, but not this one.
      const scope = engine === "Sveltos" ? [{ key: "cluster.x-k8s.io/cluster-name", operator: "Exists" }] : [];
      const scoped = scope.length > 0 ? { matchExpressions: scope } : {};
      const notIn = (values: string[]) => [
        ...scope,
        { key: "cluster.x-k8s.io/cluster-name", operator: "NotIn", values },
      ];

      it(`by ${engine}: a label of one add-on does not enable another one`, () => {
        const selectors = selectorsOf(planned({ clusters, ...configured }, changes));
        assert.deepEqual(selectors["downstream-cert-manager"], {
          matchLabels: { "cert-manager": "true" },
          matchExpressions: notIn(["games"]),
        });
        assert.deepEqual(selectors["downstream-metrics-server"], {
          matchLabels: { "metrics-server": "true" },
          matchExpressions: notIn(["dev"]),
        });
        assert.deepEqual(selectors["downstream-kubelet-csr-approver"], {
          matchLabels: { "metrics-server": "true" },
          ...scoped,
        });
        assert.deepEqual(selectors["downstream-cilium"], { matchLabels: { cni: "cilium" }, ...scoped });
      });

      it(`by ${engine}: resources of other clusters stay unchanged if one cluster gets another configuration`, () => {
        const labels = { "cert-manager": "true" };
        const three = { media: { id: 1, labels }, dev: { id: 3, labels }, games: { id: 4, labels } };
        const own = {
          ...three,
          media: { ...three.media, addons: { cilium: { values: { debug: { enabled: true } } } } },
        };
        const before = Object.keys(selectorsOf(planned({ clusters: three, ...configured }, changes)));
        const after = selectorsOf(planned({ clusters: own, ...configured }, changes));
        assert.deepEqual(
          before.filter((name) => !(name in after)),
          [],
        );
        assert.deepEqual(after["downstream-cilium"], {
          matchLabels: { cni: "cilium" },
          matchExpressions: notIn(["media"]),
        });
        assert.ok("media-cilium" in after && !("dev-cilium" in after));
      });

      it(`by ${engine}: are selected by name if their labels would select something else`, () => {
        const dev = { id: 3, labels: { "metrics-server": "false" }, addons: { "kubelet-csr-approver": true } };
        const selectors = selectorsOf(planned({ clusters: { dev }, ...configured }, changes));
        assert.deepEqual(selectors["dev-kubelet-csr-approver"], {
          matchLabels: { "cluster.x-k8s.io/cluster-name": "dev" },
        });
      });

      it(`by ${engine}: merge settings and values into those of all clusters, by key`, () => {
        const cilium = { settings: { hubble: false }, values: { debug: { enabled: true, verbose: "flow" } } };
        const media = {
          id: 1,
          addons: { cilium: { settings: { hubble: true }, values: { debug: { enabled: false } } } },
        };
        const plan = planned(
          { addons: { cilium }, clusters: { media, dev: { id: 3, addons: { cilium: true } } }, ...configured },
          changes,
        );
        const valuesOf = (name: string) =>
          plan.addons[name]?.find((addon) => addon.name === "cilium")?.values as {
            debug: object;
            hubble: { relay?: { enabled: boolean } };
          };
        assert.deepEqual(valuesOf("media").debug, { enabled: false, verbose: "flow" });
        assert.deepEqual(valuesOf("dev").debug, { enabled: true, verbose: "flow" });
        assert.notDeepEqual(valuesOf("media").hubble, valuesOf("dev").hubble);
        const selectors = selectorsOf(plan);
        assert.deepEqual(selectors["downstream-cilium"], {
          matchLabels: { cni: "cilium" },
          matchExpressions: notIn(["dev"]),
        });
        assert.deepEqual(selectors["dev-cilium"], { matchLabels: { "cluster.x-k8s.io/cluster-name": "dev" } });
      });
    }

    it("only change the configuration of their own machines, also with Crossplane", () => {
      const monitoring = { "kube-prometheus-stack": { existingSecrets: true } };
      const machinesOf = (writeAs: string, own: object) => {
        const both = { media: { id: 1 }, games: { id: 4, addons: own } };
        const plan = planned({ clusters: both, writeAs }, { addons: { ...addons, crossplane: true } });
        return plan.clusters.map(({ tenant, steps }) => {
          const planes = tenant ?? steps.flat().find(({ kind }) => kind === "TalosControlPlane");
          return JSON.stringify(planes?.spec);
        });
      };
      for (const writeAs of ["cluster-api", "tenant-cluster"]) {
        const [media, games] = machinesOf(writeAs, {});
        const [mediaAfter, gamesAfter] = machinesOf(writeAs, monitoring);
        assert.equal(mediaAfter, media, "the machines of media stay");
        assert.notEqual(gamesAfter, games);
        assert.match(gamesAfter ?? "", /bind-address/);
        assert.doesNotMatch(mediaAfter ?? "", /bind-address/);
      }
    });

    it("are included in outputs: for all clusters only common add-ons", () => {
      const labels = { monitoring: "true", fluxcd: "true" };
      const problems = (configured: object) =>
        problemsOf({ proxmox, provided: ["default-storage-class"], ...configured });
      assert.deepEqual(problems({ clusters: { media: { id: 1 }, games: { id: 4, labels } } }), [
        "downstream.clusters.games.labels: the add-on kube-prometheus-stack expects a Secret in games, which external-secrets in the management cluster creates (enable addons.external-secrets, or create the Secret yourself and set downstream.clusters.games.addons.kube-prometheus-stack.existingSecrets to true)",
      ]);
      const games = { id: 4, addons: { "kube-prometheus-stack": true } };
      assert.deepEqual(problems({ clusters: { media: { id: 1 }, games } }), [
        "downstream.clusters.games.addons.kube-prometheus-stack: the add-on kube-prometheus-stack expects a Secret in games, which external-secrets in the management cluster creates (enable addons.external-secrets, or create the Secret yourself and set downstream.clusters.games.addons.kube-prometheus-stack.existingSecrets to true)",
      ]);
      assert.deepEqual(
        problemsOf({
          proxmox,
          clusters: { media: { id: 1 }, dev: { id: 3, addons: { minio: { existingSecrets: true } } } },
        }),
        [
          "downstream.clusters.dev.addons.minio: needs default-storage-class, which no enabled add-on provides (enable harvester-csi, longhorn, openebs with defaultClass, proxmox-csi with storageClasses[0].default or rook-ceph-cluster, or name a class: downstream.clusters.dev.addons.minio.settings.storageClass)",
        ],
      );
    });

    it("report errors with their path, in their own or in common settings", () => {
      const problems = (own: object, common: object = {}) =>
        problemsOf({ proxmox, addons: common, clusters: { media: { id: 1 }, dev: { id: 3, addons: own } } });
      assert.deepEqual(problems({ cilium: { settings: { hubbel: true }, values: { debgu: {} } } }), [
        'downstream.clusters.dev.addons.cilium.values.debgu: the chart has no such value (did you mean "debug"?)',
        'downstream.clusters.dev.addons.cilium.settings.hubbel: unknown key (did you mean "hubble"?)',
      ]);
      assert.deepEqual(problems({ cilium: { settings: { hubble: true } } }, { cilium: { values: { debgu: {} } } }), [
        'downstream.addons.cilium.values.debgu: the chart has no such value (did you mean "debug"?)',
      ]);
      assert.deepEqual(problems({ "metric-server": true }), [
        'downstream.clusters.dev.addons.metric-server: no such add-on in the catalogue (did you mean "metrics-server"?)',
      ]);
    });
  });

  describe("with add-ons from Argo CD", () => {
    const url = "https://git.example.net/clusters.git";
    const argo = { ...addons, sveltos: false, argocd: { settings: { repository: { url } } }, "external-secrets": true };
    const labels = { "cert-manager": "true" };
    const configured = { proxmox, platform: "argocd", clusters: { media: { id: 1, labels }, dev: { id: 3 } } };
    const planned = (downstream: unknown = configured) =>
      planCluster("sol", filesOf(downstream, { addons: argo })).downstream ?? assert.fail();

    it("ask for certificates of Hubble that end well before the three years of the job's CA", () => {
      const cilium = planned().platform.find(({ metadata }) => metadata.name === "downstream-cilium");
      assert.match(JSON.stringify(cilium), /certValidityDuration: 365\\n +method: cronJob/);
    });

    it("get them by the same labels, and are registered with them", () => {
      const { platform, clusters } = planned();
      const sets = platform.filter(({ kind }) => kind === "ApplicationSet");
      const selectors = sets.map(({ metadata, spec }) => {
        const [generator] = (spec as { generators: { clusters: { selector: { matchLabels: object } } }[] }).generators;
        return [metadata.name, generator?.clusters.selector.matchLabels];
      });
      assert.deepEqual(Object.fromEntries(selectors), {
        "downstream-gateway-api": { "gateway-api": "true" },
        "downstream-cilium": { cni: "cilium" },
        "downstream-cilium-objects": { cni: "cilium" },
        "downstream-cert-manager": { "cert-manager": "true" },
        "downstream-cert-manager-objects": { "cert-manager": "true" },
      });
      for (const { cluster, registration } of clusters) {
        const wish = registration.find(({ kind }) => kind === "ExternalSecret")?.spec as {
          target: { template: { metadata: Record<string, Record<string, string>> } };
        };
        const { labels: known, annotations } = wish.target.template.metadata;
        assert.deepEqual(known, { ...cluster.metadata.labels, "argocd.argoproj.io/secret-type": "cluster" });
        for (const [key, value] of Object.entries(cluster.metadata.annotations ?? {}))
          assert.equal(annotations?.[key], value);
      }
      assert.doesNotMatch(JSON.stringify(platform), /990415|4199904150|240\.77|stand-in/);
    });

    it("are compared on the server, because they are applied there", () => {
      const sets = planned().platform.filter(({ kind }) => kind === "ApplicationSet");
      assert.ok(sets.length > 0);
      for (const set of sets) assert.match(JSON.stringify(set), /compare-options":"ServerSideDiff=true"/);
    });

    it("have separate sets for a different configuration", () => {
      const files = filesOf(
        { ...configured, clusters: { media: { id: 1 }, "my-dev": { id: 3, release: "next" } } },
        { addons: argo },
      );
      const next = { ...files.shared.releases.stable, cilium: "1.18.5" } as (typeof files.shared.releases)[string];
      files.shared.releases.next = next;
      const sets = planCluster("sol", files).downstream?.platform.filter(({ kind }) => kind === "ApplicationSet") ?? [];
      const names = sets.map(({ metadata, spec }) => [
        metadata.name,
        (spec as { template: { metadata: { name: string } } }).template.metadata.name,
      ]);
      assert.equal(Object.fromEntries(names)["my-dev-cilium"], "{{ .name }}-cilium");
      assert.ok(
        "downstream-cilium" in Object.fromEntries(names) && "downstream-gateway-api" in Object.fromEntries(names),
      );
    });

    it("support TenantCluster objects, but not services for tenants", () => {
      const kindsWith = (more: object) => {
        const files = filesOf(
          { ...configured, writeAs: "tenant-cluster" },
          { addons: { ...argo, crossplane: true, ...more } },
        );
        const { interfaces = [] } = planCluster("sol", files).downstream ?? {};
        return interfaces
          .filter(({ kind }) => kind === "CompositeResourceDefinition")
          .map(({ metadata }) => metadata.name);
      };
      assert.deepEqual(kindsWith({}), ["tenantclusters.platform.orrery"]);
      assert.deepEqual(kindsWith({ sveltos: true }), [
        "tenantclusters.platform.orrery",
        "platformservices.platform.orrery",
      ]);
    });

    it("have no secrets in their plan", () => {
      const { platform, clusters, files } = planned();
      const objects = [...platform, ...clusters.flatMap(({ registration }) => registration)];
      assert.ok(objects.every(({ kind }) => kind !== "Secret"));
      assert.deepEqual(Object.keys(files), [
        "clusters/sol/downstream/downstream-cilium/Chart.yaml",
        "clusters/sol/downstream/downstream-cilium/templates/objects.yaml",
        "clusters/sol/downstream/downstream-cert-manager/Chart.yaml",
        "clusters/sol/downstream/downstream-cert-manager/templates/objects.yaml",
      ]);
    });

    it("reject features that require Sveltos, and a missing Argo CD", () => {
      assert.deepEqual(problemsOf({ ...configured, crossplane: true }, { addons: { ...argo, crossplane: true } }), [
        "downstream.crossplane: requires Sveltos, which installs the platform and the services of tenants (found true; set downstream.platform to sveltos)",
      ]);
      const capsule = {
        ...configured,
        domain: "example.net",
        clusters: { media: { id: 1, labels: { ...labels, capsule: "true" } } },
      };
      assert.deepEqual(problemsOf(capsule, { addons: argo }), [
        "downstream.kubeRoute: exposes capsule-proxy in clusters that have it, and requires Sveltos, which reads its address (enable addons.sveltos, or set it to none)",
      ]);
      assert.deepEqual(problemsOf({ ...capsule, kubeRoute: "none" }, { addons: argo }), []);
      assert.deepEqual(problemsOf(configured), [
        "downstream.clusters: have no network, because no engine in the management cluster installs their add-ons (enable addons.argocd)",
        'downstream.platform: requires external-secrets in the management cluster, which registers each cluster with Argo CD (found "argocd"; enable addons.external-secrets)',
      ]);
    });
  });

  const table: [string, unknown, Record<string, unknown>, string[]][] = [
    [
      "a cluster without a provider for its machines",
      { proxmox, clusters: { media: { id: 1 } } },
      { addons: {} },
      [
        "downstream.clusters: have no network, because no engine in the management cluster installs their add-ons (enable addons.sveltos)",
        'downstream.clusters.media.infrastructure: the management cluster has no provider that can create machines there (found "proxmox"; enable addons.cluster-api-operator, with proxmox in its settings.infrastructure)',
      ],
    ],
    [
      "a cluster on an undescribed Proxmox",
      { clusters: { media: { id: 1 } } },
      {},
      ["downstream.proxmox: is required for cluster media (expected url and tokenId)"],
    ],
    [
      "names and IDs of other clusters, and unknown releases",
      { proxmox, clusters: { luna: { id: 2, release: "stabel" } } },
      {},
      [
        'downstream.clusters.luna: is already the name of another cluster (found "luna", expected another name)',
        "downstream.clusters.luna.id: is the ID of a cluster with its own stack (found 2)",
        'downstream.clusters.luna.release: release does not exist (found "stabel", expected stable; did you mean "stable"?)',
      ],
    ],
    [
      "a minimum above the maximum, and unknown hosts",
      { proxmox: { ...proxmox, hosts: ["pve1"] }, clusters: { dev: { id: 1, workers: { min: 3, max: 1 } } } },
      {},
      [
        'downstream.proxmox.hosts[0]: host does not exist (found "pve1", expected pve01, pve02 or pve03; did you mean "pve01"?)',
        "downstream.clusters.dev.workers.max: is less than min (found 1, expected 3 or more)",
      ],
    ],
    [
      "a label that would assign a cluster to another one",
      { proxmox, clusters: { dev: { id: 1, labels: { "cluster.x-k8s.io/cluster-name": "media" } } } },
      {},
      [
        'downstream.clusters.dev.labels["cluster.x-k8s.io/cluster-name"]: is the label by which Cluster API finds the objects of a cluster (found "media", expected dev; remove it)',
      ],
    ],
    [
      "a machine of another cluster",
      { proxmox, clusters: { dev: { id: 1, replace: ["dev-workers-x7k2p", "media-workers-x7k2p"] } } },
      {},
      [
        'downstream.clusters.dev.replace[1]: is not a machine of dev (found "media-workers-x7k2p", expected a name such as dev-workers-x7k2p; to list them, run kubectl get machines --namespace dev)',
      ],
    ],
    [
      "a release without an image on Harvester",
      {
        harvester: { server: "https://h.example.net", network: "default/vlan40", images: {}, sshKeyPair: "default/x" },
        clusters: { dev: { id: 1, infrastructure: "harvester" } },
      },
      { addons: { ...addons, "cluster-api-operator": { settings: { infrastructure: ["harvester"] } } } },
      [
        "downstream.harvester.images.stable: is missing, but dev uses this release (expected an image on Harvester, as namespace/name)",
      ],
    ],
  ];
  it("refuse DNS servers that have only IPv6 addresses", () => {
    const network = { dnsServers: ["fd00::53"] };
    assert.deepEqual(problemsOf({ proxmox, network, clusters: { dev: { id: 1 } } }), [
      "downstream.network.dnsServers: has no IPv4 address, and downstream clusters have no IPv6 (expected DNS servers with IPv4 addresses)",
    ]);
  });

  for (const [what, downstream, changes, expected] of table) {
    it(`refuse ${what}`, () => assert.deepEqual(problemsOf(downstream, changes), expected));
  }

  it("reject a patch that Talos cannot use", () => {
    const problemsWith = (patch: object) => problemsOf({ proxmox, clusters: { media: { id: 1, patches: [patch] } } });
    assert.deepEqual(problemsWith({ machine: { sysctls: { "vm.swappiness": "1" } } }), []);
    assert.deepEqual(problemsWith({ machine: { time: { $patch: "delete" } } }), []);
    assert.deepEqual(problemsWith({ sysctls: { "vm.swappiness": "1" } }), [
      `downstream.clusters.media.patches[0].sysctls: "sysctls" is not a key of Talos' machine configuration (expected version, debug, persist, machine or cluster, or a document with apiVersion and kind; "sysctls" belongs in machine)`,
    ]);
    assert.deepEqual(problemsWith({ machine: { sysctl: { "vm.swappiness": "1" } } }), [
      'downstream.clusters.media.patches[0].machine.sysctl: Talos rejects it: unknown key (did you mean "sysctls"?)',
    ]);
  });

  it("check their configurations after all patches", () => {
    const problemsWith = (patch: object) => problemsOf({ proxmox, clusters: { media: { id: 1, patches: [patch] } } });
    const deletion = (flag: string) => ({ machine: { kubelet: { extraArgs: { [flag]: { $patch: "delete" } } } } });
    assert.deepEqual(problemsWith(deletion("rotate-server-certificates")), []);
    assert.match(
      problemsWith(deletion("v")).join(),
      /^downstream.clusters.media.patches\[0\]: Talos rejects it: cannot delete /,
    );
    const eviction = { machine: { kubelet: { extraConfig: { evictionSoft: { "memory.available": "1Gi" } } } } };
    assert.match(problemsWith(eviction).join(), /evictionSoft\["memory.available"\]: has no grace period/);
  });

  describe("cannot have the name of another namespace", () => {
    for (const [name, reason] of [
      ["kube-system", "a namespace of Kubernetes"],
      ["kube-node-lease", "a namespace of Kubernetes"],
      ["cert-manager", "the namespace of the add-on cert-manager"],
      ["minio", "the namespace of the add-on minio"],
      ["projectsveltos", "the namespace of the add-on sveltos"],
      ["mgmt", "the namespace of the add-on sveltos"],
      ["cilium-secrets", "the namespace of the add-on cilium"],
      ["edge", "the namespace of gateway:edge/public"],
    ] as const) {
      it(name, () =>
        assert.deepEqual(
          problemsOf({ proxmox, clusters: { [name]: { id: 1 } } }, { provided: ["gateway:edge/public"] }),
          [
            `downstream.clusters.${name}: is ${reason}, which would be deleted together with the cluster (found "${name}", expected a name that no namespace of the management cluster uses)`,
          ],
        ),
      );
    }

    it("can have all other names", () => {
      for (const name of ["media", "constructor", "kubelab"]) {
        assert.deepEqual(problemsOf({ proxmox, clusters: { [name]: { id: 1 } } }), []);
      }
    });
  });
});

import assert from "node:assert/strict";
import { secretsBundleOf } from "../../../../src/features/import/operations/secrets-bundle.ts";
import { versionsIn } from "../../../../src/operations/observed/configured-versions.ts";
import { generationOf } from "../../../../src/talos/config/checks/index.ts";
import { changedPaths } from "../../../../src/talos/config/configuration-diff.ts";
import { folded } from "../../../../src/talos/config/forms/fold.ts";
import { formOf, formOfNew } from "../../../../src/talos/config/forms/versions.ts";
import { printedConfiguration } from "../../../../src/talos/config/printed-configuration.ts";
import { generate } from "../../../../src/talos/config/talosctl-generate.ts";
import { document, findings, generatedDocuments, planned } from "./planned.ts";

const next = { release: "next" };
const withWorker = { ...next, workers: { wk: { count: 1 } } };
const deleted = { $patch: "delete" };
const role = "node-role.kubernetes.io/control-plane";

/** Returns the validated documents of a control plane by kind; `main` is the main document. */
function byKind(controlPlanePatches: object[], form = "v1.14", value: object = {}) {
  const documents = generatedDocuments({ ...withWorker, ...value, machine: { controlPlanePatches } }, undefined, form);
  return Object.fromEntries(documents.map((each) => [each.kind ?? "main", each]));
}

describe("the form of a cluster's configurations", () => {
  it("is that of its first Talos version", () => {
    assert.equal(formOf("v1.14.1", formOfNew("v1.14.1")), "v1.14");
    assert.equal(formOf("v1.14.1", formOfNew("v1.13.9")), "v1.13.9");
    assert.equal(formOf("v1.15.0", formOfNew("v1.15.0")), "v1.14");
  });

  it("stays the older one if the provider has generated the configurations of Talos 1.14", () => {
    assert.equal(formOf("v1.14.1", "v1.14.1"), "v1.13");
    assert.equal(formOf("v1.14.1", "v1.3"), "v1.13");
  });
});

describe("the documents of Talos 1.14", () => {
  const machine = {
    scheduleOnControlPlanes: true,
    exposeControlPlaneMetrics: true,
    certificateNames: ["api.example.net"],
    searchDomains: ["example.net"],
    auditPolicy: { apiVersion: "audit.k8s.io/v1", kind: "Policy", rules: [{ level: "None" }] },
    patches: [
      { machine: { kubelet: { extraArgs: { v: "4" }, clusterDNS: ["10.96.0.53"] }, nodeAnnotations: { a: "b" } } },
      { cluster: { acceptedCAs: [{ crt: btoa("-----BEGIN CERTIFICATE-----\nAA==\n-----END CERTIFICATE-----\n") }] } },
    ],
    controlPlanePatches: [
      {
        machine: { nodeTaints: { dedicated: "x:NoSchedule" } },
        cluster: {
          apiServer: {
            admissionControl: [{ name: "PodSecurity", configuration: { exemptions: { namespaces: ["storage"] } } }],
          },
          scheduler: { resources: { requests: { cpu: "100m" } } },
        },
      },
    ],
  };

  for (const [name, value] of Object.entries({ "no settings": {}, "many settings": { machine } })) {
    it(`mean the same as the older form, with ${name}`, () => {
      for (const node of ["solcp01", "solwk01"]) {
        const [older = [], newer = []] = ["v1.13", "v1.14"].map((form) =>
          generatedDocuments({ ...withWorker, ...value }, node, form),
        );
        assert.deepEqual(Object.keys(newer[0].cluster), node === "solcp01" ? ["token", "etcd"] : ["token"]);
        assert.equal(newer[0].machine.kubelet, undefined);
        // Discovery has no older key here, and the others have no effect, or the default value.
        const others = node === "solcp01" ? ["cluster.coreDNS"] : ["cluster.network.cni", "cluster.proxy"];
        assert.deepEqual(changedPaths(older[0], folded(newer)[0]).sort(), [...others, "cluster.discovery"].sort());
      }
    });
  }

  it("keep the label and the taint of a control plane, unless it runs ordinary pods", () => {
    const { KubeNodeConfig: node } = byKind([{ machine: { nodeLabels: deleted, nodeTaints: deleted } }]);
    assert.deepEqual([node.labels, node.taints], [{ [role]: "" }, { [role]: "NoSchedule" }]);
    const alone = generatedDocuments(next).find(({ kind }) => kind === "KubeNodeConfig");
    assert.deepEqual([alone.labels[role], alone.taints?.[role]], ["", undefined]);
  });

  it("have no Flannel and no kube-proxy with Cilium, and both without it", () => {
    const cilium = byKind([]);
    assert.deepEqual([cilium.KubeFlannelCNIConfig, cilium.KubeProxyConfig.enabled], [undefined, false]);
    const flannel = byKind([], "v1.14", { provided: ["cni"], addons: { cilium: false } });
    assert.deepEqual([flannel.KubeFlannelCNIConfig.backendType, flannel.KubeProxyConfig.enabled], ["vxlan", undefined]);
  });

  it("give way to the older keys of a component that needs one of them", () => {
    const mount = { destination: "/var/lib/x", type: "bind", source: "/var/lib/x", options: ["bind"] };
    const { main, ...others } = byKind([
      { machine: { kubelet: { extraMounts: [mount] } } },
      { cluster: { apiServer: { extraArgs: { "oidc-issuer-url": "https://id.example.net" } } } },
    ]);
    assert.deepEqual(main.machine.kubelet.extraMounts, [mount]);
    assert.equal(main.machine.kubelet.image, "ghcr.io/siderolabs/kubelet:v1.36.8");
    assert.equal(main.cluster.apiServer.admissionControl[0].name, "PodSecurity");
    assert.ok(others.KubeNodeConfig.nodeIP && others.KubeSchedulerConfig);
    assert.deepEqual([others.KubeletConfig, others.KubeAuthenticationConfig], [undefined, undefined]);
  });

  it("are accepted by a cluster with the older form, which only changes it where it must", () => {
    const jwt = { configuration: { anonymous: { enabled: false }, jwt: [] } };
    const { main, ...others } = byKind(
      [
        document("KubeletConfig", { config: { maxPods: 200 } }),
        document("KubeAuthenticationConfig", jwt),
        document("SysctlConfig", { params: { "vm.swappiness": "1" } }),
        document("ResolverConfig", { nameservers: [{ address: "9.9.9.9", protocol: "DoT", tlsServerName: "q.net" }] }),
      ],
      "v1.13",
    );
    assert.equal(main.machine.kubelet.extraConfig.maxPods, 200);
    assert.deepEqual([others.KubeletConfig, main.cluster.apiServer], [undefined, undefined]);
    assert.equal(others.KubeAPIServerConfig.extraArgs["enable-aggregator-routing"], "true");
    assert.deepEqual(others.KubeAuthenticationConfig.configuration, jwt.configuration);
    assert.deepEqual(others.SysctlConfig.params, { "vm.swappiness": "1" });
    assert.deepEqual(
      others.ResolverConfig.nameservers.map(({ address }: { address: string }) => address),
      ["9.9.9.9"],
    );
  });

  it("are merged with Orrery's settings like the older keys", () => {
    const exemptions = { namespaces: ["kube-system", "storage"] };
    const found = byKind([
      document("KubeAdmissionControlConfig", { name: "PodSecurity", configuration: { exemptions } }),
      document("KubeNetworkConfig", { nodeCIDRMaskSizeIPv4: 25 }),
      document("KubeAuditPolicyConfig", deleted),
      document("TimeSyncConfig", { ntp: { servers: ["time.example.net"], useNTS: true } }),
    ]);
    assert.deepEqual(found.KubeAdmissionControlConfig.configuration.exemptions.namespaces, exemptions.namespaces);
    assert.equal(found.KubeControllerManagerConfig.extraArgs["node-cidr-mask-size-ipv4"], "25");
    assert.equal(found.KubeAuditPolicyConfig, undefined);
    assert.deepEqual(found.TimeSyncConfig.ntp, { servers: ["time.example.net"], useNTS: true });
  });

  it("can repeat what Orrery sets", () => {
    const nodeIP = { validSubnets: ["192.168.1.0/24"] };
    const controlPlanePatches = [
      document("KubeNodeConfig", { nodeIP, taints: { [role]: deleted } }),
      document("KubeFlannelCNIConfig", deleted),
      document("KubeProxyConfig", { enabled: false }),
      document("KubeNetworkConfig", { podSubnets: ["172.16.0.0/16"] }),
    ];
    assert.deepEqual(generatedDocuments({ ...next, machine: { controlPlanePatches } }), generatedDocuments(next));
  });

  it("can set the name servers of an earlier release", () => {
    const patches = [document("ResolverConfig", { nameservers: [{ address: "9.9.9.9" }] })];
    assert.deepEqual(generatedDocuments({ machine: { patches } })[0].machine.network.nameservers, ["9.9.9.9"]);
  });

  it("lose all admission plug-ins if a patch deletes the older list", () => {
    const found = byKind([{ cluster: { apiServer: { admissionControl: deleted } } }]);
    assert.deepEqual([found.KubeAdmissionControlConfig, found.main.cluster.apiServer], [undefined, undefined]);
  });

  it("contain the secrets and versions that the older form has, and are printed without them", () => {
    const { plan } = planned(withWorker);
    assert.ok(plan);
    const [node] = plan.facts.nodes;
    assert.ok(node);
    const [older = "", newer = ""] = ["v1.13", "v1.14"].map(
      (format) => generate({ ...generationOf(plan.facts, node), format }, []).text,
    );
    assert.ok(secretsBundleOf(newer, "") === secretsBundleOf(older, ""));
    assert.deepEqual(versionsIn(newer), versionsIn(older));
    for (const each of plan.facts.nodes) {
      const printed = printedConfiguration({ ...plan, requirements: [] }, each, "installer:v1");
      assert.doesNotMatch(printed, /BEGIN|[A-Za-z0-9+/_-]{43}=/);
    }
  });
});

describe("mistakes in the documents of Talos 1.14", () => {
  const mistakes: [object[], RegExp][] = [
    [[document("KubeletConfig", { image: "x:v1" })], /^\[0\]\.image: is the Kubernetes version of the release/],
    [[document("KubeletConfig", deleted)], /^\[0\]: removes machine\.kubelet/],
    [[document("KubeFlannelCNIConfig", { backendType: "host-gw" })], /^\[0\]: is the network plugin/],
    [[document("KubeAPIServerCAConfig", { issuingCA: { cert: "x" } })], /^\[0\]\.issuingCA: is a secret/],
    [[document("SysctlConfig", { params: { "net.ipv4.ip_forward": "0" } })], /^\[0\]\.params\[.*stops the network/],
    [[document("KubeletConfig", { extraArgs: { "--v": "4" } })], /^\[0\]\.extraArgs.*two more dashes/],
    [[document("KubeletConfig", { clusterDNS: "10.96.0.10" })], /^\[0\]\.clusterDNS: .*must be a list/],
    [[document("KubeletConfig", { extraMounts: [{ type: "bind" }] })], /^\[0\]\.extraMounts: .*unknown key/],
    [[document("KubletConfig", {})], /^\[0\]\.kind: .*did you mean "?KubeletConfig/],
  ];
  for (const [patches, expected] of mistakes) {
    it(`are reported at their place: ${expected.source}`, () => {
      const found = findings(patches, next);
      assert.equal(found.length, 1, found.join("\n"));
      assert.match(found[0] ?? "", expected);
    });
  }

  it("name a component that needs both forms", () => {
    const controlPlanePatches = [document("KubeAuthorizerConfig", { name: "node", type: "Node" })];
    const oidc = { issuerUrl: "https://id.example.net", clientId: "kubernetes" };
    const { problems } = planned({ ...next, machine: { controlPlanePatches, oidc } });
    assert.match(problems.join("\n"), /^machine\.controlPlanePatches\[0\]: .*only exists as an older key/s);
  });

  it("are refused by an older release, with the older key", () => {
    assert.match(
      findings([document("SysctlConfig", { params: {} })]).join(),
      /needs Talos 1\.14, but the release has v1\.13\.9.*set machine\.sysctls/,
    );
  });
});

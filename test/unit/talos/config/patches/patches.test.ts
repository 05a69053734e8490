import assert from "node:assert/strict";
import { document, planned } from "../planned.ts";

function problems(value: Record<string, unknown>): string[] {
  return planned({ controlPlanes: {}, workers: { wk: {} }, ...value }).problems;
}

/** Returns the problems of a patch, without its path. */
function patched(patch: object, key = "workerPatches"): string[] {
  return problems({ machine: { [key]: [patch] } }).map((line) => line.replace(`machine.${key}[0]`, ""));
}

describe("patches that Talos rejects", () => {
  const cases: [patch: object, says: string][] = [
    [
      { machine: { kubelet: { extraArg: { v: "4" } } } },
      '.machine.kubelet.extraArg: Talos rejects it: unknown key (did you mean "extraArgs"?)',
    ],
    [
      { machine: { kubelet: { extraArgs: ["v=4"] } } },
      ".machine.kubelet.extraArgs: Talos rejects it: must be keys and values",
    ],
    [{ machine: { certSANs: "kube.example.net" } }, ".machine.certSANs: Talos rejects it: must be a list"],
    [
      { machine: { time: { bootTimeout: 5 } } },
      '.machine.time.bootTimeout: Talos rejects it: must be a duration such as "30s"',
    ],
    [
      { machine: { kernel: { modules: ["zfs"] } } },
      ".machine.kernel.modules[0]: Talos rejects it: must be keys and values",
    ],
    [
      { machine: { nodeLabels: { role: "a b" } } },
      ': Talos rejects it: invalid machine node labels; label value "a b" is invalid',
    ],
    [
      document("VolumeConfig", { name: "EPHEMERAL", provisioning: { maxSize: "10X" } }),
      ".provisioning.maxSize: Talos rejects it: unhandled size name: x",
    ],
    [
      document("NetworkRuleConfig", { name: "a", portSelector: { ports: ["ssh"] } }),
      '.portSelector.ports[0]: Talos rejects it: invalid port range: "ssh"',
    ],
    [
      { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "a" } },
      '.kind: is not a configuration document of Talos (found "ConfigMap"; objects of Kubernetes belong in cluster.inlineManifests of machine.controlPlanePatches)',
    ],
    [{ machine: null }, ".machine: is empty (indent the keys below it further)"],
    [
      { op: "add", path: "/machine/env", value: {} },
      ": is a JSON patch (expected a strategic merge patch such as { machine: { ... } }; write { machine: { env: <value> } })",
    ],
    [
      { machine: { kubelet: { nodeIP: { validSubnets: ["10.0.0.0/8"] } } } },
      ".machine.kubelet.nodeIP: is the range of the node's addresses (remove it from the patch and set network)",
    ],
  ];
  for (const [patch, says] of cases) {
    it(says, () => assert.deepEqual(patched(patch), [says]));
  }

  it("include a volume that is not a system volume", () => {
    // The list depends on the version of talosctl.
    assert.match(
      patched(document("VolumeConfig", { name: "DATA" })).join(),
      /^: Talos rejects it: only \["STATE" "EPHEMERAL" "IMAGECACHE"[ "A-Z]*\] volumes are supported$/,
    );
  });

  it("are reported with the correct path for patches of control planes", () => {
    assert.deepEqual(patched({ cluster: { etcd: { extraArgs: { a: "b" } } } }, "patches"), [
      ": Talos rejects it: etcd config is only allowed on control plane machines (move it to machine.controlPlanePatches)",
    ]);
  });

  it("are found among valid ones", () => {
    const wrong = { machine: { foo: 1 } };
    const right = { machine: { sysctls: { "vm.swappiness": "1" } } };
    const found = problems({
      machine: { patches: [right, wrong], controlPlanePatches: [wrong], workerPatches: [right] },
      nodes: { patches: [right] },
      workers: { wk: { count: 3, patches: [wrong] } },
      overrides: { solwk01: { patches: [right, right, wrong] } },
    });
    assert.deepEqual(found, [
      "machine.patches[1].machine.foo: Talos rejects it: unknown key",
      "machine.controlPlanePatches[0].machine.foo: Talos rejects it: unknown key",
      "workers.wk.patches[0].machine.foo: Talos rejects it: unknown key",
      "overrides.solwk01.patches[2].machine.foo: Talos rejects it: unknown key",
    ]);
  });

  it("are reported for selectors of volumes", () => {
    const volume = { name: "data", diskMatch: "!system_disk", minSizeGiB: 10 };
    const found = (changes: object) =>
      problems({ workers: { wk: { count: 1, userVolumes: [{ ...volume, ...changes }] } } });
    assert.deepEqual(found({}), [
      "workers.wk.userVolumes[0].diskMatch: matches no disk of solwk01, which only has a system disk (set dataDisksGiB to add a disk)",
    ]);
    const twice = { count: 1, dataDisksGiB: [50], userVolumes: [volume, { ...volume, name: "logs" }] };
    assert.deepEqual(problems({ workers: { wk: twice } }), [
      "workers.wk.userVolumes[1].diskMatch: matches no free disk of solwk01, because each volume without maxSizeGiB takes the rest of one (set dataDisksGiB to add a disk)",
    ]);
    const limited = { ...twice, userVolumes: [volume, { ...volume, name: "logs", maxSizeGiB: 20 }] };
    assert.deepEqual(problems({ workers: { wk: limited } }), []);
    const place = "workers.wk.userVolumes[0]";
    const examples = '(for example !system_disk, disk.size > 100u * GB, or disk.serial == "S64DNX0R")';
    assert.deepEqual(found({ diskMatch: "disk.size > 100GB" }), [
      `${place}.diskMatch: Talos rejects it: disk selector is invalid: Syntax error: extraneous input 'GB' expecting <EOF> ${examples}`,
    ]);
    assert.deepEqual(found({ diskMatch: "disk.kind == 'nvme'" }), [
      `${place}.diskMatch: Talos rejects it: disk selector is invalid: undefined field 'kind' ${examples}`,
    ]);
  });
});

describe("patches that override settings of the program", () => {
  const cases: [patch: object, says: string][] = [
    [
      { machine: { token: "a" } },
      ".machine.token: is a secret of the cluster, which is created once and must never change (remove it from the patch)",
    ],
    [
      { cluster: { secret: "a" } },
      ".cluster.secret: is a secret of the cluster, which is created once and must never change (remove it from the patch)",
    ],
    [
      { cluster: { ca: { crt: "a", key: "b" } } },
      ".cluster.ca: is a secret of the cluster, which is created once and must never change (remove it from the patch)",
    ],
    [
      { cluster: { controlPlane: { endpoint: "https://10.0.0.1:6443" } } },
      ".cluster.controlPlane: is the address of the Kubernetes API (remove it from the patch and set network)",
    ],
    [
      { cluster: { network: { podSubnets: ["10.244.0.0/16"] } } },
      ".cluster.network.podSubnets: is the range of the pods (remove it from the patch and set network)",
    ],
    [
      { cluster: { network: { cni: { name: "flannel" } } } },
      ".cluster.network.cni: is the network plugin, and Orrery installs Cilium (remove it from the patch)",
    ],
    [
      { cluster: { proxy: { disabled: false } } },
      ".cluster.proxy: is kube-proxy, which Cilium replaces (remove it from the patch)",
    ],
    [
      { cluster: { apiServer: { image: "registry.k8s.io/kube-apiserver:v1.30.0" } } },
      ".cluster.apiServer.image: is the Kubernetes version of the release (remove it from the patch and set releases in orrery:shared)",
    ],
    [
      { machine: { network: { hostname: "a" } } },
      ".machine.network.hostname: is the name of the node (remove it from the patch and set overrides.<node>.name or metal[].name)",
    ],
    [
      { machine: { install: { image: "a" } } },
      ".machine.install.image: is the installer of the release (remove it from the patch and set releases in orrery:shared, or installer, extensions, secureBoot and overlay of the node)",
    ],
    [
      { machine: { install: { disk: "/dev/sdb" } } },
      ".machine.install.disk: is the disk that Talos is installed on (remove it from the patch: Orrery selects the system disk of a VM by its bus path, and bare-metal machines have installDisk)",
    ],
    [
      { machine: { features: { kubePrism: { enabled: false } } } },
      ".machine.features.kubePrism: is the load balancer that Cilium reaches the API through (remove it from the patch)",
    ],
    [
      { machine: { sysctls: { "net.ipv4.ip_forward": "0" } } },
      '.machine.sysctls["net.ipv4.ip_forward"]: stops the network of the pods (found "0", expected 1)',
    ],
    [
      { machine: { $patch: "delete" } },
      ".machine.$patch: removes machine.token, which is a secret of the cluster, which is created once and must never change (remove single keys only)",
    ],
    [
      document("HostnameConfig", { hostname: "a" }),
      '.kind: sets the name of the node, which Orrery sets itself (found "HostnameConfig"; remove the document and set overrides.<node>.name or metal[].name)',
    ],
  ];
  for (const [patch, says] of cases) {
    it(says, () => assert.deepEqual(patched(patch, "patches"), [says]));
  }

  it("are accepted if they match the program's own values", () => {
    assert.deepEqual(
      patched({
        machine: { sysctls: { "net.ipv4.ip_forward": "1" } },
        cluster: { proxy: { disabled: true }, network: { cni: { name: "none" } } },
      }),
      [],
    );
  });
});

describe("files in patches", () => {
  const cases: [file: object, says: string][] = [
    [
      { path: "/etc/hosts.local", op: "create", permissions: 0o644 },
      '.machine.files[0].path: is a place where Talos cannot create files, and nodes would not boot (found "/etc/hosts.local", expected a path below /var)',
    ],
    [
      { path: "/var/a", permissions: 0o644 },
      ".machine.files[0].op: is not valid (found nothing, expected create, append, overwrite)",
    ],
    [
      { path: "/var/a", op: "create", permissions: 644 },
      ".machine.files[0].permissions: is read as a decimal number, which gives other permissions (found 644; write 0o644)",
    ],
  ];
  for (const [file, says] of cases) {
    it(says, () => {
      assert.deepEqual(patched({ machine: { files: [{ content: "a", ...file }] } }), [says]);
    });
  }
});

describe("manifests in patches", () => {
  const cases: [cluster: object, says: string[]][] = [
    [
      { extraManifests: ["https://example.net/a.yaml"], inlineManifests: [{ name: "a", contents: "kind: Namespace" }] },
      [],
    ],
    [
      { extraManifests: ["example.net/a.yaml"] },
      [
        '.cluster.extraManifests[0]: is not valid (found "example.net/a.yaml", expected the URL of a manifest with https://)',
      ],
    ],
    [
      { inlineManifests: [{ name: "a", contents: "kind: [" }] },
      [".cluster.inlineManifests[0].contents: is not valid YAML (expected text with apiVersion, kind and metadata)"],
    ],
    [
      { inlineManifests: [{ name: "a", contents: "apiVersion: v1" }] },
      [
        ".cluster.inlineManifests[0].contents: has no Kubernetes object (expected text with apiVersion, kind and metadata)",
      ],
    ],
  ];
  for (const [cluster, says] of cases) {
    it(says[0] ?? "are accepted", () => assert.deepEqual(patched({ cluster }, "controlPlanePatches"), says));
  }
});

describe("two taints with the same key", () => {
  const taints = ["NoSchedule", "NoExecute"].map((effect) => ({ key: "dedicated", effect }));

  it("are refused once for all control planes", () => {
    assert.deepEqual(problems({ nodes: { taints } }), [
      'nodes.taints[1].key: is used twice, but Talos sets one taint per key on a control plane (found "dedicated"; remove one of the taints, or use another key)',
    ]);
  });

  it("are refused for a bare-metal control plane", () => {
    const metal = [{ name: "solbm01", role: "controlplane", suffix: 13, installDisk: "/dev/sda", taints }];
    assert.deepEqual(problems({ controlPlanes: { count: 2 }, metal }), [
      'metal[0].taints[1].key: is used twice, but Talos sets one taint per key on a control plane (found "dedicated"; remove one of the taints, or use another key)',
    ]);
  });

  it("are accepted if only workers get them", () => {
    assert.deepEqual(problems({ nodes: { taints }, controlPlanes: { taints: [] } }), []);
  });
});

describe("settings that Kubernetes rejects", () => {
  const cases: [value: Record<string, unknown>, says: string[]][] = [
    [{ workers: { wk: { labels: { "node-role.kubernetes.io/worker": "" } } } }, []],
    [
      { nodes: { labels: { "kubernetes.io/hostname": "a" } } },
      [
        'nodes.labels["kubernetes.io/hostname"]: is a label that Kubernetes does not allow a worker to set on itself (remove it: the kubelet sets it)',
      ],
    ],
    [
      { nodes: { sysctls: { "net.ipv4.ip_forward": "0" } } },
      ['nodes.sysctls["net.ipv4.ip_forward"]: stops the network of the pods (found "0", expected 1)'],
    ],
    [
      { machine: { patches: [{ machine: { nodeLabels: { "node-role.kubernetes.io/worker": "" } } }] } },
      [
        'machine.patches[0].machine.nodeLabels["node-role.kubernetes.io/worker"]: is a label that Kubernetes does not allow a worker to set on itself (move it to `labels` of the pool or the node, which Orrery sets as an administrator)',
      ],
    ],
    [
      {
        workers: {
          wk: {
            count: 1,
            dataDisksGiB: [100],
            userVolumes: [{ name: "a", diskMatch: "!system_disk", minSizeGiB: 100 }],
          },
        },
      },
      [
        "workers.wk.userVolumes[0].minSizeGiB: does not fit on any disk of solwk01 (found 100, expected less than 100; set dataDisksGiB to add a disk)",
      ],
    ],
    [
      { controlPlanes: { cores: 1 } },
      [
        "controlPlanes.cores: too few cores for the control plane node solcp01: below Talos' minimum; this also affects solcp02, solcp03 (found 1, expected 2 or more; 2 by default)",
      ],
    ],
    // Talos sets the labels of control planes with administrator permissions.
    [{ controlPlanes: { labels: { "node-role.kubernetes.io/infra": "" } } }, []],
    [{ workers: { wk: { labels: { "node.kubernetes.io/role": "a" } } } }, []],
  ];
  for (const [value, says] of cases)
    it(says[0] ?? JSON.stringify(value), () => assert.deepEqual(problems(value), says));
});

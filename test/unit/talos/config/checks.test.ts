// biome-ignore-all lint/suspicious/noTemplateCurlyInString: patches contain variables of other tools
import assert from "node:assert/strict";
import { document, findings, planned } from "./planned.ts";

type Case = [patch: object, says: string[], value?: Record<string, unknown>];

function check(cases: Case[]) {
  for (const [patch, says, value] of cases) {
    it(says[0] ?? `accepts ${JSON.stringify(patch)}`, () => assert.deepEqual(findings([patch].flat(), value), says));
  }
}

const kubelet = (settings: object) => ({ machine: { kubelet: settings } });
const files = (...list: object[]) => ({ machine: { files: list.map((file) => ({ content: "", ...file })) } });
const fails = "so the kubelet would not start";

describe("configurations that Talos validates, but cannot boot with", () => {
  const config = "[0].machine.kubelet.extraConfig";
  check([
    [
      files({ path: "/etc/cri/conf.d/30-more.part", op: "create" }),
      [
        '[0].machine.files[0].path: is a place where Talos cannot create files, and nodes would not boot (found "/etc/cri/conf.d/30-more.part", expected /etc/cri/conf.d/20-customization.part)',
      ],
    ],
    [
      files({ path: "/var/etc/a", op: "append" }),
      [
        '[0].machine.files[0].op: needs an existing file, so a new node would not boot (found "append", expected create)',
      ],
    ],
    [
      files({ path: "/etc/motd", op: "overwrite" }),
      [
        'warning: [0].machine.files[0].path: is not a file of Talos; nodes only boot if an extension provides it (found "/etc/motd")',
      ],
    ],
    [
      files(
        { path: "/var/a", op: "create" },
        { path: "/var/a", op: "append" },
        { path: "/etc/nfsmount.conf", op: "overwrite" },
      ),
      [],
    ],
    [
      kubelet({ extraMounts: [{ destination: "/data", source: "/mnt/data", type: "bind" }] }),
      [
        '[0].machine.kubelet.extraMounts[0].source: is a folder that Talos cannot create, and the kubelet would not start (found "/mnt/data", expected a folder below /var)',
      ],
    ],
    [
      kubelet({ extraConfig: { evictionSoft: { "memory.available": "1Gi" } } }),
      [
        `${config}.evictionSoft["memory.available"]: has no grace period, ${fails} (set evictionSoftGracePeriod for memory.available, for example to 1m30s)`,
      ],
    ],
    [
      [
        kubelet({ extraConfig: { evictionSoft: { "memory.available": "1Gi" } } }),
        kubelet({ extraArgs: { "eviction-soft-grace-period": "memory.available=1m" } }),
      ],
      [],
    ],
    [
      kubelet({ extraArgs: { "eviction-hard": "memory.free<1Gi" } }),
      [
        `[0].machine.kubelet.extraArgs.eviction-hard: is not an eviction signal, ${fails} (found "memory.free", expected a signal such as memory.available, nodefs.available or imagefs.inodesFree)`,
      ],
    ],
    [
      kubelet({ extraConfig: { imageMaximumGCAge: "7d", maxPod: 200, podsPerCore: "10" } }),
      [
        `${config}.imageMaximumGCAge: is not valid, ${fails} (found "7d", expected a duration such as "90s" or "24h")`,
        `${config}.maxPod: is not a setting of the kubelet, ${fails} (did you mean "maxPods" or "evictionMaxPodGracePeriod"?)`,
        `${config}.podsPerCore: is not valid, ${fails} (found "10", expected a whole number without quotes)`,
      ],
    ],
    [
      kubelet({
        extraConfig: { serializeImagePulls: true, imageGCHighThresholdPercent: 70, shutdownGracePeriod: "5s" },
      }),
      [
        `${config}.serializeImagePulls: contradicts maxParallelImagePulls: 5, ${fails} (set maxParallelImagePulls to 1)`,
        `${config}.imageGCHighThresholdPercent: leaves the low threshold of 80 not below the high threshold of 70, ${fails} (set both thresholds)`,
        `${config}.shutdownGracePeriod: leaves critical pods 10s of a shutdown that takes 5s, ${fails} (set shutdownGracePeriod and shutdownGracePeriodCriticalPods)`,
      ],
    ],
    [kubelet({ extraConfig: { serializeImagePulls: true, maxParallelImagePulls: 1, maxPods: 250 } }), []],
    [
      {
        cluster: {
          apiServer: { extraArgs: { "--event-ttl": "1h" } },
          etcd: { extraArgs: { "data-dir": "/var/etcd" } },
        },
      },
      [
        "[0].cluster.apiServer.extraArgs.--event-ttl: gets two more dashes from Talos, so the API server would not start (write event-ttl)",
        "[0].cluster.etcd.extraArgs.data-dir: is a flag that Talos sets itself, so etcd would not start (remove it from the patch)",
      ],
    ],
    [
      { machine: { disks: [{ device: "/dev/sdb", partitions: [{ mountpoint: "/var/mnt/data" }] }] } },
      [
        '[0].machine.disks[0].device: is not a data disk of solcp01, and the node would not boot (found "/dev/sdb"; set dataDisksGiB and userVolumes instead)',
      ],
    ],
  ]);
});

describe("patches that need something else", () => {
  const noDns = { cluster: { coreDNS: { disabled: true } } };
  const rotation = kubelet({ extraArgs: { "rotate-server-certificates": true } });
  check([
    [
      noDns,
      [
        "warning: [0].cluster.coreDNS.disabled: leaves the cluster without DNS (set coredns: true in addons, or remove it from the patch; if another tool installs it, add service:kube-system/kube-dns to provided)",
      ],
    ],
    [noDns, [], { addons: { coredns: true } }],
    [
      rotation,
      [
        "warning: [0].machine.kubelet.extraArgs.rotate-server-certificates: needs an approver of the kubelets' certificates; without one, kubectl logs and exec fail (set kubelet-csr-approver: true in addons)",
      ],
    ],
    [kubelet({ extraConfig: { serverTLSBootstrap: true } }), [], { addons: { "kubelet-csr-approver": true } }],
    [[rotation, { cluster: { extraManifests: ["https://example.net/cert-approver.yaml"] } }], []],
    [
      { cluster: { externalCloudProvider: { enabled: true } } },
      [
        "warning: [0].cluster.externalCloudProvider.enabled: taints each new node until a cloud controller manager initializes it, and add-ons wait for that (remove it, or add the controller to cluster.externalCloudProvider.manifests)",
      ],
    ],
    [
      { machine: { controlPlane: { scheduler: { disabled: true } } } },
      [
        "warning: [0].machine.controlPlane.scheduler.disabled: stops the scheduler, without which no new pod starts (remove it from the patch, unless another one runs)",
      ],
    ],
    [
      { machine: { kernel: { modules: [{ name: "nbd" }, { name: "zfs" }] } } },
      [
        "warning: [0].machine.kernel.modules: loads zfs, which is not part of Talos (add siderolabs/zfs to the extensions)",
      ],
    ],
    [
      kubelet({ skipNodeRegistration: true }),
      ["[0].machine.kubelet.skipNodeRegistration: keeps the node out of Kubernetes (remove it from the patch)"],
    ],
  ]);
});

describe("patches that no longer fit the cluster", () => {
  const lifetime = (certLifetime: string) => ({ cluster: { adminKubeconfig: { certLifetime } } });
  it("needs a decision for a kubeconfig that is always due, which only stops `up`", () => {
    const planOf = (duration: string, more = {}) =>
      planned({ release: "next", machine: { patches: [lifetime(duration)] }, ...more });
    const { plan, problems } = planOf("720h");
    assert.deepEqual(problems, []);
    assert.deepEqual(plan.decisions[0].accept.set, { "acceptRisks.short-kubeconfig": true });
    assert.match(plan.decisions[0].risk, /adminKubeconfig.certLifetime also limits .* always drift/);
    assert.match(plan.decisions[0].fix, /^remove it from the patch, .*credentials.* for short-lived kubeconfigs$/);
    assert.equal(planOf("720h", { acceptRisks: { "short-kubeconfig": true } }).plan.decisions, undefined);
    const longer = planOf("1440h");
    assert.equal(longer.plan.decisions, undefined);
    assert.match(longer.warnings.join(), /certLifetime: .* always reported as expiring/);
  });
  check([
    [lifetime("2160h"), [], { release: "next" }],
    [lifetime("0s"), [], { release: "next" }],
    [
      { cluster: { apiServer: { extraArgs: { "secure-port": 443, "bind-address": "0.0.0.0" } } } },
      [
        "warning: [0].cluster.apiServer.extraArgs.secure-port: moves the Kubernetes API away from its endpoint (remove it from the patch)",
      ],
    ],
    [
      kubelet({ clusterDNS: ["10.96.0.10"] }),
      [
        "warning: [0].machine.kubelet.clusterDNS: sends the DNS queries of pods to another address than that of CoreDNS, 172.17.0.10 (remove it from the patch, unless a DNS server runs there)",
      ],
    ],
    [kubelet({ clusterDNS: ["172.17.0.10"] }), []],
    [
      { machine: { nodeTaints: { gpu: "true:NoSchedule" } } },
      [
        "warning: [0].machine.nodeTaints: has no effect, because Kubernetes does not allow a worker to change its taints (set taints of the pool instead)",
      ],
      { workers: { wk: { count: 1 } } },
    ],
    [
      { cluster: { etcd: { listenSubnets: ["10.0.0.0/8"] } } },
      [
        "[0].cluster.etcd.listenSubnets: keeps etcd from listening on the address that it advertises (add 192.168.1.0/24)",
      ],
    ],
    [
      document("ExtensionServiceConfig", { name: "tailscale", environment: ["TS_ROUTES=10.0.0.0/8"] }),
      [
        'warning: [0].name: configures a service that no extension of the node provides (found "tailscale"; add its extension to extensions)',
      ],
    ],
  ]);

  it("are reported as not checked without talosctl", () => {
    const { env } = process;
    process.env = { ...env, PATH: "", ORRERY_TOOLS: import.meta.dirname };
    try {
      assert.match(
        findings([{ machine: { env: { UNCHECKED: "1" } } }]).join(),
        /^warning: patches and volumes are not checked, because talosctl v1.13.9 is not installed \(run /,
      );
    } finally {
      process.env = env;
    }
  });
});

describe("ingress firewalls", () => {
  const block = document("NetworkDefaultActionConfig", { ingress: "block" });
  const rule = (name: string, ports: unknown[], ingress: object[] = [{ subnet: "192.168.1.0/24" }]) =>
    document("NetworkRuleConfig", { name, portSelector: { ports, protocol: "tcp" }, ingress });
  const nodes = { controlPlanes: { count: 3 }, workers: { wk: { count: 1 } } };
  const closes = "closes TCP ports that the cluster needs on";
  const hint =
    '(found "block"; add a NetworkRuleConfig that allows them from 192.168.1.0/24, and the APIs also from where Orrery runs)';
  const others = rule("others", ["2379-2380", 6443, "50000-50001"]);
  check([
    [
      [block, rule("apid", [50000])],
      [
        `[0].ingress: ${closes} control plane nodes: 2379 (etcd), 2380 (etcd peers), 6443 (Kubernetes API), 10250 (kubelet), 50001 (trustd) ${hint}`,
        `[0].ingress: ${closes} workers: 10250 (kubelet) ${hint}`,
      ],
      nodes,
    ],
    [[block, others, rule("kubelet", [10250])], [], nodes],
    [
      [block, others, rule("kubelet", [10250], [{ subnet: "192.168.1.0/24", except: "192.168.1.12/32" }])],
      [
        `[0].ingress: ${closes} control plane nodes: 10250 (kubelet) ${hint}`,
        `[0].ingress: ${closes} workers: 10250 (kubelet) ${hint}`,
      ],
      nodes,
    ],
    [[block], [`[0].ingress: ${closes} control plane nodes: 6443 (Kubernetes API), 50000 (Talos API) ${hint}`]],
    [[block, rule("apis", [6443, 50000], [{ subnet: "10.0.0.0/8" }])], []],
    [
      rule("api", [6443], [{ subnet: "10.0.0.0/8" }]),
      [
        `[0].portSelector: ${closes} control plane nodes: 6443 (Kubernetes API) (add the subnet 192.168.1.0/24 to its ingress)`,
      ],
      nodes,
    ],
  ]);

  describe("of a single node", () => {
    const from = (...subnets: string[]) => subnets.map((subnet) => ({ subnet }));
    const apis = "6443 (Kubernetes API), 50000 (Talos API)";
    const lockedOut = (index: number, ports = "50000 (Talos API)") =>
      `[${index}].portSelector: ${closes} control plane nodes: ${ports} (add the subnet 192.168.1.0/24 to its ingress, and that from which Orrery runs)`;
    const cases: [what: string, patches: object[], says: string[]][] = [
      [
        "refuses a rule that only allows pods",
        [rule("pods", ["1-65535"], from("172.16.0.0/16"))],
        [lockedOut(0, apis)],
      ],
      [
        "refuses a rule that only allows the node, services and the other family",
        [rule("own", [50000], from("192.168.1.11/32", "127.0.0.0/8", "172.17.0.0/16", "::/0"))],
        [lockedOut(0)],
      ],
      [
        "refuses rules without a common source",
        [rule("one", [50000]), rule("other", [50000], from("10.0.0.0/8"))],
        [lockedOut(1)],
      ],
      [
        "refuses a default action with a rule that only allows pods",
        [block, rule("pods", ["1-65535"], from("172.16.0.0/16"))],
        [`[0].ingress: ${closes} control plane nodes: ${apis} ${hint}`],
      ],
      [
        "warns about a rule that only allows another network",
        [rule("office", [50000], from("10.0.0.0/8"))],
        [
          "warning: [0].portSelector: drops all other sources on 50000 (Talos API), so Orrery must run in one of its subnets (otherwise, add 192.168.1.0/24 and the subnet from which Orrery runs)",
        ],
      ],
      [
        "warns about a rule that drops answers",
        [rule("all", ["1-65535"])],
        [
          "warning: [0].portSelector: also drops the answers of registries, DNS servers and NTP servers outside its subnets (leave out the ports 32768-60999, or add a NetworkDefaultActionConfig with ingress: block)",
        ],
      ],
      ["accepts rules that leave a way in", [others, rule("metrics", [9100], from("172.16.0.0/16"))], []],
    ];
    for (const [what, patches, says] of cases) it(what, () => assert.deepEqual(findings(patches), says));
  });
});

describe("proxies", () => {
  const proxy = "http://proxy.example.net:3128";
  const env = (variables: object) => ({ machine: { env: variables } });
  const warning = (path: string, missing: string, who = "etcd and the nodes") => [
    `warning: [0].${path}: also sends connections of ${who} inside the cluster to the proxy (add ${missing} to no_proxy)`,
  ];
  const ranges = "192.168.1.0/24,172.16.0.0/16,172.17.0.0/16";
  check([
    [env({ http_proxy: proxy, https_proxy: proxy }), warning("machine.env.https_proxy", `${ranges},localhost`)],
    [
      env({ HTTPS_PROXY: proxy, no_proxy: "*", NO_PROXY: "localhost, 192.168.*, 172.16.0.0/12, 10.0.0.0/99" }),
      warning("machine.env.HTTPS_PROXY", "192.168.1.0/24"),
    ],
    [
      document("EnvironmentConfig", { variables: { https_proxy: proxy } }),
      warning("variables.https_proxy", `${ranges},localhost`),
    ],
    [
      { cluster: { apiServer: { env: { https_proxy: proxy } } } },
      warning("cluster.apiServer.env.https_proxy", `${ranges},.svc`, "the API server"),
    ],
    [[env({ https_proxy: proxy }), env({ no_proxy: "192.168.1.10,192.168.1.11,172.16.0.0/12" })], []],
  ]);
});

describe("volumes on the system disk", () => {
  const controlPlanes = {
    count: 1,
    diskGiB: 200,
    userVolumes: [{ name: "data", diskMatch: "system_disk", minSizeGiB: 100 }],
  };
  const ephemeral = (maxSize: string) => document("VolumeConfig", { name: "EPHEMERAL", provisioning: { maxSize } });
  const noSpace =
    "gets no space on the system disk, because Talos first gives all of it to EPHEMERAL (set a size for EPHEMERAL with a patch: { apiVersion: v1alpha1, kind: VolumeConfig, name: EPHEMERAL, provisioning: { maxSize: 40GiB } })";
  const swap = document("SwapVolumeConfig", {
    name: "swap",
    provisioning: { diskSelector: { match: "disk.size > 1u * GB" }, minSize: "2GiB" },
  });
  check([
    [[], [`controlPlanes.userVolumes[0]: ${noSpace}`], { controlPlanes }],
    [ephemeral("60GiB"), [], { controlPlanes }],
    [
      ephemeral("75%"),
      [
        "controlPlanes.userVolumes[0]: does not fit on the system disk of 200 GiB: EPHEMERAL and the volumes need 250 GiB (raise diskGiB, or lower the sizes)",
      ],
      { controlPlanes },
    ],
    [swap, [`[0].provisioning.diskSelector.match: ${noSpace}`]],
    [swap, [], { controlPlanes: { count: 1, dataDisksGiB: [10] } }],
  ]);
});

describe("two patches of one volume", () => {
  const ephemeral = (provisioning: object) => document("VolumeConfig", { name: "EPHEMERAL", provisioning });
  const [moved, limited] = [{ diskSelector: { match: "!system_disk" } }, { maxSize: "20GiB" }];
  const value = { controlPlanes: { count: 1, dataDisksGiB: [50] } };
  check([
    [
      [ephemeral(moved), ephemeral(limited)],
      [
        "warning: [0].provisioning.diskSelector.match: has no effect, because Talos drops it when it merges a later patch of EPHEMERAL (repeat it in the last patch of that volume)",
      ],
      value,
    ],
    [[ephemeral(moved), ephemeral({ ...moved, ...limited })], [], value],
  ]);
});

describe("patches for the link of a node", () => {
  const link = (entry: object) => ({ machine: { network: { interfaces: [entry] } } });
  const place = "[0].machine.network.interfaces[0]";
  const own = "the link that Orrery already configures";
  const advice = "(the kubelet and etcd can choose the wrong address; set overrides.<node>.addresses instead)";
  check([
    [
      link({ interface: "eth0", dhcp: true }),
      [`warning: ${place}.dhcp: enables DHCP on ${own} with static addresses ${advice}`],
    ],
    [
      document("DHCPv4Config", { name: "eth0" }),
      [`warning: [0]: enables DHCP on ${own} with static addresses ${advice}`],
    ],
    [
      link({ deviceSelector: { physical: true }, addresses: ["192.168.1.50/24"], vip: { ip: "192.168.1.9" } }),
      [
        `${place}.vip: competes with the address of the Kubernetes API on ${own} (found "192.168.1.9"; remove it from the patch and set network.vip)`,
        `warning: ${place}.addresses[0]: adds another address of the node subnet to ${own} ${advice}`,
      ],
    ],
    [
      link({
        deviceSelector: { hardwareAddr: "BC:24:11:*" },
        routes: [{ network: "0.0.0.0/0", gateway: "192.168.1.2" }],
      }),
      [
        `${place}.routes[0]: is a second default route with the same metric on ${own} (set network.gateways, or give it another metric)`,
      ],
    ],
    [
      link({ interface: "br0", bridge: { interfaces: ["eth0"] } }),
      [
        `${place}.bridge: contains the link with the node's addresses, so that it could not be reached (use a link of networkDevices)`,
      ],
    ],
    [
      link({ interface: "eth0", vlans: [{ vlanId: 30 }], routes: [{ network: "10.0.0.0/8", gateway: "192.168.1.2" }] }),
      [],
    ],
    [link({ interface: "eth1", dhcp: true }), []],
  ]);

  it("accepts the bond of a bare-metal machine", () => {
    const patches = [link({ interface: "bond0", bond: { mode: "802.3ad", deviceSelectors: [{ physical: true }] } })];
    const { problems, warnings } = planned({
      metal: [{ role: "worker", suffix: 22, interface: "bond0", installDisk: "/dev/sda", patches }],
    });
    assert.deepEqual([...problems, ...warnings], []);
  });
});

describe("variables in patches", () => {
  const hint = "(write the value itself, or ${secret:<name>} for a secret key of the stack)";
  const environment = (...list: string[]) =>
    document("EnvironmentConfig", { variables: Object.fromEntries(list.map((value, index) => [`V${index}`, value])) });
  check([
    [
      { cluster: { apiServer: { certSANs: ["k8s.${SECRET_DOMAIN}"] } } },
      [`[0].cluster.apiServer.certSANs[0]: contains \${SECRET_DOMAIN}, which nothing replaces ${hint}`],
    ],
    [
      environment("{{ .Node.Host }}", "$DOMAIN", "op://vault/item", "${secret:key}"),
      ["{{ .Node.Host }}", "$DOMAIN", "op://"].map(
        (found, index) => `[0].variables.V${index}: contains ${found}, which nothing replaces ${hint}`,
      ),
    ],
    [
      files(
        { path: "/var/a", op: "create", content: "host ${HOST}" },
        { path: "/var/b", op: "create", content: "#!/bin/sh\necho ${A}" },
      ),
      [`warning: [0].machine.files[0].content: contains \${HOST}, which reaches the node as it is ${hint}`],
    ],
  ]);
});

describe("a partition for etcd beside an EPHEMERAL that a patch encrypts", () => {
  const etcd = document("VolumeConfig", { name: "ETCD", provisioning: { minSize: "2GiB", maxSize: "2GiB" } });
  const encryption = { provider: "luks2", keys: [{ slot: 0, nodeID: {} }] };
  const ephemeral = document("VolumeConfig", { name: "EPHEMERAL", encryption });
  const encrypted = { release: "next", controlPlanes: { count: 1, patches: [ephemeral] } };
  check([
    [
      etcd,
      [
        "warning: [0].provisioning: moves data out of the encrypted EPHEMERAL to a partition without encryption (set encryption in this document too)",
      ],
      encrypted,
    ],
    [{ ...etcd, encryption }, [], encrypted],
    [etcd, [], { release: "next" }],
  ]);

  it("needs a decision, until it is encrypted or the risk is accepted", () => {
    const answers = (patch: object, more = {}) =>
      planned({ ...encrypted, machine: { patches: [patch] }, ...more }).plan?.decisions?.map(
        ({ accept }) => accept.set,
      );
    assert.deepEqual(answers(etcd), [{ "acceptRisks.unencrypted-partitions": true }]);
    assert.equal(answers({ ...etcd, encryption }), undefined);
    assert.equal(answers(etcd, { acceptRisks: { "unencrypted-partitions": true } }), undefined);
  });
});

/** Components that a patch keeps from starting, disables without a replacement, or makes depend on a missing add-on. */
import { minorOf } from "../../../config/compatibility.ts";
import { talosHas } from "../../../config/talos-versions.ts";
import { foldedPatch } from "../forms/fold.ts";
import { legacyMaskFlag, managerFlags, maskFlagOf } from "../node-masks.ts";
import { listAt, settingAt } from "../patches/stack-patches.ts";
import { type Check, entriesAt, findingAt, isSetByOrrery, type MachineConfigProblem, type Subject } from "./subject.ts";

/**
 * Flags that Talos sets itself. With one of them in `extraArgs`, it does not start the component.
 * Source: github.com/siderolabs/talos, v1.13.9: `MergeDenied` in internal/app/machined/pkg/controllers/k8s, and
 * `denyListArgs` in internal/app/machined/pkg/system/services/etcd.go.
 */
const deniedFlags: [key: string, component: string, flags: string][] = [
  [
    "machine.kubelet",
    "the kubelet",
    "bootstrap-kubeconfig kubeconfig container-runtime container-runtime-endpoint config cert-dir",
  ],
  [
    "cluster.apiServer",
    "the API server",
    `etcd-servers client-ca-file requestheader-client-ca-file proxy-client-cert-file proxy-client-key-file
    encryption-provider-config etcd-cafile etcd-certfile etcd-keyfile kubelet-client-certificate kubelet-client-key
    service-account-key-file service-account-signing-key-file tls-cert-file tls-private-key-file authorization-config`,
  ],
  [
    "cluster.controllerManager",
    "the controller manager",
    `cluster-signing-cert-file cluster-signing-key-file authentication-kubeconfig authorization-kubeconfig root-ca-file
    service-account-private-key-file`,
  ],
  ["cluster.scheduler", "the scheduler", "kubeconfig authentication-kubeconfig authorization-kubeconfig config"],
  [
    "cluster.etcd",
    "etcd",
    `name auto-tls peer-auto-tls data-dir listen-peer-urls listen-client-urls client-cert-auth cert-file key-file
    trusted-ca-file peer-client-cert-auth peer-cert-file peer-key-file peer-trusted-ca-file`,
  ],
];

export const componentFlags: Check = (subject) =>
  deniedFlags
    .filter(([key]) => subject.role === "controlplane" || key === "machine.kubelet")
    .flatMap(([key, component, flags]) =>
      entriesAt(subject.main, `${key}.extraArgs`).flatMap(([flag]) => {
        const keys = [...key.split("."), "extraArgs", flag];
        if (flag.startsWith("-")) {
          const message = `gets two more dashes from Talos, so ${component} would not start`;
          return findingAt(subject, keys, { message, hint: `write ${flag.replace(/^-+/, "")}` });
        }
        if (!flags.split(/\s+/).includes(flag)) return [];
        const message = `is a flag that Talos sets itself, so ${component} would not start`;
        return findingAt(subject, keys, { message, hint: "remove it from the patch" });
      }),
    );

/**
 * Reports `node-cidr-mask-size` flags that do not fit the pod ranges. The controller manager itself only checks them
 * when it becomes the leader, and then exits.
 */
export const maskFlags: Check = (subject) => {
  const allowed = subject.addresses.podSubnets.map(maskFlagOf);
  const flags = entriesAt(subject.main, managerFlags.join(".")).flatMap(([flag]) =>
    /^node-cidr-mask-size(-ipv[46])?$/.test(flag) ? flag : [],
  );
  const isAlone = allowed.length === 1 && flags.join() === legacyMaskFlag;
  if (subject.role === "worker" || isAlone) return [];
  const message = "does not fit the pod ranges or the other flags for them, so the controller manager would exit";
  return flags
    .filter((flag) => !allowed.includes(flag))
    .flatMap((flag) => findingAt(subject, [...managerFlags, flag], { message, allowed: allowed.join(" and ") }));
};

interface Dependency {
  key: string;
  /** Value of the key that needs another component. @default true */
  value?: string;
  /** @default both */
  role?: Subject["role"];
  message: string;
  hint: string;
  /** Matches manifests that provide what is missing. @default none does */
  providedBy?: RegExp;
}

const approver = {
  message: "needs an approver of the kubelets' certificates; without one, kubectl logs and exec fail",
  hint: "set kubelet-csr-approver: true in addons",
  providedBy: /approver|talos-cloud-controller-manager/,
};

const cloudProvider = {
  message: "taints each new node until a cloud controller manager initializes it, and add-ons wait for that",
  hint: "remove it, or add the controller to cluster.externalCloudProvider.manifests",
  providedBy: /cloud-controller/,
};

/** Entry of `provided` for the cluster DNS of another tool. */
export const dnsService = "service:kube-system/kube-dns";

const dependencies: Dependency[] = [
  {
    key: "cluster.coreDNS.disabled",
    role: "controlplane",
    message: "leaves the cluster without DNS",
    hint: `set coredns: true in addons, or remove it from the patch; if another tool installs it, add ${dnsService} to provided`,
    providedBy: /coredns|kube-dns/,
  },
  { key: "machine.kubelet.extraArgs.rotate-server-certificates", ...approver },
  { key: "machine.kubelet.extraConfig.serverTLSBootstrap", ...approver },
  { key: "cluster.externalCloudProvider.enabled", role: "controlplane", ...cloudProvider },
  { key: "machine.kubelet.extraArgs.cloud-provider", value: "external", ...cloudProvider },
  ...["scheduler", "controllerManager"].map((name): Dependency => {
    const message = `stops the ${name === "scheduler" ? name : "controller manager"}, without which no new pod starts`;
    const hint = "remove it from the patch, unless another one runs";
    return { key: `machine.controlPlane.${name}.disabled`, role: "controlplane", message, hint };
  }),
];

/**
 * Warns about settings that need something that no add-on provides. Another tool can install it.
 * @param manifests of the control planes, and the entries of `provided`, as text
 */
export function missingDependencies(subject: Subject, manifests: string): MachineConfigProblem[] {
  return dependencies.flatMap((dependency) => {
    const { key, value = "true", role = subject.role, message, hint, providedBy } = dependency;
    if (role !== subject.role || String(settingAt(subject.main, key)) !== value) return [];
    // No warning if Orrery sets one of the related keys itself, because an add-on then provides the missing component.
    const keys = dependencies.filter((other) => other.message === message).map((other) => other.key);
    if (keys.some((each) => isSetByOrrery(subject, each)) || providedBy?.test(manifests)) return [];
    return findingAt(subject, key, { message, hint, isWarning: true });
  });
}

/** Returns the URLs and names of the manifests that Talos applies. */
export function manifestsOf({ main }: Pick<Subject, "main">): string[] {
  return [
    ...listAt<string>(main, "cluster.extraManifests"),
    ...listAt<string>(main, "cluster.externalCloudProvider.manifests"),
    ...listAt(main, "cluster.inlineManifests").map(({ name }) => String(name)),
  ];
}

/** Reports kubelets that do not register: `up` would wait for their nodes. */
export const unregisteredNodes: Check = (subject) =>
  [
    ["machine.kubelet.skipNodeRegistration", "true"],
    ["machine.kubelet.extraConfig.registerNode", "false"],
    ["machine.kubelet.extraArgs.register-node", "false"],
  ].flatMap(([key = "", value]) => {
    if (String(settingAt(subject.main, key)) !== value) return [];
    return findingAt(subject, key, { message: "keeps the node out of Kubernetes", hint: "remove it from the patch" });
  });

/** Kernel modules that are not part of Talos, and the start of the names of their extensions. */
const moduleExtensions = new Map([
  ...["zfs", "drbd", "btrfs", "thunderbolt", "i915", "amdgpu"].map((name) => [name, name] as const),
  ["nvidia", "nvidia-open-gpu-kernel-modules"],
  ["binfmt_misc", "binfmt-misc"],
]);

/** Warns about kernel modules that no extension of the node provides. */
export function missingModules(subject: Subject, extensions: readonly string[]): MachineConfigProblem[] {
  return listAt(subject.main, "machine.kernel.modules").flatMap(({ name }) => {
    const extension = moduleExtensions.get(String(name));
    const part = String(name).replace(/_.*/, "");
    if (!extension || extensions.some((each) => each.includes(part))) return [];
    const hint = `add siderolabs/${extension}${name === "nvidia" ? "-lts" : ""} to the extensions`;
    const finding = { message: `loads ${name}, which is not part of Talos`, hint, isWarning: true } as const;
    const patches = subject.patches.filter(({ content }) =>
      listAt(foldedPatch(content).older, "machine.kernel.modules").some((module) => module.name === name),
    );
    return findingAt({ patches }, "machine.kernel.modules", finding);
  });
}

/**
 * Reports kube-proxy in IPVS mode without its kernel modules. Talos gives no pod the capability to load a module, so
 * kube-proxy cannot do that itself.
 */
export const unloadedIpvs: Check = (subject) => {
  const { main, release, role } = subject;
  if (role === "worker" || !talosHas(release.talos, "ipvsModules")) return [];
  const isLoaded = listAt(main, "machine.kernel.modules").some(({ name }) => /^ip_vs(_|$)/.test(String(name)));
  if (isLoaded || settingAt(main, "cluster.proxy.disabled") === true) return [];
  const key = ["cluster.proxy.extraArgs.proxy-mode", "cluster.proxy.mode"].find((each) => settingAt(main, each));
  if (!key || settingAt(main, key) !== "ipvs") return [];
  return findingAt(subject, key, {
    message: `needs kernel modules that Talos ${minorOf(release.talos)} does not load, so kube-proxy would not start`,
    hint: "use the mode nftables, or add ip_vs and ip_vs_rr to machine.kernel.modules on all nodes; deploy that before you upgrade Talos",
  });
};

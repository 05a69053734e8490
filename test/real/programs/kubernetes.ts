/** Kubernetes and the programs that run on it. */
import type { Recipe } from "./build.ts";

/** The versions before and after an upgrade. They are those of the shipped releases. */
export const kubernetesVersions = ["1.35.12", "1.36.8"] as const;

export const ciliumVersion = "1.20.5";
export const ciliumModule = "github.com/cilium/cilium";

export function kubernetes(version: string): Recipe {
  const [major, minor] = version.split(".");
  const names = ["kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubelet"];
  if (version === kubernetesVersions[1]) names.push("kubectl");
  // Without these values, the programs report the version v0.0.0.
  const values = [`gitVersion=v${version}`, `gitMajor=${major}`, `gitMinor=${minor}`];
  const packages = ["k8s.io/component-base/version", "k8s.io/client-go/pkg/version"];
  return {
    name: `kubernetes-v${version}`,
    programs: Object.fromEntries(names.map((name) => [name, `k8s.io/kubernetes/cmd/${name}`])),
    ldflags: packages.flatMap((each) => values.map((value) => `-X ${each}.${value}`)).join(" "),
    // The kubelet creates no cgroups for pods here, and panics when it tries to resize one.
    patches: [
      {
        module: "k8s.io/kubernetes",
        file: "pkg/kubelet/kuberuntime/kuberuntime_manager.go",
        find: "if len(podContainerChanges.ContainersToUpdate) > 0 || podContainerChanges.UpdatePodResources || podContainerChanges.UpdatePodLevelResources {",
        replace: "if false {",
      },
    ],
  };
}

export const cilium: Recipe = {
  name: "cilium",
  programs: {
    "cilium-agent": `${ciliumModule}/daemon`,
    "cilium-operator-generic": `${ciliumModule}/operator`,
    "cilium-dbg": `${ciliumModule}/cilium-dbg`,
    "cilium-cni": `${ciliumModule}/plugins/cilium-cni`,
    "cilium-sysctlfix": `${ciliumModule}/tools/sysctlfix`,
    "cilium-health-responder": `${ciliumModule}/cilium-health/responder`,
  },
  ldflags: `-X '${ciliumModule}/pkg/version.ciliumVersion=${ciliumVersion} source'`,
};

export const coredns: Recipe = { name: "coredns", programs: { coredns: "." } };

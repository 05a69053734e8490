/** Keys of the machine configuration by path, for suggestions. Talos itself validates the configuration. */

// Source: yaml tags in pkg/machinery/config/types/v1alpha1/v1alpha1_types.go of siderolabs/talos at v1.11.5 to v1.15.0.
const table: Record<string, string> = {
  machine: `type token ca acceptedCAs certSANs controlPlane kubelet pods network disks install files env time sysctls sysfs registries
    systemDiskEncryption features udev logging kernel seccompProfiles baseRuntimeSpecOverrides nodeLabels nodeAnnotations nodeTaints`,
  "machine.features": `rbac stableHostname kubernetesTalosAPIAccess apidCheckExtKeyUsage diskQuotaSupport kubePrism hostDNS imageCache
    nodeAddressSortAlgorithm trustdCheckExtKeyUsage`,
  "machine.install": "disk diskSelector extraKernelArgs image extensions wipe legacyBIOSSupport grubUseUKICmdline",
  "machine.kubelet": `image clusterDNS extraArgs extraMounts extraConfig credentialProviderConfig
    defaultRuntimeSeccompProfileEnabled registerWithFQDN nodeIP skipNodeRegistration disableManifestsDirectory`,
  "machine.network": "hostname interfaces nameservers searchDomains extraHostEntries kubespan disableSearchDomain",
  "machine.registries": "mirrors config",
  cluster: `id secret controlPlane clusterName network token aescbcEncryptionSecret secretboxEncryptionSecret ca acceptedCAs
    aggregatorCA serviceAccount apiServer controllerManager proxy scheduler discovery etcd coreDNS externalCloudProvider extraManifests
    extraManifestHeaders inlineManifests adminKubeconfig allowSchedulingOnControlPlanes`,
  "cluster.apiServer": `image extraArgs extraVolumes env certSANs disablePodSecurityPolicy admissionControl auditPolicy resources
    authorizationConfig`,
  "cluster.controllerManager": "image extraArgs extraVolumes env resources",
  "cluster.etcd": "image ca extraArgs subnet advertisedSubnets listenSubnets",
  "cluster.network": "cni dnsDomain podSubnets serviceSubnets",
  "cluster.scheduler": "image extraArgs extraVolumes env resources config",
};

/** Returns the keys below a path such as `machine.kubelet`; undefined if the table does not contain it. */
export function machineKeysAt(path: string): string[] | undefined {
  return Object.hasOwn(table, path) ? table[path]?.split(/\s+/) : undefined;
}

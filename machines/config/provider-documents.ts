/** Documents that the Talos provider can read. It generates all configurations with the library of one Talos version. */
import type { Problem } from "../../config/problems.ts";
import { suggestion } from "../../config/suggest.ts";

/** Source: go.mod of github.com/siderolabs/terraform-provider-talos, v0.11.0. */
export const providerTalos = "v1.13.0";

/** Source: `registry.Register` in pkg/machinery/config/types of siderolabs/talos at that version. */
const kinds = `BlackholeRouteConfig BondConfig BridgeConfig DHCPv4Config DHCPv6Config DummyLinkConfig EnvironmentConfig
  EthernetConfig EventSinkConfig ExistingVolumeConfig ExtensionServiceConfig ExternalVolumeConfig HCloudVIPConfig
  HostnameConfig ImageVerificationConfig KmsgLogConfig KubeSpanConfig KubeSpanEndpointsConfig Layer2VIPConfig
  LinkAliasConfig LinkConfig NetworkDefaultActionConfig NetworkRuleConfig OOMConfig PCIDriverRebindConfig RawVolumeConfig
  RegistryAuthConfig RegistryMirrorConfig RegistryTLSConfig ResolverConfig RoutingRuleConfig SideroLinkConfig
  StaticHostConfig SwapVolumeConfig TCPProbeConfig TimeSyncConfig TrustedRootsConfig UserVolumeConfig VLANConfig VRFConfig
  VolumeConfig WatchdogTimerConfig WireguardConfig ZswapConfig`.split(/\s+/);

/** Documents of Talos 1.14, and the keys of the main document that they replace. */
const olderKeys: Record<string, string> = {
  CRIBaseRuntimeSpecConfig: "machine.baseRuntimeSpecOverrides",
  CRICustomizationConfig: "machine.files",
  DiscoveryServiceConfig: "cluster.discovery",
  EtcFileConfig: "machine.files",
  ImageCacheConfig: "machine.features.imageCache",
  KernelModuleConfig: "machine.kernel.modules",
  KubeAdmissionControlConfig: "cluster.apiServer.admissionControl",
  KubeAPIServerConfig: "cluster.apiServer",
  KubeAuditPolicyConfig: "cluster.apiServer.auditPolicy",
  KubeAuthorizerConfig: "cluster.apiServer.authorizationConfig",
  KubeControllerManagerConfig: "cluster.controllerManager",
  KubeCoreDNSConfig: "cluster.coreDNS",
  KubeCredentialProviderConfig: "machine.kubelet.credentialProviderConfig",
  KubeExternalManifestConfig: "cluster.extraManifests",
  KubeInlineManifestConfig: "cluster.inlineManifests",
  KubeletConfig: "machine.kubelet",
  KubeNodeConfig: "machine.nodeLabels, nodeAnnotations or nodeTaints",
  KubeSchedulerConfig: "cluster.scheduler",
  KubeStaticPodConfig: "machine.pods",
  KubeTalosAPIAccessConfig: "machine.features.kubernetesTalosAPIAccess",
  SysctlConfig: "machine.sysctls",
  SysfsConfig: "machine.sysfs",
  UdevRulesConfig: "machine.udev.rules",
};

export function documentKindProblems(place: string, kind: unknown): Problem[] {
  if (typeof kind !== "string" || kinds.includes(kind)) return [];
  const older = Object.hasOwn(olderKeys, kind) ? olderKeys[kind] : undefined;
  const hint = older ? `set ${older} in a patch instead` : suggestion(kind, kinds);
  const message = "is not supported: the Talos provider only reads documents of Talos 1.13 and earlier";
  return [{ path: `${place}.kind`, value: kind, message, ...(hint ? { hint } : {}) }];
}

/** Kinds of documents that a version of Talos reads. */
import { minorNumber, minorOf, minorsAhead } from "../../config/compatibility.ts";
import type { Problem } from "../../config/problems.ts";
import { suggestion } from "../../config/suggest.ts";
import { addedKinds, kindOf, sectionOf, sections } from "./forms/sections.ts";
import { documentForm } from "./forms/versions.ts";

/** Source: `registry.Register` in pkg/machinery/config/types of siderolabs/talos, v1.13.0. */
const olderKinds = `BlackholeRouteConfig BondConfig BridgeConfig DHCPv4Config DHCPv6Config DummyLinkConfig
  EnvironmentConfig EthernetConfig EventSinkConfig ExistingVolumeConfig ExtensionServiceConfig ExternalVolumeConfig
  HCloudVIPConfig HostnameConfig ImageVerificationConfig KmsgLogConfig KubeSpanConfig KubeSpanEndpointsConfig
  Layer2VIPConfig LinkAliasConfig LinkConfig NetworkDefaultActionConfig NetworkRuleConfig OOMConfig PCIDriverRebindConfig
  RawVolumeConfig RegistryAuthConfig RegistryMirrorConfig RegistryTLSConfig ResolverConfig RoutingRuleConfig
  SideroLinkConfig StaticHostConfig SwapVolumeConfig TCPProbeConfig TimeSyncConfig TrustedRootsConfig UserVolumeConfig
  VLANConfig VRFConfig VolumeConfig WatchdogTimerConfig WireguardConfig ZswapConfig`.split(/\s+/);

/** Further documents of Talos 1.14, with the older keys for the same settings. */
const otherKinds: Record<string, string | undefined> = {
  ...Object.fromEntries(
    `BGPInstanceConfig ContainerConfig FilesystemScrubConfig FilesystemTrimConfig HTTPProbeConfig LVMLogicalVolumeConfig
    LVMVolumeGroupConfig RAIDArrayConfig SecurityProfileConfig VethConfig`
      .split(/\s+/)
      .map((kind) => [kind, undefined]),
  ),
  CRIBaseRuntimeSpecConfig: "machine.baseRuntimeSpecOverrides",
  CRICustomizationConfig: "machine.files",
  EtcFileConfig: "machine.files",
  ImageCacheConfig: "machine.features.imageCache",
  KubeExternalManifestConfig: "cluster.extraManifests",
  KubeStaticPodConfig: "machine.pods",
  UdevRulesConfig: "machine.udev.rules",
};

/** Documents of later versions, with the first version that reads them. */
const laterKinds: Record<string, { since: string; older?: string }> = {
  ...Object.fromEntries(
    `ContentLibraryConfig CPUPartitionConfig CPUScalingConfig DiskSMARTConfig InlineDataVolumeConfig
    KubeAuthenticationWebhookConfig MacVLANConfig NetworkLinkIngressConfig StaticEndpointsConfig StoragePoolConfig
    VirtualMachineConfig VirtualMachineProfileConfig VXLANConfig WorkloadResourceConfig`
      .split(/\s+/)
      .map((kind) => [kind, { since: "v1.15" }]),
  ),
  SeccompProfileConfig: { since: "v1.15", older: "machine.seccompProfiles" },
};

const newerKinds = [otherKinds, laterKinds, addedKinds, ...sections.map(({ kinds }) => kinds)].flatMap(Object.keys);

/** @param talos version of the release; undefined for a downstream cluster */
export function documentKindProblems(place: string, kind: unknown, talos?: string): Problem[] {
  if (typeof kind !== "string" || olderKinds.includes(kind)) return [];
  const at = { path: `${place}.kind`, value: kind };
  if (!newerKinds.includes(kind)) {
    // Only `talosctl` knows the documents of later versions.
    if (talos && minorsAhead(talos) > 0) return [];
    const hint = suggestion(kind, [...olderKinds, ...newerKinds]);
    return [{ ...at, message: "is not a configuration document of Talos", ...(hint ? { hint } : {}) }];
  }
  const since = laterKinds[kind]?.since ?? sectionOf(kind)?.since ?? documentForm;
  if (talos && minorNumber(talos) >= minorNumber(since)) return [];
  const older = laterKinds[kind]?.older ?? olderKeyOf(kind);
  const message = talos
    ? `needs Talos ${minorOf(since)}, but the release has ${talos}`
    : "is not supported: the Talos provider of Cluster API only reads documents of Talos 1.13 and earlier";
  return [{ ...at, message, ...(older ? { hint: `set ${older} in a patch instead` } : {}) }];
}

function olderKeyOf(kind: string): string | undefined {
  const { list, fields = [] } = kindOf(kind) ?? {};
  const section = sections.find(({ kinds }) => kind in kinds);
  return otherKinds[kind] ?? list ?? (fields.length === 1 ? fields[0]?.[1] : section?.olderKeys.join(", "));
}

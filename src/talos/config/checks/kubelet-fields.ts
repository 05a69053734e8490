/**
 * Keys of the kubelet's configuration by type. Talos accepts any, and then fails to write the kubelet's file.
 * Source: k8s.io/kubelet, v0.36.3: config/v1beta1/types.go, which Talos 1.13 decodes strictly.
 */
import { isObject } from "../../../config/is-object.ts";
import { parseDuration } from "../../../config/units.ts";

interface FieldType {
  expected: string;
  accepts: (value: unknown) => boolean;
  keys: string;
}

const isText = (value: unknown) => typeof value === "string";
const isMapOf = (accepts: FieldType["accepts"]) => (value: unknown) =>
  isObject(value) && Object.values(value).every(accepts);

/** Parses a duration of Go, such as `1m30s`; undefined for other values. */
export function secondsOf(value: unknown): number | undefined {
  if (typeof value !== "string" || !/^(0|-?((\d+(\.\d*)?|\.\d+)(ns|us|µs|ms|s|m|h))+)$/.test(value)) return undefined;
  return parseDuration(value, "s");
}

const types: FieldType[] = [
  {
    expected: "a whole number without quotes",
    accepts: Number.isInteger,
    keys: `podPidsLimit maxOpenFiles port readOnlyPort registryPullQPS registryBurst eventRecordQPS eventBurst healthzPort
      oomScoreAdj nodeLeaseDurationSeconds imageGCHighThresholdPercent imageGCLowThresholdPercent maxPods nodeStatusMaxImages
      kubeAPIQPS kubeAPIBurst maxParallelImagePulls evictionMaxPodGracePeriod podsPerCore iptablesMasqueradeBit
      iptablesDropBit containerLogMaxFiles containerLogMaxWorkers`,
  },
  { expected: "a number without quotes", accepts: Number.isFinite, keys: "memoryThrottlingFactor" },
  {
    expected: "true or false",
    accepts: (value) => typeof value === "boolean",
    keys: `enableServer rotateCertificates serverTLSBootstrap enableDebuggingHandlers enableContentionProfiling cgroupsPerQOS
      singleProcessOOMKill runOnce cpuCFSQuota serializeImagePulls mergeDefaultEvictionSettings enableControllerAttachDetach
      protectKernelDefaults makeIPTablesUtilChains failSwapOn kernelMemcgNotification enableSystemLogHandler
      enableSystemLogQuery enableProfilingHandler enableDebugFlagsHandler seccompDefault registerNode
      localStorageCapacityIsolation failCgroupV1`,
  },
  {
    expected: 'a duration such as "90s" or "24h"',
    accepts: (value) => secondsOf(value) !== undefined,
    keys: `syncFrequency fileCheckFrequency httpCheckFrequency streamingConnectionIdleTimeout nodeStatusUpdateFrequency
      nodeStatusReportFrequency imageMinimumGCAge imageMaximumGCAge volumeStatsAggPeriod cpuManagerReconcilePeriod
      runtimeRequestTimeout cpuCFSQuotaPeriod evictionPressureTransitionPeriod containerLogMonitorInterval
      shutdownGracePeriod shutdownGracePeriodCriticalPods`,
  },
  {
    expected: "text in quotes",
    accepts: isText,
    keys: `apiVersion kind staticPodPath podLogsDir staticPodURL address tlsCertFile tlsPrivateKeyFile tlsMinVersion
      healthzBindAddress clusterDomain kubeletCgroups systemCgroups cgroupRoot cgroupDriver cpuManagerPolicy
      memoryManagerPolicy topologyManagerPolicy topologyManagerScope hairpinMode podCIDR resolvConf contentType
      containerLogMaxSize reservedSystemCPUs showHiddenMetricsForVersion systemReservedCgroup kubeReservedCgroup
      volumePluginDir providerID containerRuntimeEndpoint imageServiceEndpoint configMapAndSecretChangeDetectionStrategy
      memoryReservationPolicy imagePullCredentialsVerificationPolicy`,
  },
  {
    expected: "keys with text in quotes",
    accepts: isMapOf(isText),
    keys: `cpuManagerPolicyOptions topologyManagerPolicyOptions qosReserved evictionHard evictionSoft evictionSoftGracePeriod
      evictionMinimumReclaim systemReserved kubeReserved`,
  },
  {
    expected: "keys with true or false",
    accepts: isMapOf((value) => typeof value === "boolean"),
    keys: "featureGates",
  },
  {
    expected: "a list",
    accepts: Array.isArray,
    keys: `tlsCipherSuites preloadedImagesVerificationAllowlist clusterDNS enforceNodeAllocatable allowedUnsafeSysctls
      tlsCurvePreferences shutdownGracePeriodByPodPriority reservedMemory registerWithTaints`,
  },
  {
    expected: "keys and values",
    accepts: isObject,
    keys: "authentication authorization userNamespaces staticPodURLHeader memorySwap tracing crashLoopBackOff logging",
  },
];

export const kubeletFields = new Map(
  types.flatMap((type) => type.keys.split(/\s+/).map((key) => [key, type] as const)),
);

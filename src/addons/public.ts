/** Exports of `orrery/addon`: everything that the file of an add-on needs. It does not load Pulumi's providers. */
export { z } from "zod";
export type {
  Addon,
  AddonCheck,
  AddonView,
  BreakingVersions,
  Chart,
  ClusterFacts,
  ClusterView,
  ExpectedSecret,
  Finding,
  KubernetesObject,
  KubernetesRange,
  MachineRequirement,
  Need,
  NodePlan,
  Platform,
  PodSecurity,
  Problem,
  UpgradePath,
  Values,
  Workload,
} from "./addon.ts";
export { chartVersionFor, defineAddon, deployments, keptAnnotations, noSettings, secretPlaceholder } from "./addon.ts";
export * from "./common-needs.ts";
export * from "./placement.ts";
export * from "./routes.ts";

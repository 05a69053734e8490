export type { BgpConfig, ClusterConfig, NetworkConfig } from "./cluster.ts";
export { clusterSchema } from "./cluster.ts";
export type { DownstreamClusterConfig, DownstreamConfig } from "./downstream.ts";
export type { StackFiles } from "./load.ts";
export {
  checkStackFiles,
  clusterKey,
  readStackFiles,
  sharedKey,
  stackFileName,
} from "./load.ts";
export type { MetalNode, NodeOverride, NodeSettings } from "./node.ts";
export { ConfigError, describe, locate, type Problem, pathOf, problemIf, uniqueByPath } from "./problems.ts";
export type { Release, RouterConfig, SharedConfig } from "./shared.ts";
export { releaseSchema, sharedSchema, usesProxmox } from "./shared.ts";
export { unknownName } from "./shared-rules.ts";
export { either, suggestion } from "./suggest.ts";

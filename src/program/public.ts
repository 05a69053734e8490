/** Exports of the package `orrery`. */
import "../setup/compile-cache.js";
import "./direct-engine.ts";

export type { ComposedOptions } from "../../components/composed-options.ts";
export { Network } from "../../components/network.ts";
export { type ComposedAddonsArgs, PlatformAddons } from "../../components/platform-addons.ts";
export type {
  AddonSummary,
  ClusterVersions,
  ComposedArgs,
  StackPlan,
} from "../../components/stack-plan.ts";
export {
  type ComposedClusterArgs,
  type NodeSummary,
  TalosCluster,
} from "../../components/talos-cluster.ts";
export { TalosImage } from "../../components/talos-image.ts";
export type { ResourceTransform, Transform } from "../../components/transforms.ts";
export * from "../addons/public.ts";
export type { ClusterConfig } from "../config/index.ts";
export type { Addons, CustomAddons, DownstreamAddons, InlineAddon } from "./addon-args.ts";
export type { ClusterArgs, ClusterInputs } from "./cluster-args.ts";
export { Cluster } from "./cluster-component.ts";
export type { ClusterOptions } from "./cluster-options.ts";
export type { Compose, Outputs, SiteOptions } from "./options.ts";
export { type MockedResource, SiteMocks } from "./site-mocks.ts";
export { program } from "./site-program.ts";

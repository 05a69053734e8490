/** Exports of `orrery/automation`, for scripts that use Pulumi's Automation API. The program doesn't load them. */
export type { Effect, EffectKind } from "../../model/effects.ts";
export type { WaitsFor } from "../../model/waits.ts";
export type { Health } from "../summary/health.ts";
export { preview, type StackPreview } from "./preview.ts";
export { type StackStatus, type StatusOptions, status } from "./status.ts";

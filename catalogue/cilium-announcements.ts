/** @deprecated Import from `addons/cilium/announcements.ts`. */
export * from "./addons/cilium/announcements.ts";

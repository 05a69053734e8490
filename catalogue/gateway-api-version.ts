/** @deprecated Import from `addons/gateway-api/version.ts`. */
export * from "./addons/gateway-api/version.ts";

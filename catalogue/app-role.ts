/** @deprecated Import from `addons/openbao/app-role.ts`. */
export * from "./addons/openbao/app-role.ts";

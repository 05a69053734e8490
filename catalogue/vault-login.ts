/** @deprecated Import from `addons/openbao/vault-login.ts`. */
export * from "./addons/openbao/vault-login.ts";

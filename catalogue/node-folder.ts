/** @deprecated Import from `common-needs.ts`. */
export { nodeFolder } from "./common-needs.ts";

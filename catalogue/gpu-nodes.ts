/** @deprecated Import from `extensions.ts`. */
export { gpuNodes } from "./extensions.ts";

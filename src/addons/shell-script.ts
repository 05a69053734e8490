export { shellScript } from "../util/shell-script.ts";

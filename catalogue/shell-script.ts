export { shellScript } from "../machines/tools/shell-script.ts";

import { type Outputs, program, type SiteOptions, type Transform } from "orrery";

const keyboard: Transform = ({ type, stack }) =>
  type.endsWith(":VmLegacy") && stack === "luna"
    ? { props: { keyboardLayout: "de" }, ignoreChanges: ["tags"] }
    : undefined;

export default (folder: string): Promise<Outputs> => {
  const site: SiteOptions = { folder, transforms: [keyboard] };
  return program(site);
};

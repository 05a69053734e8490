import { program, type Transform } from "orrery";

/** Sets an option of the VMs that stack files do not have. */
const keyboard: Transform = ({ type }) =>
  type === "proxmoxve:index/vmLegacy:VmLegacy" ? { props: { keyboardLayout: "de" } } : undefined;

export default () => program({ folder: import.meta.dirname, transforms: [keyboard] });

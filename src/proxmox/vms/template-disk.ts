/** The empty disk of a VM template. */
export const templateDisk = { interface: "scsi0", sizeGiB: 10 };

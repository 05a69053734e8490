/** The questions about Proxmox VE that the VMs of a running cluster leave open. */
export const hostQuestions = ["hosts", "image-storage", "disk-storage", "pool"] as const;

/** The Talos provider renews the certificates of the kubeconfig and the talosconfig in every `up` of their last days. */
export const renewalDays = 30;

/** `status` and `drift` announce the end of these certificates this many days ahead. */
export const noticeDays = 60;

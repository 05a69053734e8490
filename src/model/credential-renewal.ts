/**
 * The Talos provider renews the certificates of the kubeconfig and the talosconfig in any `up` this many days or less
 * before they expire.
 */
export const renewalDays = 30;

/** `status` and `drift` announce the expiry of these certificates this many days ahead. */
export const noticeDays = 60;

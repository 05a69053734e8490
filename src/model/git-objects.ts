/** Names of the objects with which Argo CD and Flux read a cluster's repository. */

/** Application for the rendered files, in the layout `manifests`. */
export const platformApplication = "orrery-platform";

/** Application for the user's files. */
export const appsApplication = "apps";

/** Kustomization for the user's files. */
export const appsKustomization = "orrery-apps";

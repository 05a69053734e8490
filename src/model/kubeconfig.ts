/**
 * A kubeconfig is passed either as a file or as text. The compiler rejects one where the other is expected, but
 * accepts a plain string as either. The property `kubeconfigForm` does not exist at run time.
 */

/** Path of a kubeconfig file. */
export type KubeconfigPath = string & { readonly kubeconfigForm?: "path" };

/** Content of a kubeconfig. It contains credentials, so keep it out of command lines and logs. */
export type KubeconfigText = string & { readonly kubeconfigForm?: "text" };

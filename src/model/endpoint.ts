import type { KubeconfigText } from "./kubeconfig.ts";

const server = /^( +server: )(.*)$/m;

/** Returns the name or the address in the URL of an API, without the brackets of IPv6. */
export function hostOfEndpoint(endpoint: string): string {
  return new URL(endpoint).hostname.replace(/^\[|\]$/g, "");
}

export function endpointIn(kubeconfig: KubeconfigText): string | undefined {
  return kubeconfig.match(server)?.[2];
}

/**
 * Returns a kubeconfig of Talos with another endpoint. This edits the text, because the Talos provider only fetches a
 * new kubeconfig when the certificate expires.
 */
export function withEndpoint(kubeconfig: KubeconfigText, endpoint: string | undefined): string {
  return endpoint ? kubeconfig.replace(server, `$1${endpoint}`) : kubeconfig;
}

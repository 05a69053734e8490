let used = false;

/**
 * Uses the proxy settings from the environment and the system's certificate authorities for all requests, as Helm and
 * Pulumi's providers do. Older versions of Node.js do not support this.
 */
export function useSystemNetwork(): void {
  if (used) return;
  used = true;
  const http = process.getBuiltinModule("node:http");
  const tls = process.getBuiltinModule("node:tls");
  http.setGlobalProxyFromEnv?.();
  tls.setDefaultCACertificates?.([...tls.getCACertificates("default"), ...tls.getCACertificates("system")]);
}

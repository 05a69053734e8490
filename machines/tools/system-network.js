/** Written in plain JavaScript, because set-up uses it before it has installed a newer Node.js. */
let used = false;

/**
 * Uses the proxy settings from the environment and the system's certificate authorities for all requests, as Helm and
 * Pulumi's providers do. Older versions of Node.js do not support this.
 * @param {string} [url] of the next request. Plain HTTP to this machine needs neither
 * @throws {Error} if the address of a proxy is invalid
 */
export function useSystemNetwork(url = "") {
  if (used || /^http:\/\/(127\.0\.0\.1|localhost|\[::1\])([:/]|$)/.test(url)) return;
  const tls = process.getBuiltinModule?.("node:tls");
  try {
    process.getBuiltinModule?.("node:http").setGlobalProxyFromEnv?.();
  } catch {
    // The error of Node.js contains the address, which can have a password.
    throw new Error('HTTPS_PROXY and HTTP_PROXY must be URLs, such as "http://proxy.example.net:3128"');
  }
  tls?.setDefaultCACertificates?.([...tls.getCACertificates("default"), ...tls.getCACertificates("system")]);
  used = true;
}

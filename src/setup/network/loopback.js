/**
 * Keeps connections to this machine away from a proxy. Go does that itself, but Node.js, Git and the gRPC library, with
 * which the program calls Pulumi's engine, only obey their lists of exceptions.
 */

/** Not every client supports ranges. Brackets around `::1` would be an error for some. */
export const loopback = ["localhost", "127.0.0.1", "127.0.0.0/8", "::1"];

/**
 * Adds this machine to the exceptions, if a proxy is set. Each list keeps its entries, or gets those that its clients
 * would have read instead.
 * @param {NodeJS.ProcessEnv} [env] is changed
 */
export function exemptLoopback(env = process.env) {
  if (!Object.keys(env).some((name) => /^(https?|all|grpc)_proxy$/i.test(name) && env[name])) return;
  const [lower, upper] = [env.no_proxy || env.NO_PROXY, env.NO_PROXY || env.no_proxy];
  // curl only accepts `*` as the whole list, and gRPC not at all.
  // Source: @grpc/grpc-js 1.14.7, src/http_proxy.ts (`hostMatchesNoProxyList`), which also keeps spaces.
  env.no_proxy = lower === "*" ? lower : withLoopback(lower);
  env.NO_PROXY = upper === "*" ? upper : withLoopback(upper);
  if (env.no_grpc_proxy || lower === "*") env.no_grpc_proxy = withLoopback(env.no_grpc_proxy);
}

/** @param {string | undefined} list */
function withLoopback(list) {
  return [...new Set([...(list ? list.split(",") : []), ...loopback])].join(",");
}

/**
 * Classifies the errors of kubectl and talosctl, which only report text.
 * Source: k8s.io/kubectl, v0.37.0: pkg/cmd/util/helpers.go (`StandardErrorMessage`); k8s.io/cli-runtime, pkg/resource/builder.go
 * (`mappingFor`); github.com/siderolabs/talos, v1.14.1: internal/app/machined; Go's crypto/tls, crypto/x509 and syscall.
 */
import { messageOf } from "../../model/message.ts";
import { ToolError } from "../../util/run-tool.ts";

const kinds = {
  // Answers of Kubernetes.
  "missing-object": /\(NotFound\)/,
  "missing-type": /doesn't have a resource type/,
  "existing-object": /\(AlreadyExists\)/,
  conflict: /\(Conflict\)/,
  unauthorized: /Unauthorized|You must be logged in to the server/,
  "wait-timeout": /timed out waiting/,
  // Answers of Talos.
  "missing-file": /no such file/,
  "missing-service": /not defined/,
  "missing-talos-service": /service "\S+" is not registered/,
  "missing-talos-type": /resource "\S+" is not registered/,
  "unknown-usage": /unknown (flag|command)\b/,
  "existing-etcd": /AlreadyExists|etcd data directory is not empty/,
  "damaged-disk": /input\/output error/,
  grpc: /rpc error/,
  // Connections.
  "not-connected": /Unable to connect|while dialing|name resolver/i,
  "silent-host": /no route to host|host is down|dial tcp .*(i\/o timeout|timed out)/,
  "closed-port": /connection (to the server .* was )?refused/,
  reset: /connection reset/,
  "broken-pipe": /broken pipe/,
  // TLS errors. The kind `tls` also matches the three below it.
  tls: /x509|tls:/,
  "tls-alert": /remote error: tls/,
  "untrusted-client": /tls: (certificate required|bad certificate)/,
  "untrusted-server": /certificate signed by unknown authority/,
} satisfies Record<string, RegExp>;

type ErrorKind = keyof typeof kinds;

/**
 * Returns whether an error has one of these kinds. Only the `missing-` kinds mean "absent".
 * @param error an error, or the error output of a tool
 */
export function failedWith(error: unknown, ...wanted: [ErrorKind, ...ErrorKind[]]): boolean {
  return wanted.some((kind) => kinds[kind].test(messageOf(error)));
}

/** Returns the resource type that kubectl reports as missing, without its group. */
export function missingType(error: unknown): string | undefined {
  return /resource type "(\w+)/.exec(messageOf(error))?.[1];
}

/** For `catch`: returns null if a tool has failed or is missing, and throws any other error. */
export function ignoreToolError(error: unknown): null {
  if (error instanceof ToolError) return null;
  throw error;
}

/**
 * Returns the real error if kubectl reports a missing type only because API discovery failed for the type's group,
 * which only a log line shows. Failures of other groups are ignored, because the metrics API is often down.
 * Source: k8s.io/client-go, v0.37.0: discovery/cached/memory/memcache.go and restmapper/discovery.go.
 */
export function discoveryFailure(args: readonly string[], stderr: string): string | undefined {
  if (!failedWith(stderr, "missing-type")) return undefined;
  const lists = stderr.matchAll(/couldn't get resource list(?: for |.* (?:gv|groupVersion)=")([\w.-]+)/gi);
  // A built-in group, such as `apps`, always counts as needed, because commands name its types without the group.
  const isNeeded = (group = ""): boolean => !group.includes(".") || args.some((arg) => arg.includes(`.${group}`));
  const hasFailed =
    /couldn't get current server API group list/i.test(stderr) || [...lists].some(([, group]) => isNeeded(group));
  return hasFailed ? "kubectl cannot read which resource types the cluster has" : undefined;
}

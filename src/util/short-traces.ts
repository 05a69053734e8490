/**
 * Creates resources while Node.js records only one frame of a stack trace. Pulumi's SDK formats a trace for each property
 * of each resource, which takes a fifth of a preview, and only prints them for `PULUMI_DEBUG_PROMISE_LEAKS`. Errors still
 * name their line, and the SDK sets its own limit for the source position of a resource.
 * Source: github.com/pulumi/pulumi, v3.279.0: sdk/nodejs/runtime/debuggable.ts and stackTrace.ts.
 */
export function withShortTraces<T>(create: () => T): T {
  const limit = Error.stackTraceLimit;
  if (!process.env.PULUMI_DEBUG_PROMISE_LEAKS) Error.stackTraceLimit = 1;
  try {
    return create();
  } finally {
    Error.stackTraceLimit = limit;
  }
}

/**
 * The user's variables that must not change Orrery's own calls of the Pulumi CLI, in which `PULUMI_OPTION_<FLAG>` sets
 * any flag. With a target, for example, `up` would skip all other resources and report success.
 * Source: github.com/pulumi/pulumi, v3.279.0: pkg/cmd/pulumi/pulumi.go (`declareFlagsAsEnvironmentVariables`), and
 * sdk/go/common/env/env.go.
 */

const ignored =
  /^PULUMI_(OPTION_\w+|CONTINUE_ON_ERROR|RUN_PROGRAM|ENABLE_LEGACY_(REFRESH_)?DIFF|DISABLE_PROVIDER_PREVIEW)$/;

/** Flags for the backend, for additional checks, and for diagnosis. */
const keptFlags = [
  ...["SECRETS_PROVIDER", "TEAMS", "MESSAGE", "PARALLEL", "DISABLE_INTEGRITY_CHECKING"],
  ...["REFRESH", "POLICY_PACK", "POLICY_PACK_CONFIG", "EXPECT_NO_CHANGES", "PLAN", "SAVE_PLAN"],
  ...["VERBOSE", "LOGFLOW", "LOGTOSTDERR", "TRACING", "OTEL_TRACES", "PROFILING"],
].map((flag) => `PULUMI_OPTION_${flag}`);

export function ignoredVariables(): string[] {
  return Object.keys(process.env).filter((name) => ignored.test(name) && !keptFlags.includes(name));
}

/** Returns the ignored variables that restrict a run. Without them, it would change more than the user expects. */
export function restrictingVariables(): string[] {
  const restricts = /^PULUMI_OPTION_(TARGET(_REPLACE)?|EXCLUDE(_PROTECTED)?|PREVIEW_ONLY)$/;
  return ignoredVariables().filter((name) => restricts.test(name) && !/^(0|false|)$/i.test(process.env[name] ?? ""));
}

/**
 * Returns the variables to merge into the environment of the CLI. Node.js omits those that are undefined; an empty one
 * would still set its flag.
 */
export function cliOverrides(): NodeJS.ProcessEnv {
  return { ...Object.fromEntries(ignoredVariables().map((name) => [name, undefined])), PULUMI_SKIP_UPDATE_CHECK: "1" };
}

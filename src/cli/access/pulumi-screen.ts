/**
 * Returns the variables that keep the summary of a preview on one screen with Pulumi's question. Pulumi would print the
 * changed outputs between them. The user's own flag takes precedence over a variable.
 * Source: github.com/pulumi/pulumi, v3.279.0: pkg/cmd/pulumi/pulumi.go (`declareFlagsAsEnvironmentVariables`).
 * @param command of Pulumi
 */
export function screenVariables(
  command: string,
  args: readonly string[],
  isTerminal: boolean = process.stdout.isTTY,
  env: NodeJS.ProcessEnv = process.env,
): NodeJS.ProcessEnv {
  // The flag also removes the outputs from JSON, and `--remote` refuses it.
  const isForScript =
    !isTerminal ||
    Boolean(env.PULUMI_OPTION_JSON) ||
    args.some((word) => /^(-j$|--(json|non-interactive|output|remote)(=|$))/.test(word));
  if (isForScript || !["up", "update", "preview", "pre"].includes(command)) return {};
  return { PULUMI_OPTION_SUPPRESS_OUTPUTS: env.PULUMI_OPTION_SUPPRESS_OUTPUTS ?? "true" };
}

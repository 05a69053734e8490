import { afterSharedVariable, strictVariable } from "../../model/preview-variables.ts";
import { selectionIn, selectionVariables } from "../../model/selection.ts";

/**
 * Returns the variables that make `pulumi preview` a review, like `orrery preview`. The program cannot set them itself,
 * because it does not know whether its preview is part of `pulumi up`. The user's own variables take precedence.
 * @param command of Pulumi
 */
export function reviewVariables(
  command: string,
  args: readonly string[],
  env: NodeJS.ProcessEnv = process.env,
): NodeJS.ProcessEnv {
  if (command !== "preview" && command !== "pre") return {};
  // An update of some resources can leave out the refused step.
  const { targets, excludes } = selectionIn({ ...env, ...selectionVariables(args) });
  const isPartial = targets.length + excludes.length > 0;
  // These ask about the cluster's next `up`, which reads the deployed `shared`.
  const isForNextUp = args.some((word) => /^--(save-plan|expect-no-changes)(=|$)/.test(word));
  return {
    ...(!isPartial && !env[strictVariable] && { [strictVariable]: "certain" }),
    ...(!isForNextUp && !env[afterSharedVariable] && { [afterSharedVariable]: "1" }),
  };
}

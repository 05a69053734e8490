import { afterSharedVariable, strictVariable } from "../../model/preview-variables.ts";
import { flagValue, isTrue, pulumiArguments } from "../../model/pulumi-arguments.ts";
import { selectionIn, selectionVariables } from "../../model/selection.ts";

/**
 * Returns the variables that make `pulumi preview` a review, like `orrery preview`. The program cannot set them itself,
 * because it does not know whether its preview is part of `pulumi up`. The user's own variables take precedence there.
 */
export function reviewVariables(args: readonly string[], env: NodeJS.ProcessEnv = process.env): NodeJS.ProcessEnv {
  const call = pulumiArguments(args);
  if (!call.verb) return {};
  // The preview before a question must show what the answer starts.
  if (call.verb !== "preview") return { [afterSharedVariable]: "0" };
  // An update of some resources can leave out the refused step.
  const { targets, excludes } = selectionIn({ ...env, ...selectionVariables(args) });
  const isPartial = targets.length + excludes.length > 0;
  // These ask about the cluster's next `up`, which reads the deployed `shared`.
  const isForNextUp = flagValue(call, "save-plan", env) || isTrue(flagValue(call, "expect-no-changes", env));
  return {
    ...(!isPartial && !env[strictVariable] && { [strictVariable]: "certain" }),
    ...(!env[afterSharedVariable] && { [afterSharedVariable]: isForNextUp ? "0" : "1" }),
  };
}

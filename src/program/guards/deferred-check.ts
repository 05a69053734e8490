/**
 * Repeats a check later in `up` if the cluster didn't answer at the start, because this run may be the one that repairs
 * it.
 */

import * as pulumi from "@pulumi/pulumi";
import { requireCredential } from "../../model/credentials.ts";
import { type Finding, textsOf } from "../../model/findings.ts";
import type { GuardName } from "../../model/guards.ts";
import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { isOfFamily } from "../../model/resource-types.ts";
import { refusalHook } from "../../operations/hooks/guard-hooks.ts";
import { hookLog, whenKnown } from "../../operations/hooks/hooks.ts";

interface LateCheck {
  /** Name of the guard, which also becomes a part of the hook's name. */
  name: GuardName;
  event: "beforeCreate" | "beforeUpdate";
  /** Selects the resources of Kubernetes that wait for the result. */
  appliesTo: (urn: string) => boolean;
  /**
   * Runs once, with the kubeconfig of the provider. No later check follows, so a finding of the kind `unknown` also
   * refuses the step.
   */
  check: (kubeconfig: KubeconfigText) => Promise<Finding[]>;
}

export function checkLater(cluster: string, { name: guard, event, appliesTo, check }: LateCheck): void {
  let kubeconfig: pulumi.Input<string> | undefined;
  let problem: Promise<string | undefined> | undefined;
  const warn = hookLog("warn");
  const problemOf = async (access: KubeconfigText): Promise<string> => {
    const findings = await check(access);
    for (const text of textsOf(findings, "warning")) warn(text);
    return [...new Set(textsOf(findings, "refusal", "unknown"))].join("\n");
  };
  const hook = refusalHook(guard, `${cluster}-late-${guard}`, async ({ urn }) => {
    if (!appliesTo(urn)) return undefined;
    problem ??= whenKnown(pulumi.output(kubeconfig)).then((text) => problemOf(requireCredential(text, "kubeconfig")));
    return problem;
  });
  pulumi.runtime.registerStackTransformation(({ type, name, props, opts }) => {
    if (name === `${cluster}-kubernetes`) kubeconfig ||= props.kubeconfig;
    if (!isOfFamily(type, "kubernetes")) return undefined;
    return { props, opts: { ...opts, hooks: { ...opts.hooks, [event]: [hook, ...(opts.hooks?.[event] ?? [])] } } };
  });
}

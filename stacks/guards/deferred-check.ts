/** Repeats a check during `up`, if the cluster has not answered before. That run can be the one that repairs it. */
import * as pulumi from "@pulumi/pulumi";
import { requireCredential } from "../../model/credentials.ts";
import type { GuardName } from "../../model/guards.ts";
import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { isOfFamily } from "../../model/resource-types.ts";
import { refusalHook } from "../../operations/hooks/guard-hooks.ts";
import { whenKnown } from "../../operations/hooks/hooks.ts";

interface LateCheck {
  /** Also a part of the name of the hook. */
  name: GuardName;
  event: "beforeCreate" | "beforeUpdate";
  /** Selects the resources of Kubernetes that wait for the result. */
  appliesTo: (urn: string) => boolean;
  /** Runs once, with the kubeconfig of the provider. */
  problemOf: (kubeconfig: KubeconfigText) => Promise<string | undefined>;
}

export function checkLater(cluster: string, { name: check, event, appliesTo, problemOf }: LateCheck): void {
  let kubeconfig: pulumi.Input<string> | undefined;
  let problem: Promise<string | undefined> | undefined;
  const hook = refusalHook(check, `${cluster}-late-${check}`, async ({ urn }) => {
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

/**
 * Asks the user to fix or accept the risk that Spegel, the peer-to-peer image mirror, serves private images to clients
 * that can't pull them. Orrery cannot know which images pods pull with `imagePullSecrets`, and no chart value reliably
 * hides them: Spegel's filters only match the name in the request, so a layer is served by its digest under any allowed
 * name. A login stops direct requests, but containerd sends it with the pulls of every pod. Pure functions.
 * Source: github.com/spegel-org/spegel, v0.7.4: pkg/registry/registry.go (`registryHandler`), pkg/oci/containerd.go.
 */

import { openSpegelRisk } from "../../../../addons/plan/spegel-login.ts";
import { loginSecret } from "../../../../catalogue/spegel.ts";
import { orrery } from "../../../../config/command-name.ts";
import type { Decision } from "../../../../model/decisions.ts";
import type { ClusterPlan } from "../../cluster-plan.ts";
import { hasCapsule } from "../../tenants.ts";
import { unlessAccepted } from "../accepted-risks.ts";

export function sharedImageDecisions(plan: ClusterPlan): Decision[] {
  const { addons, config, managed = [], facts } = plan;
  const ofManaged = managed.map((cluster) => [cluster.name, cluster.addons] as const);
  const clusters = [[undefined, addons] as const, ...ofManaged].flatMap(([child, planned]) => {
    const spegel = planned.find(({ name }) => name === "spegel");
    const path = child ? `downstream.clusters.${child}.addons` : "addons";
    return spegel ? { name: child ?? facts.name, child, path, secret: spegel.values.basicAuthSecretName } : [];
  });
  const open = clusters.filter(({ secret }) => !secret);
  const withTenants = clusters.filter(({ secret, child }) => secret === loginSecret && hasCapsule(plan, child));
  const namesOf = (found: typeof clusters): string => found.map(({ name }) => name).join(", ");
  const disabled = ({ path }: (typeof clusters)[number]): [string, boolean] => [`${path}.spegel`, false];
  const needsOperator = open.some(({ child }) => child) && !addons.some(({ name }) => name === "external-secrets");
  const login = {
    set: Object.fromEntries([
      // If the stack file sets `basicAuthSecretName` itself, it would override the login, so suggest disabling Spegel.
      ...open.map((each) =>
        each.secret === undefined ? [`${each.path}.spegel.settings.login`, true] : disabled(each),
      ),
      ...(needsOperator ? [["addons.external-secrets", true]] : []),
    ]),
    note: `then run \`${orrery("secrets")}\`; a running Spegel restarts`,
  };
  const forAll = `Spegel serves the images on the nodes of ${namesOf(open)} to every pod and every machine that reaches a node, without a login, even those pulled with imagePullSecrets`;
  const forTenants = `with Spegel, the tenants of ${namesOf(withTenants)} can run each other's private images, without imagePullSecrets`;
  const removal = { set: Object.fromEntries(withTenants.map(disabled)) };
  return [
    ...(open.length > 0 ? unlessAccepted(config, openSpegelRisk, forAll, login) : []),
    ...(withTenants.length > 0 ? unlessAccepted(config, "spegel-tenants-share-images", forTenants, removal) : []),
  ];
}

import type { Values } from "../../addons/addon.ts";

/**
 * Settings of the webhook that injects OpenBAO's agent. A pod that asks for an agent is rejected while the injector is
 * down. No other pod depends on the injector, so the network and the injector itself can start after a power failure.
 */
export const requiredAgents: Values = {
  failurePolicy: "Fail",
  matchConditions: [
    {
      name: "asks-for-an-agent",
      expression:
        "has(object.metadata.annotations) && 'vault.hashicorp.com/agent-inject' in object.metadata.annotations && !(object.metadata.annotations['vault.hashicorp.com/agent-inject'].lowerAscii() in ['false', 'f', '0'])",
    },
    // The chart's webhook also receives updates, such as the removal of a finalizer, which must not wait.
    { name: "is-new", expression: "request.operation == 'CREATE'" },
  ],
};

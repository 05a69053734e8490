import type { Values } from "../../addons/addon.ts";
import type { KubernetesObject } from "../talos/interface.ts";
import { expectedSecrets } from "./charts.ts";

interface Volume {
  secret?: { secretName: string; optional?: boolean };
}

/**
 * Returns the Secrets without which the kubelet does not start the pods of a rendered Deployment. Only those in values
 * such as `existingSecret` count, because the lab runs no hooks and no operators that would create the others.
 */
export function mountedSecrets({ kind, spec }: KubernetesObject, values: Values): string[] {
  if (kind !== "Deployment" || spec?.replicas === 0) return [];
  const volumes: Volume[] = spec?.template?.spec?.volumes ?? [];
  const required = volumes.flatMap(({ secret }) => (secret && !secret.optional ? secret.secretName : []));
  return required.filter((name) => expectedSecrets(values).includes(name));
}

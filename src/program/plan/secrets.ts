import { z } from "zod";
import { exposedSecret } from "../../config/check-file.ts";
import { cliWithoutStack } from "../../config/command-name.ts";
import { isObject } from "../../config/is-object.ts";
import { clusterKey, stackFileName } from "../../config/load.ts";
import { secretReferences } from "../../config/plain-secrets.ts";
import type { Problem } from "../../config/problems.ts";
import { referenceTo } from "../../config/secret-text.ts";
import { sharedStack } from "../names.ts";
import { type Expected, neededBy } from "./expected-secret.ts";
import type { ClusterPlan } from "./plan.ts";
import { planningSteps } from "./planning.ts";

export function expectedSecrets(plan: ClusterPlan): Expected[] {
  const { addons, config } = plan;
  const ofFeatures = planningSteps("secrets").map((find) => find(plan));
  return [
    ...[...secretReferences(withoutManifests(config))].map(([configKey, path]) => ({
      configKey,
      description: `the text that replaces ${referenceTo(configKey)}`,
      neededBy: `${clusterKey}.${path}`,
    })),
    ...ofFeatures.flatMap(({ beforeAddons = [] }) => beforeAddons),
    ...addons.flatMap(({ name, secrets }) => neededBy(`the add-on ${name}`, secrets)),
    ...ofFeatures.flatMap(({ afterAddons = [] }) => afterAddons),
  ];
}

/** Omits the add-ons' manifests, because each add-on's `secrets` already lists the keys that they refer to. */
function withoutManifests(config: ClusterPlan["config"]): object {
  const addons = Object.entries(config.addons).map(([name, addon]) => [
    name,
    typeof addon === "object" ? { ...addon, manifests: [], manifestFiles: {} } : addon,
  ]);
  return { ...config, addons: Object.fromEntries(addons) };
}

/** Reports the values that Kubernetes would refuse in `data` of a Secret. */
export function encodingProblems(
  expected: Expected[],
  stack: string,
  read: (key: string) => string | undefined,
): Problem[] {
  return expected
    .filter(
      ({ configKey, isBase64 }) => isBase64 && !z.base64().safeParse(read(configKey)?.replace(/\s/g, "") ?? "").success,
    )
    .map(({ configKey, description }) => ({
      file: stackFileName(stack),
      path: `orrery:${configKey}`,
      message: "is not in base64",
      allowed: description,
      hint: `move ${referenceTo(configKey)} from data to stringData`,
    }));
}

/** Finds secrets that the stack file has in plain text. @param written `config` of the stack file */
export function exposedSecrets(expected: Expected[], stack: string, written: Record<string, unknown>): Problem[] {
  return [...new Set(expected.map(({ configKey }) => `orrery:${configKey}`))]
    .filter((key) => key in written && !(isObject(written[key]) && Object.keys(written[key]).join() === "secure"))
    .map((key) => exposedSecret(key, stackFileName(stack)));
}

/** Returns the keys whose values a cluster takes from the stack `shared`, unless it has its own. */
export function inheritedKeys({ config, shared }: Pick<ClusterPlan, "config" | "shared">): string[] {
  return planningSteps("inheritedKeys").flatMap((find) => find(config, shared));
}

/** @param inherited keys that belong into the stack `shared` */
export function missingSecrets(
  expected: Expected[],
  stack: string,
  present: string[],
  inherited: string[] = [],
): Problem[] {
  const missing = new Map<string, { description: string; neededBy: string[] }>();
  for (const { configKey, description, neededBy } of expected) {
    if (present.includes(configKey)) continue;
    const others = missing.get(configKey)?.neededBy ?? [];
    missing.set(configKey, { description, neededBy: [...others, neededBy] });
  }
  return [...missing].map(([configKey, { description, neededBy }]) => ({
    file: stackFileName(inherited.includes(configKey) ? sharedStack : stack),
    path: `orrery:${configKey}`,
    message: `is missing, and ${neededBy.join(" and ")} ${neededBy.length > 1 ? "need" : "needs"} it`,
    allowed: description,
    hint: `${cliWithoutStack("pulumi")} config set --secret orrery:${configKey} --stack ${inherited.includes(configKey) ? `${sharedStack}, then deploy that stack` : stack}`,
    isCommand: true,
  }));
}

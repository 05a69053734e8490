import { join } from "node:path";
import { cliWithoutStack } from "../../config/command-name.ts";
import { stackFileName } from "../../config/load.ts";
import { readText } from "../../config/text-file.ts";
import type { ExpectedSecret, KubernetesObject } from "../../model/facts.ts";
import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { types } from "../../model/resource-types.ts";
import { hasLiveSecret } from "../../operations/addons/live-secret.ts";
import type { ClusterPlan } from "../../program/plan/plan.ts";
import { runCli } from "../backend/cli.ts";
import { createLocalStack } from "../backend/local-backend.ts";
import { UsageError } from "../command-line/arguments.ts";
import type { Engine, EngineStack } from "../engine/engine.ts";
import { configKeys } from "../engine/work-copy.ts";
import { resourcesOf, storedIn } from "../state/format.ts";
import { existingKubeconfig } from "./existing-cluster.ts";

/** The secret keys of a stack, and the places where their values can be in use. */
export interface SecretStore {
  stack: string;
  /** Returns the keys that are set, also by the project file or Pulumi ESC. */
  keys(): Promise<string[]>;
  /** Sets a key. Returns false if the stack file has received it in the meantime. */
  add(key: string, value: string): Promise<boolean>;
  /** @throws as {@link hasSecret} does */
  isDeployed(): Promise<boolean>;
  /**
   * Returns whether the state or the cluster has a Secret.
   * @throws UnstoredCluster; Error if the cluster does not answer
   */
  hasSecret(secret: ExpectedSecret): Promise<boolean>;
}

/** @param plan undefined for the stack `shared` */
export function storeOf(engine: Engine, stack: string, plan?: ClusterPlan): SecretStore {
  const { project } = engine.folders;
  // In the engine's folder, the CLI would change a copy of the stack file.
  const config = async (args: string[], input?: string) =>
    runCli(["config", ...args, "--stack", stack], project, await engine.connect(), input);
  let opened: EngineStack | undefined;
  let access: Promise<string | undefined> | undefined;

  /** Only creates the stack in the site's local backend, because it could otherwise be deployed in another one. */
  async function open(): Promise<EngineStack> {
    if (!opened) await createLocalStack(project, stack);
    opened ??= await engine.open(stack);
    if (opened) return opened;
    throw new UsageError(
      `the backend has no stack ${stack}; log in to the backend with its state, or create it: ${cliWithoutStack("pulumi")} stack init ${stack}`,
    );
  }

  function kubeconfig(): Promise<KubeconfigText | undefined> {
    access ??= open().then((found) => plan && existingKubeconfig(found, plan));
    return access;
  }

  return {
    stack,
    async keys() {
      await open();
      // Only with this flag, the CLI opens the environments of Pulumi ESC.
      return Object.keys(JSON.parse(await config(["--json", "--show-secrets"])));
    },
    async add(key, value) {
      if (configKeys(readText(join(project, stackFileName(stack)))).includes(key)) return false;
      await config(["set", "--secret", key], value);
      return true;
    },
    isDeployed: async () => !storedIn((await open()).opened).isEmpty || (await kubeconfig()) !== undefined,
    async hasSecret(secret) {
      const found = await open();
      const pending = (found.opened.deployment?.pending_operations ?? []).map(({ resource }) => resource);
      const resources = [...resourcesOf(found.opened), ...pending];
      const isInState = resources.some(({ type, inputs }) => {
        const { name, namespace } = (inputs as Partial<KubernetesObject> | undefined)?.metadata ?? {};
        return type === types.kubernetesSecret && name === secret.name && namespace === secret.namespace;
      });
      if (isInState) return true;
      // Another tool can have created it: before an import, or with `existingSecrets`.
      const text = await kubeconfig();
      return text !== undefined && hasLiveSecret(text, secret);
    },
  };
}

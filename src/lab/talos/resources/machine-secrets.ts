import { z } from "zod";
import { compareVersions } from "../../../config/compatibility.ts";
import { changedKeys, isRecord, type Properties, secretValue } from "../../protocol/properties.ts";
import type { ResourceType } from "../../protocol/provider.ts";
import { checkInputs, failuresOf } from "../../schema/check-inputs.ts";
import type { TalosApi } from "../api.ts";
import { type ClientCredentials, expiresSoon } from "../client-credentials.ts";
import { generateCredentials, generateSecrets, type MachineSecrets, readSecrets } from "../generate.ts";

const token = "talos:machine/secrets:Secrets";

/** The program always sets the version, for which the provider has a default. */
const versioned = z.looseObject({ talosVersion: z.string().regex(/^v?\d+\.\d+/, "a version") });

/** Properties that the schema marks as secret. */
const secretLeaves = new Set([
  "key",
  "secret",
  "token",
  "bootstrapToken",
  "secretboxEncryptionSecret",
  "aescbcEncryptionSecret",
  "clientKey",
]);

/**
 * Secrets of a cluster: created once by the real `talosctl`, then only stored in Pulumi's state. A lower `talosVersion`
 * replaces them.
 * Source: github.com/siderolabs/terraform-provider-talos, v0.11.0: pkg/talos/talos_machine_secrets_resource.go,
 * `PlanModifyString`.
 */
export function secretsResource({ contents, world }: TalosApi): ResourceType {
  return {
    check: (news) => ({ inputs: news, failures: [...checkInputs(token, news), ...failuresOf(versioned, news)] }),
    diff(_id, oldInputs, oldOutputs, news) {
      const changed = changedKeys(oldInputs, news);
      if (expiresSoon(certificateOf(oldOutputs))) changed.push("clientConfiguration");
      // `v1.11` is lower than `v1.11.5`.
      const isLower = compareVersions(news.talosVersion, oldOutputs.talosVersion) < 0;
      return { changed, replaces: isLower ? ["talosVersion"] : [] };
    },
    async create({ talosVersion }) {
      const secrets = await world.clock.hold(generateSecrets(contents));
      const credentials = await world.clock.hold(generateCredentials(contents, secrets));
      return { id: "machine_secrets", outputs: outputsOf(talosVersion, secrets, credentials) };
    },
    async read(id, _inputs, outputs) {
      if (Object.keys(outputs).length > 0) return { id, outputs: markSecrets(outputs) as Properties };
      // The ID of an import is the path of `secrets.yaml`. Source: `ImportState` in the same file.
      const secrets = readSecrets(id);
      const talosVersion = secrets.secrets.aescbcEncryptionSecret ? "v1.2" : "v1.3";
      const credentials = await world.clock.hold(generateCredentials(contents, secrets));
      return {
        id: "machine_secrets",
        inputs: { talosVersion },
        outputs: outputsOf(talosVersion, secrets, credentials),
      };
    },
    async update(_id, _oldInputs, oldOutputs, { talosVersion }) {
      const secrets = oldOutputs.machineSecrets as MachineSecrets;
      const credentials = expiresSoon(certificateOf(oldOutputs))
        ? await world.clock.hold(generateCredentials(contents, secrets))
        : (oldOutputs.clientConfiguration as ClientCredentials);
      return outputsOf(talosVersion, secrets, credentials);
    },
    async delete() {},
  };
}

function outputsOf(talosVersion: string, machineSecrets: MachineSecrets, clientConfiguration: ClientCredentials) {
  return markSecrets({ talosVersion, machineSecrets, clientConfiguration }) as Properties;
}

function certificateOf({ clientConfiguration }: Properties): string | undefined {
  return (clientConfiguration as ClientCredentials | undefined)?.clientCertificate;
}

/** The schema only marks individual properties as secret. Programs must protect the whole object themselves. */
function markSecrets(value: unknown): unknown {
  if (!isRecord(value)) return value;
  return Object.fromEntries(
    Object.entries(value).map(([name, item]) => [
      name,
      typeof item === "string" && secretLeaves.has(name) ? secretValue(item) : markSecrets(item),
    ]),
  );
}

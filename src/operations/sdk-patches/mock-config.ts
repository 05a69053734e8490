/**
 * Gives a test with Pulumi's mocks the configuration of its stack. `setMocks` doesn't pass the stack's name to the
 * mocks, and a program can read its configuration before it calls Orrery. So this file replaces the SDK's private
 * `PULUMI_CONFIG` and `PULUMI_CONFIG_SECRET_KEYS` with getters. Delete this file when mocks can supply a configuration.
 * Source: github.com/pulumi/pulumi, v3.280.0: sdk/nodejs/runtime/config.ts.
 */
import * as pulumi from "@pulumi/pulumi";
import { currentRun } from "./run-store.ts";

/** A stack's configuration as the engine passes it to a program. */
export interface ProgramConfig {
  values: Record<string, string>;
  secretKeys: string[];
}

/** @param folder with the stack files, once the program has named it */
type Supplier = (folder?: string) => ProgramConfig;

const supplies = new WeakMap<object, { supplier: Supplier; folder?: string }>();
const patched = new WeakSet<object>();

function currentSupply(): ReturnType<typeof supplies.get> {
  const { mocks } = (pulumi.runtime.getMonitor() ?? {}) as { mocks?: object };
  return mocks && supplies.get(mocks);
}

function supplied(): ProgramConfig {
  const supply = currentSupply();
  return supply?.supplier(supply.folder) ?? { values: {}, secretKeys: [] };
}

/** Tells the current mocks which site the program runs. */
export function setMockedFolder(folder: string): void {
  const supply = currentSupply();
  if (supply) supply.folder = folder;
}

/** Adds a configuration for as long as `mocks` are set. The keys that a test sets itself win. */
export function supplyConfig(mocks: object, supplier: Supplier): void {
  supplies.set(mocks, { supplier });
  // The SDK creates its store on first use.
  pulumi.runtime.allConfig();
  const { config } = currentRun();
  if (!config || patched.has(config)) return;
  patched.add(config);
  let own: ProgramConfig["values"] = JSON.parse(config.PULUMI_CONFIG || "{}");
  let ownSecretKeys: string[] = JSON.parse(config.PULUMI_CONFIG_SECRET_KEYS || "[]");
  Object.defineProperties(config, {
    PULUMI_CONFIG: {
      get: () => JSON.stringify({ ...supplied().values, ...own }),
      set(text: string) {
        // `setConfig` writes back all that it has read, so drop the supplied values, which must not reach the test of
        // another stack.
        const { values } = supplied();
        const entries = Object.entries<string>(JSON.parse(text || "{}"));
        own = Object.fromEntries(entries.filter(([key, value]) => own[key] === value || values[key] !== value));
      },
    },
    PULUMI_CONFIG_SECRET_KEYS: {
      get: () => JSON.stringify([...supplied().secretKeys, ...ownSecretKeys]),
      set(text: string) {
        ownSecretKeys = JSON.parse(text || "[]");
      },
    },
  });
}

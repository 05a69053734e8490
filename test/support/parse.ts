import { type Checked, checkCluster, checkShared } from "../../src/config/check-value.ts";
import { type ClusterConfig, ConfigError, type SharedConfig } from "../../src/config/index.ts";

/** Parses the value of `orrery:shared`. @throws ConfigError with all problems */
export function parseShared(value: unknown, file: string): SharedConfig {
  return orThrow(checkShared(value, file));
}

/** Parses the value of `orrery:cluster`. @throws ConfigError with all problems */
export function parseCluster(value: unknown, file: string, stack: string): ClusterConfig {
  return orThrow(checkCluster(value, file, stack));
}

function orThrow<T>({ config, problems }: Checked<T>): T {
  if (config === undefined || problems.length > 0) throw new ConfigError(problems);
  return config;
}

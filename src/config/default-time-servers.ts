/**
 * The default of `ntpServers`, which users' programs can read. It must not be written to the configuration of new
 * nodes, because Talos disables NTS if a server is set.
 */
export const defaultTimeServer = "time.cloudflare.com";

/** The lists that the schema has filled in, to tell them from an equal list that the user has written. */
const defaults = new WeakSet<string[]>();

export function defaultTimeServers(): string[] {
  const servers = [defaultTimeServer];
  defaults.add(servers);
  return servers;
}

/** Returns the servers that the user has set; undefined for the default list itself, but not for a copy of it. */
export function namedTimeServers({ ntpServers }: { ntpServers: string[] }): string[] | undefined {
  return defaults.has(ntpServers) && ntpServers.join() === defaultTimeServer ? undefined : ntpServers;
}

/** Decides the two options of the data center's firewall that the program sets. Pure functions. */

/** Values as in the API, or `unset`. */
export interface Options {
  enable: string;
  policy_in: string;
}

export interface SavedOptions {
  /**
   * Values before Orrery's first change. The policy is `unknown` if an earlier version overwrote it without saving it.
   */
  before: Options;
  /** Values that the program has set last. */
  own: Options;
}

export interface Policy {
  inputPolicy?: string | undefined;
}

export function isOn({ enable }: Options): boolean {
  return enable !== "unset" && enable !== "0";
}

/**
 * Returns whether hosts refuse what no rule allows. The default policy is DROP.
 * Source: github.com/proxmox/pve-firewall, src/PVE/Firewall.pm (`enable_host_firewall`).
 */
export function isClosed(options: Options): boolean {
  return isOn(options) && options.policy_in !== "ACCEPT";
}

export function isSame(one: Options, other: Options): boolean {
  return one.enable === other.enable && one.policy_in === other.policy_in;
}

/**
 * Returns the options from before the first change, unless they are unknown or an administrator has changed them since.
 */
export function originalOptions(now: Options, saved: SavedOptions | undefined): Options {
  return saved && isSame(now, saved.own) && saved.before.policy_in !== "unknown" ? saved.before : now;
}

/**
 * Returns the options to set while Orrery manages the firewall. The input policy is the stack file's, or else the
 * original one. An enforced DROP or REJECT only becomes ACCEPT when `inputPolicy` changes in the stack file.
 */
export function enabledOptions(
  now: Options,
  saved: SavedOptions | undefined,
  wanted: Policy,
  deployed?: Policy,
): Options {
  const original = originalOptions(now, saved);
  // Use ACCEPT if a disabled firewall has no policy, because enabling it would otherwise start to drop connections.
  const kept = !isOn(original) && original.policy_in === "unset" ? "ACCEPT" : original.policy_in;
  const policy = wanted.inputPolicy ?? kept;
  const staysClosed = policy === "ACCEPT" && isClosed(now) && deployed && deployed.inputPolicy === wanted.inputPolicy;
  return { enable: isOn(now) ? now.enable : "1", policy_in: staysClosed ? now.policy_in : policy };
}

export function savedText({ before, own }: SavedOptions): string {
  const text = ({ enable, policy_in }: Options) => `enable=${enable} policy_in=${policy_in}`;
  return `orrery: found ${text(before)} and set ${text(own)}`;
}

export function parseSaved(text = ""): SavedOptions | undefined {
  const [before, own] = [...text.matchAll(/(?:found|set) enable=(\w+) policy_in=(\w+)/g)].map(
    ([, enable = "", policy_in = ""]) => ({ enable, policy_in }),
  );
  return before && own && { before, own };
}

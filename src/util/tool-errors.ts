/**
 * Finds the error in the output of a tool, which also contains progress, warnings and log lines.
 * Source: github.com/siderolabs/talos, v1.13.9: cmd/talosctl/cmd/root.go prints the error last, followed by the usage
 * if it mentions a flag or a command; cmd/talosctl/cmd/talos/lifecycle prints the installer's output before it.
 */

/** Warnings, and log lines of Kubernetes' client library: `E0102 15:04:05.000000 ...`. */
const noise = /^(warning:|[IWE]\d{4} \d\d:\d\d:\d\d)/i;

/** Talos' tools print several errors as a list after this text. Their library for retries writes `error(s)`. */
const listStart = /\d+ error(?:s|\(s\))? occurred:\s*/;

/** Returns the output of a tool without warnings, log lines and usage; all of it if nothing else remains. */
export function withoutNoise(output: string): string {
  const [text = ""] = output.split(/\n\s*\n(?=Usage:$)|\nSee '.*' for usage\.$/m);
  const lines = text.split("\n").filter((line) => !noise.test(line));
  return lines.join("\n").trim() || output.trim();
}

/** Returns the errors in a tool's output as one line, without details that can quote secrets. */
export function reasonOf(output: string): string {
  const lines = withoutNoise(output).split("\n");
  const list = lines.findIndex((line) => listStart.test(line));
  if (list >= 0) return oneLine(lines.slice(list).flatMap((line) => line.split(listStart)));
  const heading = lines.findIndex((line) => /^\S.*:$/.test(line) && /error|fail|unknown|invalid/i.test(line));
  if (heading >= 0) return oneLine([lines[heading] ?? "", ...lines.slice(heading).filter((line) => /^\* /.test(line))]);
  const last = lines.findLastIndex((line) => /^[^\s|^]/.test(line));
  return oneLine([lines[last] ?? "", installerError(lines.slice(0, last))]);
}

/**
 * talosctl's own error only contains the exit code of the installer. From Talos 1.14 on, the installer's error has no
 * prefix, and is its last line. Source: v1.14.1, cmd/installer/cmd/installer/root.go.
 */
function installerError(lines: readonly string[]): string {
  const end = lines.findLastIndex((line) => /^\S+: Exit code: [1-9]/.test(line));
  const last = lines.slice(0, Math.max(end, 0)).findLast((line) => line.trim() !== "");
  const cause = lines.findLast((line) => /^\S+: Error: /.test(line)) ?? last ?? "";
  return cause.replace(/^\S+: (Error: )?/, "");
}

/** Returns whether an error is about the connection, so that a request can succeed later or at another address. */
export function isConnectionError(reason: string): boolean {
  // The server has answered, and reports its own connection.
  if (/^Error from server \((?!ServiceUnavailable|Timeout)|calling webhook|pre-pulling/.test(reason)) return false;
  return (
    /unable to connect|connection (to the server .* was )?(refused|reset|timed out|lost|error)|dial tcp|broken pipe/i.test(
      reason,
    ) ||
    /i\/o timeout|handshake timeout|Client\.Timeout|\bEOF\b|code = Unavailable|ServiceUnavailable|\(Timeout\)|etcdserver: /.test(
      reason,
    )
  );
}

/** Returns the words of a command line before its first flag, at most two: `etcd status`. */
export function commandOf([verb = "", object = "-"]: readonly string[]): string {
  return object.startsWith("-") ? verb : `${verb} ${object}`;
}

function oneLine(lines: string[]): string {
  const reasons = lines.map((line) => line.trim()).filter((line) => line !== "" && !/^[|^]/.test(line));
  return reasons.map((reason) => reason.replace(/^\* /, "").replace(/:$/, "")).join("; ");
}

import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { parseAllDocuments } from "yaml";
import type { Display } from "../../../src/cli/progress/display.ts";

/** Collects the arguments of all new processes while a stack is processed. Without `/proc`, it only sees its own children. */
export function argumentsSeen(): Display & { lines: Set<string> } {
  const lines = new Set<string>();
  const running = () => (existsSync("/proc/self") ? readdirSync("/proc") : []).filter((name) => /^\d+$/.test(name));
  const earlier = new Set(running());
  const look = () => {
    for (const pid of running()) {
      if (earlier.has(pid)) continue;
      try {
        lines.add(readFileSync(`/proc/${pid}/cmdline`, "utf8"));
      } catch {
        // The process has ended.
      }
    }
  };
  const onChild = ({ process: child }) => child.once("spawn", () => lines.add(child.spawnargs.join("\0")));
  subscribe("child_process", onChild);
  const timer = setInterval(look, 10);
  return {
    lines,
    phase() {},
    finish() {},
    async close() {
      clearInterval(timer);
      unsubscribe("child_process", onChild);
    },
  };
}

/** Returns every private key, token and secret in a machine configuration. */
export function secretsOf(machineConfiguration: string): string[] {
  const found = new Set<string>();
  const visit = (value: unknown, key: string) => {
    if (Array.isArray(value)) for (const item of value) visit(item, key);
    else if (typeof value === "object" && value !== null)
      for (const [name, item] of Object.entries(value)) visit(item, name);
    else if (
      typeof value === "string" &&
      /^(key|privateKey|token|secret|clusterSecret|password|secretboxEncryptionSecret|aescbcEncryptionSecret)$/.test(
        key,
      )
    )
      if (value.length > 15) found.add(value);
  };
  for (const document of parseAllDocuments(machineConfiguration)) visit(document.toJS(), "");
  // A leaked PEM block can be indented or escaped, which leaves its lines as they are.
  return [...found].flatMap((secret) => [secret, ...(secret.match(/(?<=-----\n).+/) ?? [])]);
}

/** Returns whether a text contains a value, in plain text or in base64. */
export function holds(text: string, canary: string): boolean {
  const decoded = Buffer.from(canary, "base64").toString("utf8").trim();
  const encoded = Buffer.from(canary, "utf8").toString("base64").replace(/=+$/, "");
  return (
    text.includes(canary) ||
    text.includes(encoded) ||
    (/^[ -~\n]{16,}$/.test(decoded) && text.includes(JSON.stringify(decoded).slice(1, -1)))
  );
}

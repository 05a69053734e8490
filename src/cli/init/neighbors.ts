/** Reads the ARP table of this machine. */

import { execFile } from "node:child_process";
import { readFile } from "node:fs/promises";
import { promisify } from "node:util";
import { observe } from "../../model/observation.ts";

/** Returns the IPv4 addresses that have answered ARP; none if the table cannot be read. */
export async function readNeighbors(platform: string = process.platform, arp = "/usr/sbin/arp"): Promise<string[]> {
  const table =
    platform === "linux"
      ? readFile("/proc/net/arp", "utf8")
      : promisify(execFile)(arp, ["-an"], { timeout: 10_000 }).then(({ stdout }) => stdout);
  const read = await observe(() => table);
  return read.isKnown ? neighborsIn(read.value) : [];
}

/** An address without an answer has the flags `0x0` on Linux, and `(incomplete)` as its MAC address on macOS. */
export function neighborsIn(table: string): string[] {
  const entries = table.matchAll(/^([\d.]+) +0x\w+ +0x(?!0 )|\(([\d.]+)\) at [0-9a-f]+:/gm);
  return [...entries].map(([, onLinux, onMacOs]) => onLinux ?? onMacOs ?? "");
}

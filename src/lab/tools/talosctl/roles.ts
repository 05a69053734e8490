/** Source: github.com/siderolabs/talos, v1.14.1: internal/app/machined/pkg/system/services/machined.go (`rules`). */
import { certificateOf } from "../../talos/client-credentials.ts";
import { TalosError } from "../../talos/errors.ts";

const reads =
  /^(version|get (?!machineconfig|mc\b)|service \S+$|etcd (members|status|alarm list)|list|time|dmesg|logs|containers)/;

const allowed: Record<string, RegExp[]> = {
  "os:admin": [/^/],
  "os:operator": [reads, /^(reboot|shutdown|service|etcd (snapshot|defrag|alarm)|image pull)/],
  "os:reader": [reads],
};

/** @throws TalosError if the role in a client certificate does not allow a command */
export function requireRole(certificate: string, words: string[]): void {
  const role = /^O=(.*)$/m.exec(certificateOf(certificate).subject)?.[1] ?? "";
  if (allowed[role]?.some((commands) => commands.test(words.join(" ")))) return;
  throw new TalosError("PermissionDenied", "not authorized");
}

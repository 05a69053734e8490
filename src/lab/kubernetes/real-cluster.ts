/** Uses a real Kubernetes cluster instead of the lab's. */
import { existsSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";

const withoutServer = `#!/bin/sh
for argument; do
  shift
  [ "$argument" = --server ] || [ "$last" = --server ] || set -- "$@" "$argument"
  last=$argument
done
exec "$(dirname "$0")/kubectl-real" "$@"
`;

/**
 * Creates a folder that only contains this machine's `kubectl`. The addresses of the lab's control planes do not
 * exist, so it sends requests for one of them to the server of the kubeconfig.
 * @throws Error if there is no `kubectl` on the PATH
 */
export function realKubectl(folder: string): string {
  const places = (process.env.PATH ?? "").split(delimiter).map((place) => join(place, "kubectl"));
  const target = places.find((place) => existsSync(place));
  if (!target) throw new Error("kubectl not found on the PATH");
  const bin = join(folder, "bin");
  mkdirSync(bin, { recursive: true });
  for (const name of ["kubectl", "kubectl-real"]) rmSync(join(bin, name), { force: true });
  symlinkSync(target, join(bin, "kubectl-real"));
  writeFileSync(join(bin, "kubectl"), withoutServer, { mode: 0o755 });
  return bin;
}

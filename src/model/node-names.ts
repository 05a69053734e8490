/**
 * Returns the name of a node without its domain. Members of etcd always have this name.
 * Source: github.com/siderolabs/talos, v1.14.1: internal/app/machined/pkg/controllers/etcd/spec.go.
 */
export function shortName(name: string): string {
  return name.split(".", 1)[0] ?? name;
}

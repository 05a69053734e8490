/**
 * Returns whether Kubernetes itself serves an API group. Its groups have no dot, or one word before `k8s.io`, except for
 * those of RBAC and flow control. `autoscaling.k8s.io` belongs to the CRDs of the Vertical Pod Autoscaler.
 */
export function isBuiltInGroup(group: string): boolean {
  return (
    !group.includes(".") || /^(\w+|rbac\.authorization|flowcontrol\.apiserver)(?<!^autoscaling)\.k8s\.io$/.test(group)
  );
}

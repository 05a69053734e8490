/**
 * Returns whether a health check of Ceph is about old key types. Ceph 19.2.6 and 20.2.4 report six of them after an update,
 * two as errors, until an administrator migrates the keys. None of them concerns the data.
 * Source: github.com/proxmox/pve-manager, 9.3.1: PVE/Ceph/Services.pm; github.com/rook/rook, v1.20.11:
 * Documentation/Storage-Configuration/Advanced/cephx-key-rotation.md.
 */
export function isKeyTypeCheck(code: string): boolean {
  return /^AUTH_INSECURE_(KEYS_(ALLOWED|CREATABLE)|SERVICE_TICKETS|(CLIENT|SERVICE|ROTATING_SERVICE)_KEY_TYPE)$/.test(
    code,
  );
}

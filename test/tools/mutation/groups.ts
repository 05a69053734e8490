/** The guards that `npm run test:mutation` mutates, and the tests that must notice it. */

export interface Group {
  name: string;
  sources: string[];
  /** They must call the sources in their own process. List the fastest first, because a run ends at its first failure. */
  tests: string[];
}

/** In percent, for all groups together. */
export const minimumScore = 90;

export const groups: Group[] = [
  {
    name: "whether a node may go down",
    sources: ["operations/health/may-go-down.ts", "operations/health/quorum.ts", "operations/health/wave-request.ts"],
    tests: [
      "test/unit/operations/health/may-go-down.test.ts",
      "test/unit/operations/health/quorum.test.ts",
      "test/unit/operations/health/wave-request.test.ts",
    ],
  },
  {
    name: "the steps of the gate and of a removal",
    sources: ["operations/gate/entry-decision.ts", "operations/nodes/leaving/decide.ts"],
    tests: ["test/unit/operations/gate/entry-decision.test.ts", "test/unit/operations/nodes/leaving.test.ts"],
  },
  {
    name: "what the gate observes and does",
    sources: ["operations/health/tolerance.ts", "operations/health/health.ts", "operations/gate/gate.ts"],
    tests: [
      "test/unit/guards/health.test.ts",
      "test/unit/operations/health/tolerance.test.ts",
      "test/unit/operations/gate/gate.test.ts",
      "test/lab/parts/talos/gate-steps.test.ts",
      "test/lab/parts/talos/hung-nodes.test.ts",
      "test/lab/parts/talos/gate.test.ts",
      "test/lab/parts/talos/broken-nodes.test.ts",
      "test/lab/parts/talos/recovery.test.ts",
    ],
  },
  {
    name: "what a removal observes and does",
    sources: [
      "operations/nodes/removal.ts",
      "operations/nodes/leaving/membership.ts",
      "operations/nodes/leaving/data.ts",
      "operations/nodes/leaving/steps.ts",
    ],
    tests: ["test/unit/operations/nodes/removal.test.ts", "test/lab/parts/talos/etcd-alarms.test.ts"],
  },
  {
    name: "whose VM it is",
    sources: [
      "machines/proxmox/vms/vm-ownership.ts",
      "machines/proxmox/vms/planned-identity.ts",
      "machines/proxmox/vms/identify-vms.ts",
      "operations/nodes/vms/own-vms.ts",
      "operations/nodes/vms/ownership-verdict.ts",
      "operations/observed/vm-claims.ts",
      "operations/observed/vm-records.ts",
    ],
    tests: [
      "test/unit/machines/proxmox/vms/vm-ownership.test.ts",
      "test/unit/machines/proxmox/vms/planned-identity.test.ts",
      "test/unit/operations/nodes/vms/ownership-verdict.test.ts",
      "test/unit/operations/observed/vm-claims.test.ts",
      "test/unit/machines/proxmox/vms/identify-vms.test.ts",
      "test/unit/machines/proxmox/groups.test.ts",
      "test/unit/guards/own-vms.test.ts",
    ],
  },
  {
    name: "whose disk it is",
    sources: [
      "machines/proxmox/vms/disk-ownership.ts",
      "machines/proxmox/vms/attached-disks.ts",
      "machines/proxmox/vms/kept-disks.ts",
      "operations/observed/deleted-disks.ts",
      "operations/observed/vm-deletions.ts",
      "operations/nodes/vms/detached-disks.ts",
      "stacks/guards/storage/disks-deleted-with-vm.ts",
    ],
    tests: [
      "test/unit/machines/proxmox/vms/disk-ownership.test.ts",
      "test/unit/operations/observed/vm-deletions.test.ts",
      "test/unit/operations/nodes/vms/detached-disks.test.ts",
      "test/unit/operations/nodes/vms/update-blockers.test.ts",
      "test/unit/stacks/guards/storage/disks-deleted-with-vm.test.ts",
      "test/unit/guards/own-vms.test.ts",
    ],
  },
  {
    name: "whose firewall rules and VNets they are",
    sources: [
      "components/network/rule-lists/ownership.ts",
      "components/network/rule-lists/changes.ts",
      "components/network/sdn-users.ts",
      "machines/proxmox/guest-references.ts",
    ],
    tests: [
      "test/unit/components/network/rule-lists/ownership.test.ts",
      "test/unit/components/network/sdn-users.test.ts",
      "test/lab/parts/proxmox/rule-lists.test.ts",
      "test/unit/stacks/guards/shared/dependent-clusters.test.ts",
    ],
  },
  {
    name: "whose router lines they are",
    sources: ["components/network/router-record.ts", "stacks/guards/network/router-lines.ts"],
    tests: ["test/unit/components/network/router-record.test.ts", "test/lab/parts/vyos/guards.test.ts"],
  },
  {
    name: "whose secret keys they are",
    sources: ["operations/addons/key-records.ts"],
    tests: ["test/unit/operations/addons/key-records.test.ts", "test/unit/operations/addons/fixed-secrets.test.ts"],
  },
  {
    name: "whose Kubernetes object it is",
    sources: ["operations/observed/origin.ts", "catalogue/ownership/user-objects.ts"],
    tests: ["test/unit/operations/observed/origin.test.ts", "test/unit/catalogue/ownership/user-objects.test.ts"],
  },
  {
    name: "what an object refers to",
    sources: [
      "operations/references/addresses.ts",
      "operations/references/announcements.ts",
      "operations/references/controllers.ts",
      "operations/references/gateway-services.ts",
      "operations/references/names.ts",
      "operations/references/read.ts",
      "operations/references/routes.ts",
      "operations/references/rules.ts",
    ],
    tests: [
      "test/unit/operations/references/names.test.ts",
      "test/unit/operations/references/routes.test.ts",
      "test/unit/operations/references/services.test.ts",
      "test/unit/operations/references/read.test.ts",
    ],
  },
  {
    name: "the removal of something that objects refer to",
    sources: [
      "stacks/guards/references/ceph-pools.ts",
      "stacks/guards/references/chart-providers.ts",
      "stacks/guards/references/deliveries.ts",
      "stacks/guards/references/downstream-deliveries.ts",
      "stacks/guards/references/findings.ts",
      "stacks/guards/references/reassigned-addresses.ts",
      "stacks/guards/references/taken-addresses.ts",
      "stacks/guards/references/used-objects.ts",
      "stacks/guards/references/users.ts",
      "stacks/guards/references/withdrawals.ts",
    ],
    tests: [
      "test/unit/stacks/guards/references/decisions.test.ts",
      "test/unit/stacks/guards/references/users.test.ts",
      "test/unit/stacks/guards/references/chart-providers.test.ts",
      "test/unit/stacks/guards/references/gateways.test.ts",
      "test/unit/stacks/guards/references/announcements.test.ts",
      "test/unit/stacks/guards/references/used-objects.test.ts",
      "test/unit/stacks/guards/references/deliveries.test.ts",
    ],
  },
  {
    name: "the removal of a data disk",
    sources: [
      "stacks/plan/guards/storage/removed-disks.ts",
      "operations/nodes/vms/disk-use.ts",
      "operations/observed/storage/osd-disks.ts",
      "operations/observed/storage/replica-disks.ts",
    ],
    tests: [
      "test/unit/operations/observed/disk-users.test.ts",
      "test/unit/stacks/plan/guards/storage/disk-changes.test.ts",
      "test/unit/operations/nodes/vms/disk-use.test.ts",
    ],
  },
  {
    name: "the update of a VM",
    sources: [
      "operations/nodes/vms/update-hooks.ts",
      "operations/nodes/vms/update-decisions.ts",
      "operations/nodes/vms/update-blockers.ts",
      "operations/nodes/vms/disk-blockers.ts",
      "machines/proxmox/vms/host-devices.ts",
      "machines/proxmox/vms/vm-uuid.ts",
    ],
    tests: [
      "test/unit/operations/nodes/vms/disk-blockers.test.ts",
      "test/unit/machines/proxmox/vms/host-devices.test.ts",
      "test/unit/machines/proxmox/vms/vm-uuid.test.ts",
      "test/unit/operations/nodes/vms/update-blockers.test.ts",
      "test/unit/operations/nodes/vms/update-hooks.test.ts",
      "test/unit/operations/nodes/vms/disk-use.test.ts",
    ],
  },
  {
    name: "the last copy of a volume",
    sources: ["operations/guards/volume-loss.ts", "operations/observed/storage/lost-claims.ts"],
    tests: [
      "test/unit/operations/guards/volume-loss.test.ts",
      "test/unit/operations/observed/lost-claims.test.ts",
      "test/unit/operations/nodes/removal.test.ts",
      "test/lab/parts/talos/lost-claims.test.ts",
    ],
  },
  {
    name: "the destroy of a cluster",
    sources: ["stacks/cluster/protection.ts", "operations/guards/replacement-hooks.ts"],
    tests: ["test/unit/stacks/protection.test.ts", "test/unit/guards/steps.test.ts"],
  },
  {
    name: "the archiving of a database",
    sources: ["operations/backup/data/postgres/decide.ts"],
    tests: ["test/unit/operations/backup/data/postgres-decide.test.ts"],
  },
];

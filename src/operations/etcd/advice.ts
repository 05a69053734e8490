/** Describes a full or corrupt etcd and its repair, in the same words for all commands. Pure functions. */
import { cli, orrery, stackFileCommand } from "../../config/command-name.ts";
import { hintedStack } from "../../config/hint-context.ts";
import { alarmTypes, sizeText } from "../clients/etcd-status.ts";
import { corruptIds, type EtcdState, fits, type Member, needsAllMembers, quotaSetting } from "./members.ts";

/** Share of the quota from which Orrery warns. */
const warningShare = 0.6;

export interface Advice {
  problem: string;
  remedy: string;
}

export function adviceText({ problem, remedy }: Advice): string {
  return `${problem}; ${remedy}`;
}

/** Returns etcd's problem and its remedy; undefined if it has no alarm, and is far from its quota. */
export function adviceFor(state: EtcdState, cluster: string): Advice | undefined {
  const stack = hintedStack(cluster);
  const types = alarmTypes(state.members);
  const member = fullest(state.members);
  if (!member) return undefined;
  if (types.includes("CORRUPT")) return corruptAdvice(state, member, stack);
  const { usedBytes, sizeBytes, quotaBytes, node } = member;
  const size = `its database on ${node.name} has ${usageText(member)}`;
  const defragment = `run \`${orrery(`defragment ${stack}`)}\``;
  if (types.length > 0) {
    return {
      problem: `etcd has the alarm NOSPACE and refuses writes: ${size}`,
      remedy: fits(usedBytes, quotaBytes)
        ? `${defragment}, which defragments each member and disarms the alarm`
        : `defragmenting would not free enough, so ${largerQuotaHint(state, stack)}, which also disarms the alarm`,
    };
  }
  if (sizeBytes < warningShare * quotaBytes) return undefined;
  return {
    problem: `etcd refuses writes once it reaches its quota: ${size}`,
    remedy:
      usedBytes < warningShare * quotaBytes
        ? defragment
        : `delete objects that you do not need and ${defragment} ten minutes later, or ${largerQuotaHint(state, stack)}`,
  };
}

type Usage = Pick<Member, "sizeBytes" | "usedBytes"> & { quotaBytes?: number };

export function fullest<M extends Usage>(members: M[]): M | undefined {
  const share = ({ sizeBytes, quotaBytes }: Usage): number => (quotaBytes ? sizeBytes / quotaBytes : 0);
  return members.toSorted((a, b) => share(b) - share(a))[0];
}

/** Returns `25 MB of 2.1 GB (9.5 MB in use)`. */
export function usageText({ sizeBytes, usedBytes, quotaBytes }: Usage): string {
  const quota = quotaBytes && Number.isFinite(quotaBytes) ? ` of ${sizeText(quotaBytes)}` : "";
  return `${sizeText(sizeBytes)}${quota} (${sizeText(usedBytes)} in use)`;
}

export function largerQuotaHint(state: EtcdState, stack: string): string {
  const sizes = state.members.flatMap(({ quotaBytes, sizeBytes }) => [quotaBytes, sizeBytes]).filter(Number.isFinite);
  const bytes = 2 ** Math.round(Math.log2(2 * Math.max(...sizes)));
  if (needsAllMembers(state)) {
    return `set ${quotaSetting} to "${bytes}" by hand, because each reboot costs the quorum: follow docs/recovery.md#raise-the-quota-by-hand`;
  }
  return `set ${quotaSetting} to "${bytes}" in a patch in machine.controlPlanePatches and run \`${orrery(`up ${stack}`)}\``;
}

function restoreHint({ members, learners = [], silent }: EtcdState, stack: string): string {
  const wipes = [...[...members, ...learners].map(({ node }) => node), ...silent]
    .map(({ name }) => name)
    .join(" --wipe ");
  const command = orrery(`restore ${stack} --from <snapshot> --discard-corrupt --wipe ${wipes}`);
  return `restore a snapshot from before the damage with \`${command}\`, which can delete the volumes on the system disks of these nodes`;
}

function corruptAdvice(state: EtcdState, witness: Member, stack: string): Advice {
  const { members, learners = [], silent, offline } = state;
  const ids = corruptIds(members);
  const nameOf = (id?: string): string | undefined =>
    [...members, ...learners].find((member) => member.id === id)?.node.name;
  const names = ids.map((id) => nameOf(id) ?? (id ? `member ${id}` : "an unknown member"));
  const problem = `etcd has the alarm CORRUPT for ${names.join(", ")} and refuses writes`;
  const id = ids.length === 1 ? ids[0] : undefined;
  // If no member reports the ID, assume the only silent node: an interrupted `replace` can have removed its member.
  const node = id && (nameOf(id) ?? (silent.length === 1 ? silent[0]?.name : undefined));
  const restore = restoreHint(state, stack);
  const { address } = witness.node;
  if (id && !nameOf(id) && offline.length > 0) {
    const remedy = `that member is offline or down, so remove it with \`${cli("talosctl")} -n ${address} -e ${address} etcd remove-member ${id}\`, and once it is gone, run \`${cli("talosctl")} -n ${address} -e ${address} etcd alarm disarm\``;
    return { problem, remedy: `${remedy}, which keeps the data of the other members` };
  }
  const count = members.length + silent.length + offline.length;
  if (node && (count > 2 || learners.some((learner) => learner.id === id))) {
    const replace = stackFileCommand(`replace ${stack} ${node}`);
    const others = members.filter((member) => member.node.name !== node).length;
    const down = silent.flatMap(({ name }) => (name === node ? [] : name));
    const absent = [...down, ...offline.map(({ name }) => `${name} (remove its \`offline\`)`)];
    const start = 2 * others > count ? "" : `start ${absent.join(", ")} and `;
    return {
      problem,
      remedy: `${start}run ${replace}, which keeps the data of the other members; otherwise, ${restore}`,
    };
  }
  const disarm = `; only if you have already removed that member, run \`${cli("talosctl")} -n ${address} -e ${address} etcd alarm disarm\` instead`;
  return { problem, remedy: `${restore}${id && !node ? disarm : ""}` };
}

/**
 * Brings the files of a held volume back, and releases it. The result is about one object, not about a name: Flux deletes
 * the PVC of a chart when an installation fails, and a new PVC needs its own restore.
 */
import { hintedStack } from "../../../../../config/hint-context.ts";
import { annotated, restoredAnnotation } from "../../../../../model/annotated.ts";
import { readObject } from "../../../../../operations/clients/kubectl.ts";
import type { ApiObject, ClaimObject } from "../../../../../operations/clients/objects.ts";
import { reporting } from "../../../../../operations/clients/progress.ts";
import { createMissing, placeOf } from "../../../../../operations/clients/write-objects.ts";
import { waitUntil } from "../../../../../util/wait.ts";
import { releasesOf, returnSecrets } from "../chart-secrets.ts";
import { canUninstall, type HelmRelease, isAttempting, isFromFlux, releasesIn, reportOf, suspend } from "../flux.ts";
import {
  admitSuccessor,
  type Hold,
  hasHeldNeighbor,
  hold,
  podsWith,
  refuseSuccessor,
  release,
  resumeUnlessHeld,
  stopPods,
  updateHold,
} from "../hold.ts";
import { commandToRestore, itemId } from "../record.ts";
import type { BackupItem, DataContext, RestorePoint } from "../types.ts";
import { type ClaimManifest, claimFrom, markResult, originOf, type Result, readClaim, unbound } from "./claims.ts";
import { type Filling, fill } from "./fill.ts";
import { hasFiles } from "./inspect-volume.ts";
import { Mover } from "./mover.ts";
import type { Saved } from "./schedule.ts";
import { withCurrentClass } from "./storage-class.ts";

/** The note of a volume's hold. With `point`, the user has asked to replace the files. */
export interface Restore extends Hold {
  /** UID of the PVC whose files the restore replaces. @default the PVC is new */
  replaces?: string;
  /** Takes the place of that PVC, whose volume is lost. The backup has an older size and older labels. @default it stays */
  successor?: ClaimManifest;
  /**
   * The volume was empty, and no application has had it since. A new PVC of the same class is either empty or has the same
   * folder. @default it was not seen
   */
  begun?: { claim: string; storageClass?: string; snapshot: string };
}

const maxClaims = 4;

/** Limits the wait for an attempt of Flux, which has its own timeout. In seconds. */
const attemptSeconds = 1800;

export class VolumeRestore {
  private readonly item: BackupItem;
  private readonly point: RestorePoint;
  private readonly saved: Saved;
  private readonly context: DataContext;
  private note: Restore;
  private releaseNames: string[];

  constructor(item: BackupItem, point: RestorePoint, saved: Saved, note: Restore, context: DataContext) {
    this.item = item;
    this.point = point;
    this.saved = saved;
    this.note = note;
    this.context = context;
    this.releaseNames = releasesOf(saved.claim, saved.secrets);
  }

  /** The PVC stays the same object if it can, so its owner has nothing to correct. */
  async run(): Promise<Result> {
    const { item, context } = this;
    await new Mover(item, "backup", context.kubectl).remove();
    let manifest = this.note.successor;
    if (manifest) await this.discardLost();
    for (let count = 1; count <= maxClaims; count++) {
      await admitSuccessor(item, context);
      await stopPods(item, context);
      const found = await readClaim(item, context.kubectl);
      const origin = this.note.point ? undefined : unseenOrigin(found ?? this.saved.claim);
      const target = origin ? found : await this.claim(manifest ?? (found && unbound(found)));
      const result = origin || !target ? "kept" : await this.fill(target);
      if (result && (await this.handOver(target, result))) {
        if (result === "kept") this.warnKept(origin);
        return result;
      }
      context.progress(`the PVC of ${itemId(item)} was deleted; restoring it again`);
      await hold(item, context, this.note);
      manifest = target && unbound(target);
    }
    const releases = await this.pauseReleases();
    throw new Error(
      [`the PVC of ${itemId(item)} was deleted ${maxClaims} times during its restore`, ...releases.map(reportOf)].join(
        "; ",
      ),
    );
  }

  /** Any pod that names a PVC delays its deletion, even one that has ended. */
  private async discardLost(): Promise<void> {
    const { item, context } = this;
    const lost = await readClaim(item, context.kubectl);
    if (!lost || lost.metadata.uid !== this.note.replaces) return;
    context.progress(`replacing the PVC of ${itemId(item)}, whose volume is lost`);
    await new Mover(item, "restore", context.kubectl).remove();
    for (const object of [lost, ...(await podsWith(item.namespace, [item.name], context.kubectl))])
      await context.kubectl("delete", ...placeOf(object), "--ignore-not-found", "--wait=false");
  }

  private async claim(manifest: ClaimManifest | undefined): Promise<ClaimObject> {
    const { saved, context } = this;
    await createMissing(context.kubectl, saved.namespace);
    // After an interruption, `up` must not take a new PVC for that of another tool.
    const own = { [restoredAnnotation]: this.point.folder };
    const claim = await claimFrom(
      annotated(manifest ?? (await withCurrentClass(saved.claim, context)), own),
      context.kubectl,
    );
    this.releaseNames = [...new Set([...this.releaseNames, ...releasesOf(claim)])];
    return claim;
  }

  /** Returns undefined if the PVC is deleted in the meantime. */
  private async fill(target: ClaimObject): Promise<Result | undefined> {
    const { item, point, saved, context, note } = this;
    const isCurrent = async (): Promise<boolean> => {
      await this.pauseReleases();
      return this.exists(target);
    };
    const filling: Filling = {
      item,
      point,
      saved,
      target,
      isCurrent,
      mover: new Mover(item, "restore", context.kubectl),
    };
    if (!(await isCurrent())) return undefined;
    const { uid } = target.metadata;
    if (note.point)
      return (await fill({ ...filling, hasOldFiles: uid === note.replaces }, context)) ? "restored" : undefined;
    const isOwn = await this.hasBegun(filling);
    if (!isOwn) {
      const found = await hasFiles(filling, context);
      if (found !== false) return found && "kept";
    }
    // An earlier command can have begun with another backup.
    const snapshot = (isOwn && note.begun?.snapshot) || point.id;
    const bound = await readClaim(item, context.kubectl);
    if (bound?.metadata.uid !== uid) return undefined;
    this.note = { begun: { claim: uid, storageClass: await this.classOf(bound), snapshot } };
    await updateHold(item, context, this.note);
    return (await fill({ ...filling, target: bound, hasOldFiles: snapshot !== point.id }, context))
      ? "restored"
      : undefined;
  }

  /** Returns whether all files in the target are from this restore. Without a note, only the mover shows that. */
  private async hasBegun({ target, mover }: Filling): Promise<boolean> {
    const { begun } = this.note;
    const { uid } = target.metadata;
    if (!begun) return (await mover.read())?.spec.trigger?.manual?.endsWith(uid) === true;
    return (
      begun.claim === uid || (begun.storageClass !== undefined && begun.storageClass === (await this.classOf(target)))
    );
  }

  /** Returns the UID of the class that creates the volume. The parameters of a class cannot change. */
  private async classOf(claim: ClaimObject): Promise<string | undefined> {
    const name = originOf(claim) === undefined && claim.spec.storageClassName;
    return name ? (await readObject<ApiObject>(this.context.kubectl, "storageclass", name))?.metadata.uid : undefined;
  }

  /** Releases the volume, and waits until Flux can no longer delete it. Returns false if the PVC is gone. */
  private async handOver(target: ClaimObject | undefined, result: Result): Promise<boolean> {
    const { item, context } = this;
    const { kubectl } = context;
    const exists = async (): Promise<boolean> => !target || this.exists(target);
    const releases = await this.releases();
    await returnSecrets(this.saved.secrets, kubectl, releases);
    const isAtRisk = target && (releases.some(canUninstall) || (await this.awaitsRelease(target, releases)));
    if (isAtRisk) await refuseSuccessor(item, context);
    if (target && !(await this.mark(target, result))) return false;
    this.note = { point: this.note.point };
    await release(item, context);
    if (isAtRisk) {
      const poll = reporting(`the start of ${itemId(item)}`, context.progress, () => this.risksFor(target));
      await waitUntil(poll, attemptSeconds);
    }
    if (!(await exists())) return false;
    if (isAtRisk) await admitSuccessor(item, context);
    return true;
  }

  /** Returns why Flux can still delete a released PVC. */
  private async risksFor(target: ClaimObject): Promise<string[]> {
    const { item, context } = this;
    if (!(await this.exists(target))) return [];
    const releases = await this.releases();
    if (await this.awaitsRelease(target, releases)) return ["Git has not created its HelmRelease yet"];
    const active = releases.filter(canUninstall).filter(({ spec }) => !spec.suspend);
    if (active.length > 0 && (await hasHeldNeighbor(item, context))) {
      await this.pauseReleases();
      // The other restore can have ended in the meantime.
      await resumeUnlessHeld(item, context);
      return active.map(reportOf);
    }
    return releases.filter(canUninstall).filter(isAttempting).map(reportOf);
  }

  /** A release that comes later would fail at another hold. */
  private async awaitsRelease(target: ClaimObject, releases: readonly HelmRelease[]): Promise<boolean> {
    return releases.length === 0 && isFromFlux(target) && (await hasHeldNeighbor(this.item, this.context));
  }

  private async mark(target: ClaimObject, result: Result): Promise<boolean> {
    await markResult(target, result, this.point.folder, this.context.kubectl).catch(async (error: unknown) => {
      if (await this.exists(target)) throw error;
    });
    return this.exists(target);
  }

  private async exists({ metadata: { uid } }: ClaimObject): Promise<boolean> {
    const { metadata } = (await readClaim(this.item, this.context.kubectl)) ?? {};
    return metadata?.uid === uid && !metadata.deletionTimestamp;
  }

  private releases(): Promise<HelmRelease[]> {
    return releasesIn(this.item.namespace, this.context.kubectl, this.releaseNames);
  }

  /** Otherwise, a restore that takes longer than the timeout of an installation would never end. */
  private async pauseReleases(): Promise<HelmRelease[]> {
    const releases = (await this.releases()).filter(canUninstall);
    for (const each of releases) await suspend(each, this.context.kubectl);
    return releases;
  }

  private warnKept(origin: string | undefined): void {
    const { item, point, context } = this;
    (context.warn ?? context.progress)(
      `${itemId(item)} was not restored, because it ${origin ? `gets its files from ${origin}` : "already has files"}; ` +
        `to replace them with the backup from ${point.time}, run \`${restoreCommand(item, point.id, context)}\``,
    );
  }
}

export function restoreCommand(item: BackupItem, at: string, { cluster }: DataContext): string {
  return commandToRestore(hintedStack(cluster), item, at);
}

/** Returns from where a PVC gets its files, unless a pod can look at them now. */
function unseenOrigin(claim: ClaimObject): string | undefined {
  return claim.status?.phase === "Bound" && !claim.spec.dataSourceRef ? undefined : originOf(claim);
}

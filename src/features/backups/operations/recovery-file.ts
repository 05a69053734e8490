/**
 * Saves the recovery file during a run of plain Pulumi, because backups are useless without the keys in the state.
 * The program only sees the outputs of its state, so a child process reads the whole states from the backend.
 */
import { join } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { commandName } from "../../../config/command-name.ts";
import type { StackFiles } from "../../../config/load.ts";
import { enforceFindings, refusals } from "../../../model/findings.ts";
import { messageOf } from "../../../model/message.ts";
import { observe } from "../../../model/observation.ts";
import { hookLog, whenSettled } from "../../../operations/hooks/hooks.ts";
import { aroundDeletions } from "../../../operations/sdk-patches/end-of-plan.ts";
import { commandRun } from "../../../program/command-run.ts";
import type { ProgramOptions } from "../../../program/options.ts";
import { isCompiled } from "../../../setup/places.js";
import { run } from "../../../util/run-tool.ts";
import { bucketOf } from "../plan/settings.ts";

/** The output of `src/features/backups/cli/save-recovery-file.ts`. */
export interface SaveResult {
  /** @default the bucket has the states */
  warning?: string;
  /** Why this machine cannot create a file, even if the bucket works. @default it can */
  obstacle?: string;
  /** Why the state must not be deployed. @default it is not older than the saved one */
  refusal?: string;
  /** Whether the saved state was not readable. @default false */
  isUncompared?: boolean;
}

const script = join(import.meta.dirname, "..", "cli", `save-recovery-file.${isCompiled ? "js" : "ts"}`);

export class RecoveryFileSaver {
  private readonly args: string[];
  private readonly warn = hookLog("warn");
  private readonly shown = new Set<string>();
  private last: Promise<unknown> = Promise.resolve();
  private first: SaveResult = {};

  private constructor(stack: string, folder: string) {
    this.args = [script, folder, stack];
  }

  /**
   * Saves the first file, which also shows whether the state is older than the saved one. Call it before any resource is
   * registered or read: the engine then gives the state a new time, which decides between states with the same serial.
   * @returns undefined in a preview, without a bucket, and if a command of `orrery` saves the file itself
   * @throws pulumi.RunError if the state is older
   */
  static async open(
    stack: string,
    files: StackFiles,
    { folder, mode }: ProgramOptions,
  ): Promise<RecoveryFileSaver | undefined> {
    if (commandRun.getStore() || mode.kind === "recover" || pulumi.runtime.isDryRun()) return undefined;
    const hasBucket = files.shared.backup || Object.values(files.clusters).some(bucketOf);
    if (!hasBucket) return undefined;
    const saver = new RecoveryFileSaver(stack, folder);
    saver.first = await saver.save();
    if (saver.first.refusal) enforceFindings("state", refusals(saver.first.refusal), pulumi.RunError);
    return saver;
  }

  /** Whether the first file could not show that the state is current. */
  get isUncompared(): boolean {
    return this.first.isUncompared === true || this.first.obstacle !== undefined;
  }

  /**
   * Reports the result of the first file, and saves the file again after the engine's last step.
   * @throws pulumi.RunError if the run sets up backups whose keys this machine cannot save
   */
  begin(setsUpBackups: boolean): void {
    const result = this.first;
    if (result.obstacle && setsUpBackups) {
      throw new pulumi.RunError(
        `cannot set up backups, because the recovery file with their keys cannot be saved: ${result.obstacle}; ` +
          `the program needs Pulumi's backend and passphrase in its own environment, which \`${commandName()} exec\` provides`,
      );
    }
    this.report(result);
    aroundDeletions(
      async () => {},
      async () => this.report(await this.save()),
    );
  }

  /** Also saves the file as soon as a new cluster has its keys, because a run that fails has no last step. */
  saveWith(keys: pulumi.Output<string>): void {
    // The engine reports why the keys were not created.
    void observe(() => whenSettled(keys)).then(async ({ isKnown }) => isKnown && this.report(await this.save()));
  }

  private async save(): Promise<SaveResult> {
    if (/^(1|true)$/i.test(process.env.PULUMI_SKIP_CHECKPOINTS ?? "")) {
      return {
        warning: `with PULUMI_SKIP_CHECKPOINTS, no recovery file is saved; afterwards, run ${commandName()} backup`,
      };
    }
    const saved = this.last.then(async (): Promise<SaveResult> => {
      const options = { env: process.env, timeoutSeconds: 600, what: "saving it" };
      const { code, stdout, stderr } = await run(process.execPath, this.args, options);
      return code === 0 ? JSON.parse(stdout) : { obstacle: stderr.trim() };
    });
    const result = saved.catch((error: unknown) => ({ obstacle: messageOf(error) }));
    this.last = result;
    return result;
  }

  private report({ warning, obstacle, refusal }: SaveResult): void {
    const text = obstacle
      ? `the recovery file was not saved: ${obstacle}; afterwards, run ${commandName()} backup`
      : (refusal ?? warning);
    if (text && !this.shown.has(text)) this.warn(text);
    if (text) this.shown.add(text);
  }
}

import * as pulumi from "@pulumi/pulumi";

/** Delays the registration of resources until checks have passed, without adding a dependency to the state. */
export class HeldResources {
  private readonly checks: Promise<void>[] = [];
  private readonly released = Promise.withResolvers<void>();
  private turn: Promise<unknown> = this.released.promise;

  /**
   * Transformation that delays a resource until {@link run}. It skips components: they change nothing, and the SDK
   * would also delay the log messages about them.
   */
  readonly hold: pulumi.ResourceTransformation = ({ resource, props, opts }) => {
    if (resource instanceof pulumi.ComponentResource) return undefined;
    const dependsOn = this.turn.then(() => opts.dependsOn ?? []) as pulumi.ResourceOptions["dependsOn"];
    return { props, opts: { ...opts, dependsOn } };
  };

  get whenReleased(): Promise<void> {
    return this.released.promise;
  }

  /** Adds a check that runs after the resources declared so far are released. Resources declared later wait for it. */
  thenRequire(check: () => Promise<void>): void {
    const checked = this.turn.then(check);
    this.checks.push(checked);
    // After a failed check, later resources wait forever instead of failing, so that only `run` reports the error.
    // biome-ignore lint/plugin: `run` awaits the same promise
    this.turn = checked.catch(() => new Promise(() => {}));
  }

  /** Releases the resources, and waits for the checks between them. */
  async run(): Promise<void> {
    this.released.resolve();
    await Promise.all(this.checks);
  }
}

/** FIFO lock. */
export class Lock {
  private last: Promise<void> = Promise.resolve();

  async acquire(): Promise<() => void> {
    const before = this.last;
    const { promise, resolve } = Promise.withResolvers<void>();
    this.last = promise;
    await before;
    return resolve;
  }
}

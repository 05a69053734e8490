/** The clock and timers of all waits. The lab replaces them for benchmarks. */
export const pauses = {
  nowMs: (): number => Date.now(),
  sleep: (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms)),
  /** Runs `action` after a time. Returns a function that cancels it. */
  after: (ms: number, action: () => void): (() => void) => {
    const timer = setTimeout(action, ms);
    return () => clearTimeout(timer);
  },
};

/** Records the requests of a run, so that a test can repeat the run with each of them failing. */

export interface Request {
  command: string;
  /** Tells the repetitions of a command apart, starting at 1. */
  time: number;
}

export interface Fault extends Request {
  /** Whether the later repetitions fail too. @default false */
  lasts?: boolean;
}

export class RequestLog {
  readonly requests: Request[] = [];
  /** Whether the run has sent the request that must fail. */
  hasFailed = false;
  private readonly fault?: Fault;

  /** @param fault @default no request fails */
  constructor(fault?: Fault) {
    this.fault = fault;
  }

  /** Records a request, and returns whether it must fail. */
  fails(command: string): boolean {
    const { fault, requests } = this;
    const time = requests.filter((each) => each.command === command).length + 1;
    requests.push({ command, time });
    const isHit = fault?.command === command && (fault.lasts ? time >= fault.time : time === fault.time);
    this.hasFailed ||= isHit;
    return isHit;
  }

  /** Returns whether the run has sent a command again after the given request. */
  repeats({ command, time }: Request): boolean {
    return this.requests.some((each) => each.command === command && each.time > time);
  }
}

export function nameOf({ command, time }: Request): string {
  return `${command} #${time}`;
}

/** Returns the command line of kubectl or talosctl, without the paths that differ between runs. */
export function commandOf(program: string, args: readonly string[]): string {
  // The first two arguments name the file with the credentials.
  return [program, ...args.slice(2)].join(" ").replace(/\S*\/orrery-\S+/g, "<file>");
}

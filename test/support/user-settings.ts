import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";

export interface UserSettings {
  folder: string;
  /** Sets variables until the test ends. */
  set(variables: Record<string, string>): void;
  /** Removes variables until the test ends. */
  unset(names: RegExp): void;
  /** Writes an executable file into the folder, and returns its path. */
  write(name: string, text: string): string;
}

/** Gives each test of a suite an empty folder, and restores the variables that it sets. */
export function userSettings(): UserSettings {
  const earlier: [string, string | undefined][] = [];
  const user: UserSettings = {
    folder: "",
    set(variables) {
      for (const name of Object.keys(variables)) earlier.unshift([name, process.env[name]]);
      Object.assign(process.env, variables);
    },
    unset(names) {
      for (const name of Object.keys(process.env).filter((each) => names.test(each))) {
        earlier.unshift([name, process.env[name]]);
        delete process.env[name];
      }
    },
    write(name, text) {
      const file = join(user.folder, name);
      mkdirSync(dirname(file), { recursive: true });
      writeFileSync(file, text, { mode: 0o755 });
      return file;
    },
  };
  beforeEach(() => {
    user.folder = realpathSync(mkdtempSync(join(tmpdir(), "orrery-user-")));
  });
  afterEach(() => {
    for (const [name, value] of earlier.splice(0)) {
      if (value === undefined) delete process.env[name];
      else process.env[name] = value;
    }
    rmSync(user.folder, { recursive: true });
  });
  return user;
}

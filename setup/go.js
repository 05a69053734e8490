import { chmodSync, mkdirSync, renameSync, rmSync } from "node:fs";
import path from "node:path";
import { findOnPath, versionOf } from "./programs.js";
import { runQuietly, SetupError } from "./run-quietly.js";
import { isAtLeast } from "./versions.js";

const oldestGo = "1.26.0";

/** Packages with time-critical code. Without inlining in all others, the compiler is a quarter faster. */
const inlined = ["std", "google.golang.org/...", "github.com/pulumi/...", "github.com/siderolabs/..."];

/** Resolves after the most recently requested build. */
let queue = Promise.resolve();

/**
 * Builds a program from the Go module that pins it. Moves the binary to its target only when it is complete, so that an
 * interrupted build leaves no partial file.
 * @param {object} build
 * @param {string} build.module folder with go.mod and go.sum
 * @param {string} build.package or a source file
 * @param {string} [build.ldflags]
 * @param {string} build.target path of the binary
 * @param {string} build.alternative alternative to installing Go
 * @param {NodeJS.ProcessEnv} env
 * @param {AbortSignal} signal
 */
export async function buildFromModule(build, env, signal) {
  const go = await findGo(build, env);
  // Workspace or vendor settings of the user's own projects must not affect this build. The tag removes gRPC from the
  // client of Google Cloud Storage, which uses HTTP anyway: a tenth of the Pulumi CLI. The linker would drop the debug
  // information.
  const flags = ["-mod=readonly", "-buildvcs=false", "-tags=disable_grpc_modules", "'-gcflags=all=-l -dwarf=false'"];
  flags.push(...inlined.map((packages) => `-gcflags=${packages}=-dwarf=false`));
  const goEnv = { ...env, CGO_ENABLED: "0", GOWORK: "off", GOFLAGS: flags.join(" ") };
  const options = { cwd: build.module, env: goEnv, signal, what: `building ${build.package}` };

  // Builds run one at a time: the tools share most packages, so later builds use Go's cache. Listing the packages
  // downloads their modules during the build before.
  const listed = runQuietly(go, ["list", "-deps", build.package], options);
  const built = Promise.allSettled([queue, listed]).then(async () => {
    mkdirSync(path.dirname(build.target), { recursive: true });
    const temporary = `${build.target}.${process.pid}.tmp`;
    const ldflags = `-s -w ${build.ldflags ?? ""}`.trim();
    try {
      await runQuietly(go, ["build", "-trimpath", "-ldflags", ldflags, "-o", temporary, build.package], options);
      chmodSync(temporary, 0o755);
      renameSync(temporary, build.target);
    } finally {
      rmSync(temporary, { force: true });
    }
  });
  queue = built.catch(() => {});
  return built;
}

/**
 * @param {{ module: string, alternative: string }} build
 * @param {NodeJS.ProcessEnv} env
 */
async function findGo({ module, alternative }, env) {
  const go = findOnPath("go", env);
  if (!go) throw new SetupError(`Go is not on the PATH: install Go 1.26 or newer, or ${alternative}`);
  const version = await versionOf(go, ["version"], { ...env, GOTOOLCHAIN: "local" }, module);
  if (!isAtLeast(version, oldestGo)) {
    throw new SetupError(
      `${go} is version ${version ?? "unknown"}, which is too old: install Go 1.26 or newer, or ${alternative}`,
    );
  }
  return go;
}

import assert from "node:assert/strict";
import { runHostCommand } from "../../../../../src/features/hosts/cli/host-command.ts";

describe("src/features/hosts/cli/host-command", () => {
  it("passes the host as text, and returns the exit code", async () => {
    const line = `test "$ORRERY_HOST $ORRERY_HOST_ADDRESS" = '$(exit 3); a fd00::1' && exit 255`;
    assert.equal(await runHostCommand(line, "$(exit 3); a", "fd00::1", true), 255);
  });

  it("fails if a signal ends the command", () =>
    assert.rejects(runHostCommand("kill $$", "pve01", "", true), /the command for pve01 was ended by SIGTERM/));
});

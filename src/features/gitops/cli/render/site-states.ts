/** Reads the states of a site for `render`. It loads the engine, and `render` also works if no state can be read. */

import { ClusterState } from "../../../../cli/cluster-state/cluster-state.ts";
import { prepare } from "../../../../cli/context/prepare.ts";
import { withEngine } from "../../../../cli/context/with-engine.ts";
import type { Engine } from "../../../../cli/engine/engine.ts";
import { readStackFiles } from "../../../../config/load.ts";
import type { Deployed } from "../../../../model/facts.ts";
import { type Observation, observe } from "../../../../model/observation.ts";
import { StoredResources } from "../../../../model/stored-resources.ts";
import { deployedIn } from "../../../../program/read/deployed.ts";
import type { RenderRequest } from "./render-request.ts";

export type StateReader = (stack: string) => Promise<Deployed>;

/** Runs `work` with the states of a site. */
export type States = <T>(work: (read: StateReader) => Promise<T>) => Promise<Observation<T>>;

export function statesOf({ folder, lab = false }: RenderRequest, project: string): States {
  return (work) =>
    observe(async () => {
      if (!lab) await prepare({ folder, lab }, undefined, false);
      return withEngine({ folder, lab }, { files: readStackFiles(project) }, (engine) => work(readerOf(engine)));
    });
}

export function readerOf(engine: Engine): StateReader {
  return async (name) => {
    const opened = await engine.open(name);
    return opened ? (await ClusterState.read(opened)).deployed : deployedIn(StoredResources.none);
  };
}

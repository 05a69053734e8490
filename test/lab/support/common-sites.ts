/** Sites that several scenarios begin with. With unchanged files, `TestSite.deploy` only deploys each once in a run. */
import { TestSite } from "./site.ts";

function lunaWith(settings: object): TestSite {
  const site = new TestSite();
  site.edit("luna", (config) => Object.assign(config, { addons: {} }, settings));
  return site;
}

export function oneNodeSite(): TestSite {
  return lunaWith({ controlPlanes: { count: 1 }, workers: {} });
}

export function twoNodeSite(): TestSite {
  return lunaWith({ controlPlanes: { count: 1 }, workers: { wk: { count: 1 } } });
}

/** Returns two nodes with Talos v1.14.0, and a short wait for a node that does not return. */
export function siteBeforeUpgrade(): TestSite {
  const site = twoNodeSite();
  site.edit("luna", (config) => Object.assign(config, { rollout: { healthTimeoutSeconds: 150 } }));
  setTalos(site, "v1.14.0");
  return site;
}

export function setTalos(site: TestSite, talos: string): void {
  site.edit("shared", (config) => Object.assign((config.releases as { stable: object }).stable, { talos }));
}

/** Finds add-ons whose names would give two resources, or two objects of Argo CD, Flux or Sveltos, the same name. */
import { type Problem, problemIf } from "../../config/index.ts";
import type { Addon, AddonPlan } from "../addon.ts";
import { objectResourceName, partEndings, secretResourceName } from "../delivery/object-names.ts";

/** @param catalogue without the add-ons that the stack file defines */
export function nameCollisions(addons: readonly AddonPlan[], catalogue: readonly Addon[]): Problem[] {
  return [...reservedNames(addons, catalogue), ...repeatedResources(addons)];
}

/** Reports objects in `manifests` that the add-on of the catalogue already creates. */
export function repeatedObjects(addon: string, content: Pick<AddonPlan, "objects" | "objectsBefore">): Problem[] {
  const titles = [...content.objectsBefore, ...content.objects].map(
    ({ kind, metadata }) => `${kind} ${[metadata.namespace, metadata.name].filter(Boolean).join("/")}`,
  );
  return titles
    .filter((title, index) => titles.indexOf(title) < index)
    .map((title) => ({
      path: `addons.${addon}.manifests`,
      message: `repeats the ${title}, which ${addon} creates itself`,
      hint: "rename your object, or change the add-on's settings instead",
    }));
}

function reservedNames(addons: readonly AddonPlan[], catalogue: readonly Addon[]): Problem[] {
  const known = addons.filter(({ name }) => catalogue.some((entry) => entry.name === name));
  return addons.flatMap((own) => {
    const other = known.find(({ name }) => [...partEndings, "-application"].some((end) => name + end === own.name));
    return problemIf(other && !known.includes(own), {
      path: `addons.${own.name}`,
      message: `has the name that Argo CD, Flux or Sveltos needs for a part of the add-on ${other?.name}`,
      hint: `use another name, such as my-${own.name}`,
    });
  });
}

function repeatedResources(addons: readonly AddonPlan[]): Problem[] {
  const resources = addons.flatMap((addon) => [
    ...(addon.fromGit ? [] : [...addon.objectsBefore, ...addon.objects]).map((object) => ({
      addon: addon.name,
      title: `${object.kind} ${[object.metadata.namespace, object.metadata.name].filter(Boolean).join("/")}`,
      id: `${object.apiVersion} ${object.kind} ${objectResourceName("", addon, object)}`,
    })),
    ...addon.secrets.map((secret) => ({
      addon: addon.name,
      title: `Secret ${secret.namespace}/${secret.name}`,
      id: `v1 Secret ${secretResourceName("", secret)}`,
    })),
  ]);
  return [...Map.groupBy(resources, ({ id }) => id).values()].flatMap(([first, ...rest]) =>
    rest
      .filter(({ title }) => title !== first?.title)
      .map(({ addon, title }) => ({
        path: `addons.${addon}`,
        message: `its ${title} would have the same name in Pulumi's state as the ${first?.title} of ${first?.addon}`,
        hint: "rename the new object",
      })),
  );
}

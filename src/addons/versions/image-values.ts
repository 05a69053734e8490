/**
 * Paths in the values of a chart that set the image whose tag a release in `orrery:shared` can choose with `imageTags`.
 * The first path is for the server's image. The add-on ignores `imageTags` as soon as a stack file sets its own image
 * at one of them.
 */
export const imagePaths = {
  openbao: [["server", "image"]],
  zitadel: [["image"], ["login", "image"]],
} as const;

/** Returns the path of the server's tag in the values of its chart. */
export function tagPath(addon: keyof typeof imagePaths): string[] {
  return [...imagePaths[addon][0], "tag"];
}

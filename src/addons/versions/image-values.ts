/**
 * Paths of the chart values that set an add-on's images. A release in `orrery:shared` can choose their tag with
 * `imageTags`. The first path is for the server's image. If a stack file sets its own image at one of these paths, the
 * add-on ignores `imageTags`.
 */
export const imagePaths = {
  openbao: [["server", "image"]],
  zitadel: [["image"], ["login", "image"]],
} as const;

/** Returns the path of the server's tag in the values of its chart. */
export function tagPath(addon: keyof typeof imagePaths): string[] {
  return [...imagePaths[addon][0], "tag"];
}

export const sharedStack = "shared";

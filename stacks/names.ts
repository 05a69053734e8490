export const sharedStack = "shared";

/** Part of the warning about a VM that was deleted without Pulumi. The fleet program refreshes the state when it finds it. */
export const lostVm = "does not exist on any host";

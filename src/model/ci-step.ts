/** Has the name of the command, if a step of the generated workflows has started it. */
export const stepVariable = "ORRERY_CI_COMMAND";

/** Environment variable with the name of the command, if a step of the generated CI workflows has started it. */
export const stepVariable = "ORRERY_CI_COMMAND";

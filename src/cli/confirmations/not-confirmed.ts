/** The user has not agreed to a change. */
export class NotConfirmed extends Error {
  constructor() {
    super("not confirmed; nothing was changed");
  }
}

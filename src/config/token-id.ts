/**
 * IDs of API tokens that Proxmox VE accepts.
 * Source: github.com/proxmox/pve-access-control: src/PVE/AccessControl.pm (`token_full_regex`) and src/PVE/Auth/Plugin.pm
 * (`verify_username`).
 */
import { type Problem, problemIf } from "./problems.ts";

export const tokenIdRule =
  'user@realm!name, where realm and name start with a letter and have two or more letters, digits, ".", "-" or "_", and user@realm has at most 64 characters and no ":" or "/"';

export function isTokenId(id: string): boolean {
  return id.lastIndexOf("!") <= 64 && /^[^\s:/]+@[a-z][\w.-]+![a-z][\w.-]+$/i.test(id);
}

/**
 * Reports an invalid token ID. The schemas do not check this, because the stack file of a deployed cluster might
 * already have one.
 */
export function tokenIdProblems(path: string, id: string | undefined): Problem[] {
  const message = "is not a token ID that Proxmox VE accepts";
  return problemIf(id !== undefined && !isTokenId(id), { path, value: id, message, allowed: tokenIdRule });
}

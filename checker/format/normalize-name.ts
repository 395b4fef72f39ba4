/** Normalizes a name by lowercasing it and removing everything but letters and digits. */
export function normalizeName(name: string): string {
  return name.toLowerCase().replaceAll(/[^\p{L}\p{N}]/gu, '');
}

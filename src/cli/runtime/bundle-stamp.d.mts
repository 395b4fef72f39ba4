export const STAMP_FILE: string;
export function stampSources(root: string): string;
export function isBundleCurrent(root: string): boolean;

import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { ReadFlags } from '../../cli/check/read-flags.ts';

/** A small file as somebody may bring it. */
export interface Brought {
  readonly file: string;
  /** What is right. */
  readonly claim: string;
  /** Null: it is refused. */
  readonly valid: boolean | null;
  /** What its message, its remarks or its sentences say, as a pattern. */
  readonly says?: string;
  /** Files that they name stand beside it. */
  readonly flags?: ReadFlags & { readonly model?: string };
}

export const BROUGHT_FOLDER: string = fileURLToPath(
  new URL('../../../checker/testdata/brought/', import.meta.url),
);

export function readBrought(): readonly Brought[] {
  return JSON.parse(readFileSync(`${BROUGHT_FOLDER}index.json`, 'utf8'));
}

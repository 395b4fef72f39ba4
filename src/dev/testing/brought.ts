import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { HistoryReadFlags } from '../../experiments/history/read-flags.ts';

/** A small history file as a user might supply it, with its expected result. */
export interface SampleHistory {
  readonly file: string;
  /** The reason for the expected result. */
  readonly claim: string;
  /** The expected verdict; null if the file must be rejected. */
  readonly valid: boolean | null;
  /** A pattern that the error, the warnings or the explanation must match. */
  readonly says?: string;
  /** Files that the flags name are in the same folder. */
  readonly flags?: HistoryReadFlags & { readonly model?: string };
}

export const SAMPLE_HISTORY_FOLDER: string = fileURLToPath(
  new URL('../../../checker/testdata/brought/', import.meta.url),
);

export function readSampleHistories(): readonly SampleHistory[] {
  return JSON.parse(readFileSync(`${SAMPLE_HISTORY_FOLDER}index.json`, 'utf8'));
}

import path from 'node:path';
import { z } from 'zod';
import { readStoredResult } from './stored-result.ts';

export const UNFINISHED_FILE = 'unfinished.json';
export const UNFINISHED_TEXT =
  'the result is unfinished: the command is still running, was killed, or could not save it';

/** The contents of `unfinished.json`. */
export interface UnfinishedResult {
  readonly schema: 1;
  readonly kind: string;
  /** The failures and excused violations so far, each with the directory of its first run. */
  readonly findings: readonly { readonly text: string; readonly directory?: string | undefined }[];
  readonly replays: readonly string[];
}

const UNFINISHED_SCHEMA = z.object({
  schema: z.literal(1),
  kind: z.string(),
  findings: z.array(z.object({ text: z.string(), directory: z.string().optional() })),
  replays: z.array(z.string()),
});

/** Returns undefined if the directory has no readable `unfinished.json`. */
export function readUnfinishedResult(directory: string): UnfinishedResult | undefined {
  const file = path.join(directory, UNFINISHED_FILE);
  try {
    return readStoredResult(file, UNFINISHED_SCHEMA);
  } catch {
    // The command has finished, or the file is damaged. The other files then decide.
    return undefined;
  }
}

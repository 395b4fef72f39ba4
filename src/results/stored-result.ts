import { readFileSync } from 'node:fs';
import { z } from 'zod';
import { usageError } from '../lib/failure-message.ts';
import { errorMessage } from '../lib/text.ts';
import type { UserError } from '../lib/user-error.ts';

/**
 * Reads the JSON document of a stored result.
 *
 * @throws UserError (`usage`, GONG-E294) if the file is missing, corrupt or of another version
 */
export function readStoredResult<T>(file: string, schema: z.ZodType<T>): T {
  try {
    return schema.parse(JSON.parse(readFileSync(file, 'utf8')));
  } catch (error) {
    const [issue] = error instanceof z.ZodError ? error.issues : [];
    const why = issue && `${issue.path.join('.') || 'the document'}: ${issue.message}`;
    throw unreadableResultError(file, why ?? errorMessage(error));
  }
}

export function unreadableResultError(file: string, why: string): UserError {
  return usageError({
    code: 'GONG-E294',
    what: `cannot read the result ${file}`,
    why,
    fix: 'restore the file, use the version of Gong that wrote it, or repeat the command that did',
  });
}

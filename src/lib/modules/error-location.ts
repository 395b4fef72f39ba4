import path from 'node:path';
import { fileURLToPath } from 'node:url';

const STACK_FRAME = /^\s+at (?:.*? \(|async )?((?:file:\/\/)?\/.*?)(?:\?[^:]*)?:(\d+):\d+\)?$/gm;

/**
 * Returns the place at which a user's code threw, such as `seats.ts:12`.
 *
 * @param file - its frames are preferred to those of the libraries that it calls
 */
export function locateError(error: unknown, file: string): string | undefined {
  const stack = error instanceof Error ? (error.stack ?? '') : '';
  const frames = Array.from(stack.matchAll(STACK_FRAME), ([, name = '', line]) => ({
    file: name.startsWith('file:') ? fileURLToPath(name) : name,
    line,
  }));
  const frame = frames.find((one) => one.file === path.resolve(file)) ?? frames[0];
  return frame && `${path.relative('.', frame.file)}:${frame.line}`;
}

/** Appends the place of an error to its description. */
export function withErrorLocation(text: string, error: unknown, file: string): string {
  const place = locateError(error, file);
  return place === undefined ? text : `${text} (${place})`;
}

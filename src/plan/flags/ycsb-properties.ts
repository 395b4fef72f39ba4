import { closeSync, openSync, readSync, statSync } from 'node:fs';
import { PlainText } from '../../../checker/index.ts';
import { usageError } from '../../lib/failure-message.ts';
import { isModulePath } from '../../lib/module-path.ts';

const FILE_BYTES_MAX = 2 ** 20;
const MODULE_PATTERN = /\.[cm]?[jt]sx?$/i;
const YCSB_PROPERTY_PATTERN =
  /^(?:(?:record|operation|field)count|[a-z]+(?:proportion|distribution))$/i;

/**
 * Reads a YCSB workload file, which has the format of `java.util.Properties` and usually no extension.
 *
 * @returns undefined if the value of `--workload` names anything else
 * @throws UserError (`usage`, GONG-E982) if the file is too large
 */
export function readYcsbProperties(
  file: string | undefined,
): ReadonlyMap<string, string> | undefined {
  if (file === undefined || MODULE_PATTERN.test(file)) return undefined;
  const { text, isComplete } = readStart(file);
  const lines = text
    .replaceAll(/\r\n?/g, '\n')
    .replaceAll(/^[^\S\n]*[#!].*/gm, '')
    .replaceAll(/\\\n[^\S\n]*/g, '')
    .split('\n');
  const properties = new Map(
    lines.flatMap((line) => {
      const [, name, value = ''] = /^([^\s=:]+)\s*[=:]?\s*(.*)/.exec(line.trim()) ?? [];
      return name === undefined ? [] : [[name, value] as const];
    }),
  );
  const isYcsb =
    properties.get('workload')?.includes('.ycsb.') === true ||
    properties.keys().some((name) => YCSB_PROPERTY_PATTERN.test(name));
  // A bare name may be that of a built-in workload, and by chance also that of a large program.
  if (!isComplete && (isYcsb || isModulePath(file)))
    throw usageError({
      code: 'GONG-E982',
      what: `${file} is too large for a YCSB workload file`,
      why: `such a file may have at most ${FILE_BYTES_MAX / 2 ** 20} MiB, and a workload module needs an extension such as .js or .ts`,
      fix: 'pass a file with only the properties of the workload, such as recordcount and readproportion',
    });
  return isYcsb ? properties : undefined;
}

/** Reads at most `FILE_BYTES_MAX`. */
function readStart(file: string): { readonly text: string; readonly isComplete: boolean } {
  try {
    const entry = statSync(file);
    if (!entry.isFile()) return { text: '', isComplete: true };
    const descriptor = openSync(file, 'r');
    using _closing = { [Symbol.dispose]: () => closeSync(descriptor) };
    const bytes = Buffer.alloc(Math.min(entry.size, FILE_BYTES_MAX));
    const start = bytes.subarray(0, readSync(descriptor, bytes));
    const decoder = new PlainText();
    // Comments may be in Latin-1, the encoding of Java's properties.
    const text = Buffer.concat([decoder.push(start), decoder.end()]).toString();
    return { text, isComplete: entry.size <= FILE_BYTES_MAX };
  } catch {
    // The loader of workloads reports a file that is missing or unreadable.
    return { text: '', isComplete: true };
  }
}

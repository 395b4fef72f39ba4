import { statSync } from 'node:fs';
import { readAsUtf8 } from '../../results/text-file.ts';

const FILE_BYTES_MAX = 2 ** 20;
const MODULE_PATTERN = /\.[cm]?[jt]sx?$/i;
const YCSB_PROPERTY_PATTERN =
  /^(?:(?:record|operation|field)count|[a-z]+(?:proportion|distribution))$/i;

/**
 * Reads a YCSB workload file, which has the format of `java.util.Properties` and usually no extension.
 *
 * @returns undefined if the value of `--workload` names anything else
 */
export function readYcsbProperties(
  file: string | undefined,
): ReadonlyMap<string, string> | undefined {
  if (file === undefined || MODULE_PATTERN.test(file)) return undefined;
  const lines = readSmallFile(file)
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
  return isYcsb ? properties : undefined;
}

function readSmallFile(file: string): string {
  try {
    const entry = statSync(file);
    // Comments may be in Latin-1, the encoding of Java's properties.
    return entry.isFile() && entry.size <= FILE_BYTES_MAX ? readAsUtf8(file).toString() : '';
  } catch {
    // The loader of workloads reports a file that is missing or unreadable.
    return '';
  }
}

import { styleText } from 'node:util';
import type { OutputStream } from '../../report/text/terminal.ts';
import { formatTable } from '../../report/text/table.ts';
import type { DoctorCheckResult, Diagnosis } from './diagnosis.ts';

const STATUS_COLOURS = { ok: 'green', warning: 'yellow', cannot: 'red' } as const;
const INDENT = ' '.repeat(11);

/** Formats one row per check. Fix commands are never wrapped, so that they can be pasted. */
export function describeDiagnosis(diagnosis: Diagnosis, stream: OutputStream): string {
  const { machine, containers, systems, ways } = diagnosis;
  const groups = [
    ['This machine', machine],
    ['Containers', containers],
    ['Other systems', systems],
  ] as const;
  // All groups share the same column widths.
  const all = groups.flatMap(([, checks]) => checks);
  const rows = formatTable(
    all.map(({ status, name, found, why }) => [status.padEnd(7), name, found, why]),
  );
  const sections = groups.map(([title, checks]) => [
    styleText('bold', title, { stream }),
    ...checks.flatMap((check) =>
      formatCheckResultLines(check, rows[all.indexOf(check)] ?? '', stream),
    ),
    '',
  ]);
  return [
    ...sections.flat(),
    styleText('bold', 'Available run modes', { stream }),
    ...ways.map(({ command, works }) => {
      const word = works ? 'yes    ' : 'no     ';
      return `  ${styleText(works ? 'green' : 'red', word, { stream })}  ${command}`;
    }),
    '',
  ].join('\n');
}

function formatCheckResultLines(
  check: DoctorCheckResult,
  row: string,
  stream: OutputStream,
): readonly string[] {
  const { status, why } = check;
  const before = row.slice(status.length, row.length - why.length);
  const first = `  ${styleText(STATUS_COLOURS[status], status, { stream })}${before}${styleText('dim', why, { stream })}`;
  if (check.status === 'ok') return [first];
  const detail = check.detail === undefined ? [] : wrapText(check.detail, stream.columns ?? 80);
  return [first, ...detail, `${INDENT}fix  ${styleText('bold', check.fix, { stream })}`];
}

function wrapText(text: string, columns: number): readonly string[] {
  const lines: string[] = [];
  let line = '';
  for (const word of text.split(' ')) {
    if (line !== '' && INDENT.length + line.length + word.length >= columns) {
      lines.push(`${INDENT}${line}`);
      line = word;
    } else line = line === '' ? word : `${line} ${word}`;
  }
  return [...lines, `${INDENT}${line}`];
}

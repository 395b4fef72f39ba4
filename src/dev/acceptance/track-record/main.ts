// Repeats the findings in real systems: npm run track-record -- [TARGET|CASE…] [--short]
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { format } from 'oxfmt';
import { formatTable } from '../../../report/text/table.ts';
import { EXIT } from '../../../lib/exit-codes.ts';
import { installShutdownHandlers } from '../../../cli/signals.ts';
import { ROOT } from '../gong.ts';
import { stopTaggedProcesses } from '../processes.ts';
import { TRACK_RECORD_CASES } from './cases.ts';
import { buildRows, fillInRowsFromPage, replaceTable } from './table.ts';
import { runTrials } from './trials.ts';
import { errorMessage } from '../../../lib/text.ts';

const PAGE_PATH = path.join(import.meta.dirname, 'README.md');

const log = (line: string): void => void process.stderr.write(`${line}\n`);

async function main(args: readonly string[]): Promise<number> {
  const isShort = args.includes('--short');
  const names = args.filter((word) => word !== '--short');
  const targets = new Set(TRACK_RECORD_CASES.map(({ target }) => target));
  if (
    names.some((one) => !targets.has(one) && TRACK_RECORD_CASES.every(({ name }) => name !== one))
  ) {
    log(`usage: npm run track-record -- [--short] [${[...targets].join('|')}|CASE]…`);
    return EXIT.usage;
  }
  const cases = TRACK_RECORD_CASES.filter(
    ({ name, target }) => names.length === 0 || names.includes(target) || names.includes(name),
  );
  const id = `track-record-${process.pid}`;
  using signals = installShutdownHandlers('stopping the current runs');
  const { signal } = signals;
  signal.addEventListener('abort', () => void stopTaggedProcesses(id));
  const resultsDir = path.join(ROOT, 'results');
  const trials = await runTrials(cases, { id, isShort, resultsDir, log, signal });
  if (signals.exit !== undefined) return signals.exit;

  const rows = buildRows(cases, trials);
  const shown = rows.map((row) => row.map((cell) => cell.replaceAll('`', '')));
  process.stdout.write(`\n${formatTable(shown).join('\n')}\n`);
  if (!isShort) {
    const before = await readFile(PAGE_PATH, 'utf8');
    const page = replaceTable(before, fillInRowsFromPage(before, TRACK_RECORD_CASES, rows));
    await writeFile(PAGE_PATH, (await format(PAGE_PATH, page)).code);
    log(`the table in ${path.relative(ROOT, PAGE_PATH)} is updated`);
  }
  return trials.every(({ mismatch }) => mismatch === undefined) ? 0 : 1;
}

process.exitCode = await main(process.argv.slice(2)).catch((error: unknown) => {
  log(errorMessage(error));
  return EXIT.infrastructure;
});

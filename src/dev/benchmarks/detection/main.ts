// Hunts for each planted bug on real processes: npm run bench:detection -- [NAME…] [--budget 2m] [--seed 1]
import { parseArgs } from 'node:util';
import type { HuntResult } from '../../../experiments/hunt/result.ts';
import { DEFECTS } from '../../../raft/defects/index.ts';
import { markdownTable } from '../../../report/markdown.ts';
import {
  createTempDirectory,
  formatProcessResult,
  gong,
  hasJsonResult,
} from '../../acceptance/gong.ts';

/** The number of bugs that a complete run must find. */
const FOUND_MIN = 20;

const { values, positionals } = parseArgs({
  options: { budget: { type: 'string', default: '2m' }, seed: { type: 'string', default: '1' } },
  allowPositionals: true,
});
const names = positionals.length === 0 ? [...DEFECTS.keys()] : positionals;
await using results = await createTempDirectory();
const rows: (readonly string[])[] = [];
const missed: string[] = [];
for (const name of names) {
  const args = ['hunt', '--defect', name, '--budget', values.budget, '--seed', values.seed];
  args.push('--no-shrink', '--json', '--results-dir', results.path);
  const ended = await gong(args, { id: `detection-${process.pid}` });
  if (!hasJsonResult(ended.stdout)) throw new Error(`${name}: ${formatProcessResult(ended)}`);
  const { findings, trials, exit }: HuntResult = JSON.parse(ended.stdout);
  const [found] = findings;
  const row =
    found === undefined
      ? undefined
      : [name, (found.foundNs / 1e9).toFixed(0), String(exit), found.name.replace(/^raft: /, '')];
  if (row === undefined) missed.push(name);
  else rows.push(row);
  process.stderr.write(`${row?.join('  ') ?? `${name}  not found: ${JSON.stringify(trials)}`}\n`);
}
const lines = [
  ...markdownTable(['Bug', 'Seconds', 'Exit', 'Finding'], rows),
  '',
  `Found ${rows.length} of ${names.length}. Not found: ${missed.join(', ') || 'none'}.`,
];
process.stdout.write(`${lines.join('\n')}\n`);
process.exitCode = positionals.length === 0 && rows.length < FOUND_MIN ? 1 : 0;

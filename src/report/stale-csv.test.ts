import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readRunRecord } from './record.ts';
import { writeStaleCsv } from './stale-csv.ts';
import { createSampleRunDirectory } from './testing/sample-run.ts';
import { writeReports } from './write.ts';

test('stale.csv has a row for each stale read with its node, proof line and fault', async () => {
  using run = await createSampleRunDirectory({ isStale: true });
  await writeReports(await readRunRecord(run.paths.root), { opsCsvHistoryBytesMax: Infinity });
  const [header = '', row = '', ...others] = readFileSync(run.paths.staleCsv, 'utf8')
    .trimEnd()
    .split('\n');
  const cells = new Map(header.split(',').map((name, i) => [name, row.split(',')[i]]));
  expect(Object.fromEntries(cells)).toMatchObject({
    line: '6',
    what: 'stale',
    at_ns: '5000000000',
    late_ns: '1900000000',
    versions_behind: '1',
    process: '1',
    node: 'n1',
    read_mode: 'stale',
    faults: 'partition:leader-minority',
    key: 'k1',
    value: '1',
    newer_value: '2',
    newer_line: '4',
    proof_line: '4',
    broke: '',
  });
  expect(others).toEqual([]);
});

test('stale.csv escapes text that a spreadsheet would treat as a formula', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'gong-stale-csv-'));
  try {
    const path = join(directory, 'stale.csv');
    const read = { line: 1, key: '=1+1', process: '+7', atNs: null, node: '@n1', role: '-x' };
    const rest = { term: null, readMode: null, faults: [], value: '=2', why: 'never-written' };
    await writeStaleCsv(path, { stale: [], corrupt: [{ ...read, ...rest, why: 'never-written' }] });
    const [, row] = readFileSync(path, 'utf8').split('\n');
    expect(row).toBe(`1,never-written,,,,'+7,'@n1,'-x,,,,'=1+1,"""=2""",,,,`);
  } finally {
    rmSync(directory, { recursive: true });
  }
});

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';

import type { FaultDescription } from '../analysis/anomalies/excuses.ts';
import { ANOMALY_KINDS, type AnomalyKind } from '../contracts/anomaly.ts';
import type { ViolationGroup } from '../analysis/anomalies/violation.ts';
import { describeExpectations } from '../report/index.ts';
import type { KnownViolationEntry } from '../results/expectations.ts';
import { exitCodeOfVerdict } from '../results/verdict-exit.ts';
import { EXIT } from '../lib/exit-codes.ts';
import {
  excuseKnownViolations,
  loadExpectFlagFile,
  readKnownViolationsFile,
} from './expectations.ts';
import type { JudgeVerdict } from '../results/verdict.ts';

let directory: string;
let file: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'gong-expect-'));
  file = join(directory, 'known.json');
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

const ENTRY: KnownViolationEntry = {
  target: 'raft',
  workload: 'register',
  check: 'linearizable',
  reason: 'reads of a cut-off leader',
  expires: '2026-12-31',
};
const RUN = { target: 'raft', workload: 'register', today: '2026-11-21' };

function makeVerdict(
  failed: readonly { readonly key: string; readonly f: string }[],
  counts: { readonly invalid?: number; readonly unknown?: number } = {},
): JudgeVerdict {
  const { invalid = failed.length, unknown = 0 } = counts;
  const failures = failed.map(({ key, f }) => ({ key, couldNotPlace: { f } }));
  return {
    valid: invalid > 0 ? false : unknown > 0 ? 'unknown' : true,
    completed: 10,
    failures,
    keys: { total: 9, valid: 9 - invalid - unknown, invalid, unknown },
  } as unknown as JudgeVerdict;
}

const apply = (
  entries: readonly KnownViolationEntry[],
  verdict: JudgeVerdict | undefined,
  run: typeof RUN = RUN,
) => {
  const named = verdict?.failures.map(({ key, couldNotPlace: { f } }) => ({ key, f })) ?? [];
  const unnamed = (verdict?.keys.invalid ?? 0) > named.length ? [{ key: 'k99', f: 'read' }] : [];
  const violations = [...named, ...unnamed].map((each): ViolationGroup => {
    return { ...each, kind: 'other', count: 1, explanation: '', tallies: [] };
  });
  return excuseKnownViolations({ file: 'known.json', entries }, run, verdict, {
    violations,
    faults: [],
  });
};

test('a known violation is excused on its expiry date but not on the day after', () => {
  const verdict = makeVerdict([{ key: 'k1', f: 'read' }]);
  const known = apply([ENTRY], verdict, { ...RUN, today: '2026-12-31' });
  expect(known).toMatchObject({ excuses: true, entries: [{ outcome: 'seen', keys: 1 }] });
  expect(exitCodeOfVerdict(verdict, known)).toBe(EXIT.pass);
  expect(describeExpectations(known)).toEqual([
    expect.stringMatching(/2026-12-31.*raft\/register.*reads of a cut-off leader \(1 key\)/),
  ]);
  const expired = apply([ENTRY], verdict, { ...RUN, today: '2027-01-01' });
  expect(expired).toMatchObject({ excuses: false, entries: [{ outcome: 'expired' }] });
  expect(exitCodeOfVerdict(verdict, expired)).toBe(EXIT.violation);
  expect(describeExpectations(expired)[0]).toContain('expired on 2026-12-31');
});

test('one violation that no --expect entry covers fails the run', () => {
  const verdict = makeVerdict([
    { key: 'k1', f: 'read' },
    { key: 'k2', f: 'write' },
  ]);
  const reads = apply([{ ...ENTRY, f: 'read' }], verdict);
  expect(reads).toMatchObject({ excuses: false, entries: [{ outcome: 'seen', keys: 1 }] });
  expect(exitCodeOfVerdict(verdict, reads)).toBe(EXIT.violation);
  const both = apply(
    [
      { ...ENTRY, f: 'read' },
      { ...ENTRY, key: 'k2' },
    ],
    verdict,
  );
  expect(exitCodeOfVerdict(verdict, both)).toBe(EXIT.pass);
});

test('failed keys that the verdict does not list are excused only by an entry without a key or f', () => {
  const verdict = makeVerdict([{ key: 'k1', f: 'read' }], { invalid: 150 });
  expect(apply([{ ...ENTRY, f: 'read' }], verdict).excuses).toBe(false);
  expect(apply([ENTRY], verdict).excuses).toBe(true);
});

function excuses(
  entry: Partial<KnownViolationEntry>,
  kinds: readonly AnomalyKind[],
  faults: readonly FaultDescription[] = [],
): boolean {
  const violations = kinds.map((kind) => ({
    kind,
    key: 'k1',
    f: 'read',
    count: 1,
    explanation: '',
    tallies: [],
  }));
  const expected = { file: 'known.json', entries: [{ ...ENTRY, ...entry }] };
  const verdict = makeVerdict([{ key: 'k1', f: 'read' }]);
  const applied = excuseKnownViolations(expected, RUN, verdict, { violations, faults });
  expect(applied.excusedKeys).toEqual(applied.excuses ? ['k1'] : []);
  return applied.excuses;
}

test('an --expect entry excuses only its anomaly kinds, even on a key that has several kinds', () => {
  const covered = (
    entry: Partial<KnownViolationEntry>,
    first: AnomalyKind,
  ): readonly AnomalyKind[] => ANOMALY_KINDS.filter((kind) => excuses(entry, [first, kind]));
  expect(covered({ kinds: ['stale-read'] }, 'stale-read')).toEqual(['stale-or-lost', 'stale-read']);
  expect(covered({ kinds: ['lost-write'] }, 'lost-write')).toEqual([
    'lost-write',
    'lost-update',
    'stale-or-lost',
  ]);
  expect(covered({ kinds: ['stale-read'], f: 'cas' }, 'stale-read')).toEqual([]);
  expect(covered({ f: 'read' }, 'stale-read')).toEqual(
    ANOMALY_KINDS.filter((kind) => kind !== 'value-never-written'),
  );
});

test('an --expect entry that lists faults applies only to runs with one of those faults', () => {
  const injected = [{ kind: 'kill', shape: 'leader', effects: ['crashes-node' as const] }];
  const applies = (faults: readonly string[]): boolean => excuses({ faults }, ['other'], injected);
  expect([['kill'], ['pause', 'kill:leader']].map(applies)).toEqual([true, true]);
  expect([['crashes-node'], ['crashes-cluster']].map(applies)).toEqual([true, false]);
  expect([['partition'], ['kill:all']].map(applies)).toEqual([false, false]);
  expect(excuses({ faults: ['kill'] }, ['other'])).toBe(false);
});

test('a run with an excused violation and an undecided key exits as undecided', () => {
  const verdict = makeVerdict([{ key: 'k1', f: 'read' }], { unknown: 1 });
  expect(exitCodeOfVerdict(verdict, apply([ENTRY], verdict))).toBe(EXIT.unknown);
});

test('an expected violation that does not occur is reported without failing the run, unless the verdict is undecided', () => {
  const passed = makeVerdict([]);
  const gone = apply([ENTRY], passed);
  expect(gone).toMatchObject({ excuses: false, entries: [{ outcome: 'not-seen' }] });
  expect(exitCodeOfVerdict(passed, gone)).toBe(EXIT.pass);
  expect(describeExpectations(gone)[0]).toMatch(/remove .*known\.json/);
  const old = describeExpectations(apply([ENTRY], passed, { ...RUN, today: '2027-01-01' }));
  expect(old[0]).toContain('expired on 2026-12-31');
  for (const verdict of [undefined, makeVerdict([], { unknown: 1 })]) {
    expect(apply([ENTRY], verdict).entries[0]?.outcome).toBe('undecided');
  }
});

test('--expect entries for other targets and workloads are counted but excuse nothing', () => {
  const verdict = makeVerdict([{ key: 'k1', f: 'read' }]);
  const applied = apply(
    [
      { ...ENTRY, target: 'etcd' },
      { ...ENTRY, workload: 'set' },
    ],
    verdict,
  );
  expect(applied).toMatchObject({ entries: [], others: 2, excuses: false });
  expect(exitCodeOfVerdict(verdict, applied)).toBe(EXIT.violation);
  expect(describeExpectations(applied)).toEqual([expect.stringMatching(/^2 .*known\.json/)]);
});

test.each<BufferEncoding>(['utf8', 'utf16le'])(
  'an --expect file encoded as %s is read correctly',
  async (encoding) => {
    const text = JSON.stringify([ENTRY, { ...ENTRY, key: 'k1', f: 'read' }]);
    writeFileSync(file, `\uFEFF${text}`, encoding);
    expect(await readKnownViolationsFile(file)).toEqual({
      file,
      entries: [ENTRY, { ...ENTRY, key: 'k1', f: 'read' }],
    });
  },
);

const broken = (field: object): string => JSON.stringify([{ ...ENTRY, ...field }], undefined, 1);

test.each<[string, string, string, RegExp]>([
  ['a syntax error', '[\n  {"target": x}\n]', ':2:14', /character 'x'/],
  ['truncated JSON', '[\n{"a":', ':2:6', /end of input/],
  ['an empty file', '', ':1:1', /end of input/],
  ['an object instead of an array', '{}', ':1:1', /expected an array/],
  ['an entry that is not an object', '[\n1]', ':2:1', /\[0\] must be an object/],
  ['a missing field', '[ {"target":"raft"}]', ':1:3', /\[0\] has no "workload"/],
  ['an unknown field', broken({ gate: 'x' }), ':8:3', /\[0\]\.gate is an unknown field/],
  ['a duplicate field', '[{"f":"a","f":"b"}]', ':1:11', /twice/],
  ['a field that is not a string', broken({ key: 1 }), ':8:10', /\[0\]\.key must be/],
  ['an unknown kind', broken({ kinds: ['stale'] }), ':9:4', /anomaly kinds are .*stale-read/],
  ['an empty list of kinds', broken({ kinds: [] }), ':8:12', /at least one string/],
  ['an unknown fault', broken({ faults: ['split'] }), ':9:4', /fault kinds are .*partition/],
  ['an unknown shape', broken({ faults: ['kill:x'] }), ':9:4', /shapes of kill are/],
  ['a gate', broken({ check: 'overlap' }), ':5:12', /only "linearizable"/],
  ['a date that does not exist', broken({ expires: '2026-02-30' }), ':7:14', /not a date/],
  ['a malformed date', broken({ expires: 'soon' }), ':7:14', /not a date/],
])(
  'an --expect file with %s is rejected with its line and column',
  async (_, text, location, why) => {
    writeFileSync(file, text);
    await expect(readKnownViolationsFile(file, { name: ENTRY.target })).rejects.toMatchObject({
      kind: 'usage',
      code: 'GONG-E183',
      message: expect.stringContaining(`${file}${location}: `),
      why: expect.stringMatching(why),
    });
  },
);

test('a missing --expect file is a usage error', async () => {
  await expect(readKnownViolationsFile(file)).rejects.toMatchObject({
    kind: 'usage',
    code: 'GONG-E182',
  });
});

test('--expect is rejected together with --stop-on-violation', async () => {
  writeFileSync(file, JSON.stringify([ENTRY]));
  await expect(loadExpectFlagFile({ expect: file, stopOnViolation: true })).rejects.toMatchObject({
    kind: 'usage',
    code: 'GONG-E185',
  });
  expect(await loadExpectFlagFile({ stopOnViolation: true })).toBeUndefined();
  expect((await loadExpectFlagFile({ expect: file }))?.entries).toEqual([ENTRY]);
});

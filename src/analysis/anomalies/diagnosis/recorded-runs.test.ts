import { readdirSync } from 'node:fs';
import { expect, test } from 'vitest';
import { TRACK_RECORD_CASES } from '../../../dev/acceptance/track-record/cases.ts';
import { findFalseStatements } from '../../../dev/testing/diagnosis-facts.ts';
import {
  PLANTED_BUG_DIAGNOSES,
  rateDiagnoses,
  REAL_SYSTEM_DIAGNOSES,
} from '../../../dev/testing/expected-diagnoses.ts';
import { openRecordedRun, RECORDED_RUNS_DIR } from '../../../dev/testing/recorded-runs.ts';
import { DEFECTS } from '../../../raft/defects/index.ts';

const EXPECTED: Record<string, readonly string[]> = {
  ...PLANTED_BUG_DIAGNOSES,
  ...REAL_SYSTEM_DIAGNOSES,
  'lost-writes': ['lost-in-restart'],
  'redis-split-brain': ['two-leaders', 'lost-in-failover'],
  pass: [],
};

const names = readdirSync(RECORDED_RUNS_DIR).map((file) => file.replace('.json.br', ''));

test('the table has a row for every bug that a real run finds, and for every known finding', () => {
  const bugs = [...DEFECTS.values()].filter(({ seenWith }) => seenWith).map(({ name }) => name);
  const systems = TRACK_RECORD_CASES.filter(({ finding }) => finding).map(({ target }) => target);
  expect(Object.keys(EXPECTED)).toEqual(expect.arrayContaining([...bugs, ...systems, ...names]));
});

test.each(names)(
  'the recorded run %s gets its diagnosis, and its files confirm every fact',
  async (name) => {
    using run = await openRecordedRun(name);
    const { diagnoses = [], anomalies = [] } = run.outcome ?? {};
    const expected = EXPECTED[name] ?? [];
    expect(rateDiagnoses(diagnoses, expected)).toBe(
      expected.length > 0 ? 'specific' : 'unspecific',
    );
    expect(findFalseStatements(run.paths.root, diagnoses)).toEqual([]);
    const total = (counts: readonly { count: number }[]): number =>
      counts.reduce((sum, { count }) => sum + count, 0);
    expect(total(diagnoses.flatMap(({ counts }) => counts))).toBe(total(anomalies));
  },
);

test.each([
  ['another term', (text: string) => text.replace('term 1', 'term 7')],
  ['another node', (text: string) => text.replaceAll('n3', 'n2')],
  ['another duration', (text: string) => text.replace(/\S+ m?s (after|earlier)/, '9 s $1')],
  ['an unknown sentence', (text: string) => `${text}, probably`],
])('the check of the facts rejects %s', async (_, falsify) => {
  using run = await openRecordedRun('stale-leader-read');
  const falsified = (run.outcome?.diagnoses ?? []).map((one) => ({
    ...one,
    facts: one.facts.map(falsify),
    summary: falsify(one.summary),
  }));
  expect(findFalseStatements(run.paths.root, falsified)).not.toEqual([]);
});

import { expect, test } from 'vitest';
import type { AnomalyKindTally } from '../../results/anomalies.ts';
import { decideExcuses } from '../../results/excuses.ts';
import type { RunResults } from '../record.ts';
import { nameCoveredViolations, suggestAllowDocumented } from './excuses.ts';

test.each<[readonly AnomalyKindTally['excusedBy'][], boolean, string, boolean]>([
  [['promise'], true, 'excused', false],
  [['promise'], false, 'documented', true],
  [['promise', 'expectation'], false, 'known or documented', true],
  [['promise', null], false, 'documented', false],
  [['promise', null], true, 'documented', false],
  [['expectation', null], false, 'known', false],
])(
  'violations covered by %j, with --allow-documented %s, are %s; the flag is named: %s',
  (sources, honorsPromise, word, namesFlag) => {
    const anomalies = sources.map((excusedBy): AnomalyKindTally => ({
      kind: 'stale-read',
      count: 1,
      explanation: '',
      excusedBy,
    }));
    const outcome = {
      anomalies,
      excuses: decideExcuses({ anomalies }, honorsPromise),
    } as unknown as RunResults['outcome'];
    expect(nameCoveredViolations({ outcome })).toBe(word);
    expect(suggestAllowDocumented({ outcome, findings: [] }).length > 0).toBe(namesFlag);
  },
);

import { expect, test } from 'vitest';
import type { NamedFailure } from './failure-name.ts';
import { judgeRepeat, kindToReproduce, type Recurrence } from './recurrence.ts';
import type { FailureKind } from '../../results/finding.ts';

const named = (kinds: readonly FailureKind[]): readonly NamedFailure[] =>
  kinds.map((kind) => ({ kind, exit: 1, finding: kind }));

test.each<[FailureKind[], FailureKind[], Recurrence, FailureKind | undefined]>([
  [['stale-read'], [], 'absent', undefined],
  [['stale-read'], ['stale-or-lost'], 'recurred', undefined],
  [['stale-or-lost'], ['lost-write'], 'recurred', undefined],
  [['lost-write'], ['lost-update', 'stale-or-lost'], 'recurred', undefined],
  [['lost-write'], ['lost-write', 'stale-read'], 'recurred', undefined],
  [['duplicate'], ['other'], 'recurred', undefined],
  [['no-progress'], ['no-progress'], 'recurred', undefined],
  [['stale-read'], ['crash'], 'other-finding', 'crash'],
  [['other'], ['crash'], 'other-finding', 'crash'],
  [['stale-read'], ['two-leaders'], 'other-finding', 'two-leaders'],
  [['lost-write'], ['stale-or-lost', 'stale-read'], 'other-finding', 'stale-read'],
  [['stale-or-lost', 'stale-read'], ['lost-write', 'stale-or-lost'], 'other-finding', 'lost-write'],
  [['stale-read'], ['stale-read', 'crash'], 'recurred', 'crash'],
  [['crash'], ['duplicate', 'crash'], 'recurred', 'duplicate'],
])('after %j, a repeat with %j counts as %s, and reports %s', (first, again, result, reported) => {
  const { recurrence, other } = judgeRepeat(kindToReproduce(named(first)), named(again));
  expect([recurrence, other?.kind]).toEqual([result, reported]);
});

import { expect, test } from 'vitest';
import { makeRandom } from '../../../lib/prng.ts';
import {
  sequentialPValue,
  firstAnalysisAlpha,
} from '../../../analysis/statistics/sequential-testing.ts';
import { signedRankPValue } from '../../../analysis/statistics/signed-ranks.ts';
import { simulateSignificanceLevels } from './level-table.ts';

test('a shorter simulation reproduces the table of significance levels, slightly looser because it has fewer interim tests', () => {
  const rows = simulateSignificanceLevels({
    testCount: 300,
    series: 10_000,
    random: makeRandom(1),
  });
  for (const { chance, level } of rows.filter((row) => row.chance >= 0.01)) {
    expect(level / firstAnalysisAlpha(chance), `${chance}`).toBeGreaterThan(0.9);
    expect(level / firstAnalysisAlpha(chance), `${chance}`).toBeLessThan(1.3);
  }
});

test('the sequential test rejects series without a difference at about its nominal error rate', () => {
  const random = makeRandom(2);
  const series = 600;
  const least = Array.from({ length: series }, () => {
    const values = Array.from({ length: 40 }, () => random.float() - 0.5);
    const chances = values.map((_, i) =>
      sequentialPValue(i + 1, signedRankPValue(values.slice(0, i + 1))),
    );
    return Math.min(...chances);
  });
  for (const chance of [0.05, 0.2]) {
    const share = least.filter((one) => one <= chance).length / series;
    // The series are short, so rejections at later tests are missing.
    expect(share).toBeLessThan(chance * 1.1);
    expect(share).toBeGreaterThan(chance / 2);
  }
});

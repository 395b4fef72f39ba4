import { crossCheckStaleness } from '../../../analysis/staleness/testing/cross-check.ts';
import type { Scenario } from '../scenario.ts';

/** The seeds are fixed, so the counts are the same in every run. */
export const staleOracle: Scenario = {
  name: 'stale-oracle',
  promise: 'session guarantees, Δ and k agree with a brute-force oracle and with the checker',
  nightlyOnly: 'the property test of the staleness analysis makes the same check',
  run({ isShort, log }) {
    const histories = isShort ? 2_000 : 30_000;
    const counts = crossCheckStaleness(histories);
    log(`${histories} random histories, no disagreement`);
    for (const label of [...counts.keys()].sort()) {
      const count = counts.get(label) ?? 0;
      log(`${label}: ${count} (${((100 * count) / histories).toFixed(1)} %)`);
    }
    return Promise.resolve();
  },
};
